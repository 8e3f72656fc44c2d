using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Sched.Cli.Schedules;

/// <summary>
/// Writes a YAML mapping one entry at a time. A list of mappings can be written item by item, with comments between.
/// </summary>
internal sealed class YamlWriter(TextWriter writer)
{
    private const string ItemIndent = "  ";

    // Some YAML readers parse these strings as booleans, numbers or null.
    private static readonly string[] Words = ["true", "false", "yes", "no", "on", "off", "y", "n", "null", ""];

    private static readonly EmitterSettings Settings = new(
        bestIndent: 2, bestWidth: int.MaxValue, isCanonical: false, maxSimpleKeyLength: 1_024, indentSequences: true,
        newLine: "\n");

    private bool _isInList;

    /// <summary>Writes a comment above the next entry or item.</summary>
    public void Comment(string text)
    {
        foreach (var line in text.Split('\n'))
        {
            var printable = string.Concat(line.Select(static letter => char.IsControl(letter) ? '?' : letter));
            writer.WriteLine($"{(_isInList ? ItemIndent : "")}{(line.Length > 0 ? $"# {printable}" : "#")}");
        }
    }

    public void Entry(string key, JsonNode? value) => WriteLines(Format(key, value));

    /// <summary>Starts a list, whose items follow.</summary>
    public void BeginList(string key, int itemCount)
    {
        writer.WriteLine(itemCount == 0 ? $"{key}: []" : $"{key}:");
        _isInList = true;
    }

    /// <param name="item">The item.</param>
    /// <param name="longList">The key of a list that gets a line for each element.</param>
    public void Item(JsonObject item, string? longList = null) =>
        WriteLines(Format("list", new JsonArray(item), longList).Skip(1));

    private void WriteLines(IEnumerable<string> lines) => lines.ToList().ForEach(writer.WriteLine);

    private static string[] Format(string key, JsonNode? value, string? longList = null)
    {
        using var text = new StringWriter();
        var emitter = new Emitter(text, Settings);
        ParsingEvent[] events =
        [
            new StreamStart(), new DocumentStart(), new MappingStart(), ToScalar(key), .. ToEvents(value, longList),
            new MappingEnd(), new DocumentEnd(isImplicit: true), new StreamEnd(),
        ];
        Array.ForEach(events, emitter.Emit);

        // A tab can only be in a quoted string, where the emitter leaves it invisible.
        return text.ToString().Replace("\t", "\\t", StringComparison.Ordinal).TrimEnd('\n').Split('\n');
    }

    private static IEnumerable<ParsingEvent> ToEvents(JsonNode? value, string? longList) => value switch
    {
        JsonObject map =>
        [
            new MappingStart(),
            .. map.SelectMany(entry => ToEvents(entry.Value, longList).Prepend(ToScalar(entry.Key))),
            new MappingEnd(),
        ],
        JsonArray list =>
        [
            new SequenceStart(
                default, default, isImplicit: true,
                IsBlock(list) || (list.Parent is JsonObject && list.GetPropertyName() == longList)
                    ? SequenceStyle.Block
                    : SequenceStyle.Flow),
            .. list.SelectMany(item => ToEvents(item, longList)),
            new SequenceEnd(),
        ],
        null => [new Scalar("null")],
        _ when value.GetValueKind() == JsonValueKind.String => [ToScalar((string)value!)],
        _ => [new Scalar(value.ToJsonString())],
    };

    private static bool IsBlock(JsonNode? value) =>
        value is JsonObject { Count: > 0 } || (value is JsonArray list && list.Any(IsBlock));

    // Quotes a string if some YAML reader could misread it. The round trip replaces halves of surrogate pairs.
    private static Scalar ToScalar(string text) => new(
        default, default, Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)),
        IsPlain(text) ? ScalarStyle.Plain : ScalarStyle.DoubleQuoted, isPlainImplicit: true, isQuotedImplicit: true);

    private static bool IsPlain(string text) =>
        !Words.Contains(text.ToLowerInvariant()) && char.IsAsciiLetter(text[0]) && text[^1] != ' '
        && text.All(static each => char.IsAsciiLetterOrDigit(each) || " _-./+@=".AsSpan().Contains(each));
}
