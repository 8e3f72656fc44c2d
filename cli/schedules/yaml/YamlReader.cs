using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Sched.Cli.Schedules;

/// <summary>
/// Reads YAML documents from untrusted files. Size, depth and number of nodes are limited, and aliases share their node
/// instead of copying it, so that a small file cannot fill the memory.
/// </summary>
internal sealed partial class YamlReader
{
    // The maximum input length, far above any realistic manifest or Kubernetes export. Input of this size takes about a
    // second to parse.
    private const int MaxCharacters = 8 << 20;
    private const int MaxNodes = 1_000_000;
    private const int MaxDepth = 64;

    private readonly Parser _parser;
    private readonly Dictionary<string, YamlNode> _anchors = new(StringComparer.Ordinal);
    private readonly int _linesBefore;
    private int _nodes;

    private YamlReader(string text, int linesBefore)
    {
        _parser = new Parser(new StringReader(text));
        _linesBefore = linesBefore;
    }

    /// <summary>All documents of a file, without the empty ones.</summary>
    /// <exception cref="UsageException">The text is not valid YAML, or too large.</exception>
    public static IReadOnlyList<YamlNode> Read(string text)
    {
        var documents = Read(text, 0);
        return documents.Find(static document => document.Error is not null) is { } document
            ? throw new UsageException(document.Error!)
            : documents;
    }

    /// <summary>
    /// Like <see cref="Read(string)"/>, but for independent documents: an invalid document is reported to
    /// <paramref name="tell"/> and skipped, and errors within a document are in <see cref="YamlNode.Error"/>.
    /// </summary>
    public static List<YamlNode> ReadEach(string text, Action<string> tell)
    {
        int[] starts = [0, .. Begin().Matches(text).Select(static begin => begin.Index).Where(static at => at > 0)];
        if (starts.Length == 1)
        {
            return Read(text, 0);
        }

        var documents = new List<YamlNode>();
        var lines = 0;
        foreach (var (number, start) in starts.Index())
        {
            var document = text[start..(number + 1 < starts.Length ? starts[number + 1] : text.Length)];
            try
            {
                documents.AddRange(Read(document, lines));
            }
            catch (UsageException error)
            {
                tell(error.Message);
            }

            lines += document.AsSpan().Count('\n');
        }

        return documents;
    }

    private static List<YamlNode> Read(string text, int linesBefore)
    {
        if (text.Length > MaxCharacters)
        {
            throw new UsageException($"The file has more than {MaxCharacters:N0} characters.");
        }

        try
        {
            return new YamlReader(text, linesBefore).ReadStream();
        }
        catch (YamlException error)
        {
            throw new UsageException(
                $"Line {error.Start.Line + linesBefore}: this is not valid YAML: {OneLine(error.Message)}");
        }
        catch (Exception error) when (error is not (UsageException or OutOfMemoryException))
        {
            // YamlDotNet throws exceptions other than YamlException on some invalid input.
            throw new UsageException($"This is not valid YAML: {OneLine(error.Message)}");
        }
    }

    private List<YamlNode> ReadStream()
    {
        var documents = new List<YamlNode>();
        while (_parser.MoveNext() && _parser.Current is not StreamEnd)
        {
            if (_parser.Current is not (StreamStart or DocumentStart or DocumentEnd))
            {
                var document = ReadNode(0);
                if (document is not YamlText { IsNull: true })
                {
                    documents.Add(document);
                }

                _anchors.Clear();
            }
        }

        return documents;
    }

    /// <summary>
    /// Reads the node that begins at the current event. Afterwards the current event is the node's last one.
    /// </summary>
    private YamlNode ReadNode(int depth)
    {
        var start = _parser.Current ?? throw new UsageException("The file ends in the middle of a document.");
        var line = (int)start.Start.Line + _linesBefore;
        if (depth > MaxDepth || ++_nodes > MaxNodes)
        {
            throw new UsageException($"Line {line}: the document is too long or nested too deeply.");
        }

        YamlNode node = start switch
        {
            Scalar scalar => new YamlText(line, scalar.Value, scalar.Style != ScalarStyle.Plain),
            SequenceStart => ReadList(line, depth),
            MappingStart => ReadMap(line, depth),
            AnchorAlias alias when _anchors.TryGetValue(alias.Value.Value, out var named) => named,
            AnchorAlias alias => throw new UsageException($"Line {line}: '*{alias.Value}' has no matching anchor."),
            _ => throw new UsageException($"Line {line}: a value is missing."),
        };
        if (start is NodeEvent { Anchor.IsEmpty: false } anchored)
        {
            _anchors[anchored.Anchor.Value] = node;
        }

        return node;
    }

    private YamlList ReadList(int line, int depth)
    {
        var items = new List<YamlNode>();
        while (_parser.MoveNext() && _parser.Current is not SequenceEnd)
        {
            items.Add(ReadNode(depth + 1));
        }

        return new YamlList(line, items) { Error = items.Find(static item => item.Error is not null)?.Error };
    }

    private YamlMap ReadMap(int line, int depth)
    {
        var entries = new List<KeyValuePair<string, YamlNode>>();
        var keys = new HashSet<string>(StringComparer.Ordinal);
        string? twice = null;
        while (_parser.MoveNext() && _parser.Current is not MappingEnd)
        {
            var key = ReadNode(depth + 1) as YamlText
                ?? throw new UsageException($"Line {line}: a mapping has a key that is not a string.");
            if (!_parser.MoveNext())
            {
                break;
            }

            var value = ReadNode(depth + 1);
            if (key is { Value: "<<", IsQuoted: false } && value is YamlMap merged)
            {
                // A merge key ('<<') copies all entries of the merged mapping, so each of them counts toward the node
                // limit.
                _nodes += merged.Entries.Count;
                entries.AddRange(merged.Entries.Where(entry => keys.Add(entry.Key)));
            }
            else if (keys.Add(key.Value))
            {
                entries.Add(new(key.Value, value));
            }
            else
            {
                twice ??= $"Line {key.Line}: the key '{key.Value}' occurs twice.";
            }
        }

        return new YamlMap(line, entries)
        {
            Error = twice ?? entries.Find(static entry => entry.Value.Error is not null).Value?.Error,
        };
    }

    private static string OneLine(string text) => text.ReplaceLineEndings(" ");

    // Matches the beginning of a document, with its directives.
    [GeneratedRegex(@"^(%.*\n)*---(?=\s|\z)", RegexOptions.Multiline)]
    private static partial Regex Begin();
}
