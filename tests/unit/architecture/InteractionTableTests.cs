using System.Text.RegularExpressions;
using Xunit;

namespace Sched.Tests.Architecture;

/// <summary>The table in <c>tests/INTERACTIONS.md</c> has no gaps, and names only tests that exist.</summary>
public sealed partial class InteractionTableTests
{
    private const string Impossible = "Cannot occur: ";

    private static readonly string[] Columns =
    [
        "retention", "quotas", "cancel", "delete", "requeue", "follow-ups", "unique keys", "blocks", "restore",
        "leader change",
    ];

    private static readonly Cell[] Cells = ReadCells();

    [Fact]
    public void Every_feature_has_every_column()
    {
        Assert.NotEmpty(Cells);
        Assert.All(
            Cells.GroupBy(static cell => cell.Feature),
            static feature => Assert.Equal(Columns, feature.Select(static cell => cell.Column)));
    }

    [Fact]
    public void Every_cell_names_a_test_or_a_reason() => Assert.All(Cells, static cell => Assert.True(
        Reference().IsMatch(cell.Text) || cell.Text.StartsWith(Impossible, StringComparison.Ordinal)));

    [Fact]
    public void Every_named_test_and_scenario_exists()
    {
        var sources = Repository.Files(".cs")
            .Where(static path => path.StartsWith("tests/", StringComparison.Ordinal))
            .ToLookup(static path => Path.GetFileName(path).Split('.')[0]);

        var missing =
            from cell in Cells
            from Match reference in Reference().Matches(cell.Text)
            let name = reference.Groups["name"].Value
            where !(name.Contains(".txt", StringComparison.Ordinal) ? IsScenario(name) : IsTest(name, sources))
            select $"{cell.Feature}, {cell.Column}: {name}";

        Assert.Empty(missing);
    }

    // Whether a name of the form "file.txt" or "file.txt#section" refers to an existing scenario.
    private static bool IsScenario(string name)
    {
        var parts = name.Split('#');
        var path = Repository.Absolute($"tests/unit/engine/core/scenarios/{parts[0]}");
        return File.Exists(path) && parts.Skip(1).All(section =>
            File.ReadLines(path).Any(line => line.StartsWith($"## {section}:", StringComparison.Ordinal)));
    }

    // Whether a name of the form "Class.Method" refers to an existing test. Searches the source files, because the
    // other test assemblies are not loaded.
    private static bool IsTest(string name, ILookup<string, string> sources) =>
        name.Split('.') is [var type, var method] && sources[type].Any(path =>
            TestMethod().Matches(File.ReadAllText(Repository.Absolute(path)))
                .Any(test => test.Groups["name"].Value == method));

    // Reads the cells of the interaction table. A feature that has no table yields one empty cell, so that the tests
    // report the gap.
    private static Cell[] ReadCells()
    {
        var page = File.ReadAllText(Repository.Absolute("tests/INTERACTIONS.md"));
        return
        [
            .. from feature in page.Split("\n## ").Skip(1)
               let lines = feature.Split('\n')
               from row in lines.Where(static line => line.StartsWith('|')).Skip(2).DefaultIfEmpty("|||")
               let fields = row.Split('|', StringSplitOptions.TrimEntries)
               select new Cell(lines[0], fields[1], fields[2]),
        ];
    }

    [GeneratedRegex("`(?<name>[^`]+)`")]
    private static partial Regex Reference();

    [GeneratedRegex(@"\[(Fact|Theory)\b.*\n(\s*\[.*\n)*\s*public (async )?\w+ (?<name>\w+)\(")]
    private static partial Regex TestMethod();

    private sealed record Cell(string Feature, string Column, string Text);
}
