namespace Sched.Tests.Mutants;

/// <summary>One edit in a mutant: a string that occurs once in a file, and its replacement.</summary>
internal sealed record Edit(string Path, string Old, string New)
{
    public string ApplyTo(string source)
    {
        var at = source.IndexOf(Old, StringComparison.Ordinal);
        if (at < 0 || source.IndexOf(Old, at + 1, StringComparison.Ordinal) >= 0)
        {
            throw new InvalidDataException($"{Path} must contain this text exactly once:\n{Old}");
        }

        return string.Concat(source.AsSpan(0, at), New, source.AsSpan(at + Old.Length));
    }
}

/// <summary>A test reference, written as <c>Project/Class.Method</c>.</summary>
internal sealed record TestName(string Project, string Class, string Method)
{
    public static TestName? Parse(string? text) =>
        text?.Split('/', '.') is [var project, var @class, var method] ? new TestName(project, @class, method) : null;
}

/// <summary>What produces the histories for the black-box checker.</summary>
internal enum BlackBoxFeed
{
    Simulator,
    Processes,
}

/// <summary>
/// A deliberately injected bug, read from a file. The file starts with <c>name: value</c> lines for <c>breaks</c>,
/// <c>expect</c> and, optionally, <c>test</c> or <c>black-box</c>, which replace the simulator's own checks. Each edit
/// then consists of <c>@@ path</c>, the old text, <c>==</c>, and the new text.
/// </summary>
internal sealed record Mutant(string Name, string Breaks, string Expect, TestName? Test, Edit[] Edits)
{
    private const string EditMark = "@@ ";
    private const string NewMark = "==";

    /// <summary>
    /// The path of the first edited file. It identifies the project to recompile, because all edits of a mutant are in
    /// the same project.
    /// </summary>
    public string Path => Edits[0].Path;

    /// <summary>If set, only a violation of the black-box rule in <see cref="Expect"/> kills the mutant.</summary>
    public BlackBoxFeed? BlackBox { get; private init; }

    /// <summary>Whether simulator seeds detect the mutant, instead of a test or real processes.</summary>
    public bool IsSimulated => Test is null && BlackBox != BlackBoxFeed.Processes;

    public static Mutant[] ReadAll(string directory) =>
        [.. Directory.EnumerateFiles(directory, "*.mutant").Order(StringComparer.Ordinal).Select(Read)];

    public static Mutant Read(string file)
    {
        var lines = File.ReadAllText(file).TrimEnd('\n').Split('\n');
        var head = lines.TakeWhile(static line => !line.StartsWith(EditMark, StringComparison.Ordinal))
            .Where(static line => line.Length > 0)
            .ToDictionary(
                static line => line[..line.IndexOf(':', StringComparison.Ordinal)],
                static line => line[(line.IndexOf(':', StringComparison.Ordinal) + 1)..].Trim());
        return new Mutant(
            System.IO.Path.GetFileNameWithoutExtension(file), head["breaks"], head["expect"],
            TestName.Parse(head.GetValueOrDefault("test")), [.. EditsOf(lines)])
        {
            BlackBox = head.TryGetValue("black-box", out var feed)
                ? Enum.Parse<BlackBoxFeed>(feed, ignoreCase: true)
                : null,
        };
    }

    private static IEnumerable<Edit> EditsOf(string[] lines)
    {
        for (var at = Next(lines, 0, EditMark); at < lines.Length; at = Next(lines, at + 1, EditMark))
        {
            var middle = Next(lines, at, NewMark);
            var end = Next(lines, at + 1, EditMark);
            yield return new Edit(
                lines[at][EditMark.Length..],
                string.Join('\n', lines[(at + 1)..middle]),
                string.Join('\n', lines[(middle + 1)..end]));
        }
    }

    private static int Next(string[] lines, int from, string mark)
    {
        var at = Array.FindIndex(
            lines, from, line => mark == NewMark ? line == mark : line.StartsWith(mark, StringComparison.Ordinal));
        return at < 0 ? lines.Length : at;
    }
}
