using System.Reflection;
using System.Text.RegularExpressions;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <summary>Keeps the feature table in docs/reference/clients.md in agreement with the conformance suite.</summary>
[Trait("Category", "Quick")]
public sealed partial class FeatureTableTests
{
    private static readonly string[][] Rows =
    [
        .. new MarkdownPage("docs/reference/clients.md").Text.Split('\n')
            .SkipWhile(static line => !line.StartsWith("| Feature |", StringComparison.Ordinal))
            .TakeWhile(static line => line.StartsWith('|'))
            .Skip(2)
            .Select(static line => line.Trim('|').Split('|', StringSplitOptions.TrimEntries)),
    ];

    [Fact]
    public void The_table_lists_exactly_the_features_of_the_scenarios()
    {
        var features = typeof(ConformanceTests).GetMethods()
            .Where(static method => method.IsDefined(typeof(FactAttribute)))
            .Select(static method => Assert.Single(
                method.GetCustomAttributes<TraitAttribute>(), static trait => trait.Name == ConformanceTests.Feature));

        Assert.Equal(
            features.Select(static trait => trait.Value).Distinct().Order(), Rows.Select(static row => row[0]).Order());
    }

    [Theory]
    [InlineData(1, "*.cs")]
    [InlineData(2, "*.py")]
    [InlineData(3, "*.mjs")]
    public void Each_cell_names_only_APIs_that_its_driver_uses(int column, string files)
    {
        var source = string.Concat(Directory.GetFiles(Driver.Sources, files).Select(File.ReadAllText));

        Assert.All(Rows, row =>
        {
            string[] names = [.. Code().Matches(row[column]).Select(static match => match.Groups[1].Value)];
            Assert.NotEmpty(names);
            Assert.All(names, name => Assert.Contains(name, source, StringComparison.Ordinal));
        });
    }

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex Code();
}
