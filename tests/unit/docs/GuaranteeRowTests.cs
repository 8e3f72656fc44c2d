using System.Text.RegularExpressions;
using Sched.Tests.Architecture;
using Sched.Tests.BlackBox;
using Xunit;

namespace Sched.Tests.Docs;

/// <summary>Ties the guarantees in the documentation to the rules and exemptions of the black-box checker.</summary>
public sealed partial class GuaranteeRowTests
{
    private const string Design = "tests/blackbox/DESIGN.md";

    [Fact]
    public void Each_guarantee_has_exactly_one_rule_and_each_rule_one_guarantee()
    {
        var docs = Repository.Absolute("docs");
        var found =
            from path in Directory.EnumerateFiles(docs, "*.md", SearchOption.AllDirectories)
            let page = Path.ChangeExtension(Path.GetRelativePath(docs, path), null)
            from section in GuaranteeSection().Matches(File.ReadAllText(path))
            from paragraph in section.Value.Split("\n\n")
            where paragraph.StartsWith("**", StringComparison.Ordinal)
            select Assert.Single(
                GuaranteeChecker.Rules,
                rule => rule.Page == page && paragraph.StartsWith($"**{rule.Words}", StringComparison.Ordinal));

        Assert.Equal(
            GuaranteeChecker.Rules.Select(static rule => rule.Name).Order(),
            found.Select(static rule => rule.Name).Order());
    }

    [Fact]
    public void Each_exemption_quotes_a_sentence_that_its_page_still_has()
    {
        var rows = File.ReadLines(Repository.Absolute(Design))
            .SkipWhile(static line => line != "| Rule | Exemption | Documentation |").Skip(2)
            .TakeWhile(static line => line.StartsWith('|')).ToArray();

        Assert.NotEmpty(rows);
        Assert.All(rows, static row =>
        {
            var quote = Assert.Single(Quote().Matches(row));
            var page = File.ReadAllText(Repository.Absolute(quote.Groups["page"].Value));
            Assert.Contains(quote.Groups["text"].Value, PlainTextOf(page), StringComparison.Ordinal);
        });
    }

    private static string PlainTextOf(string markdown) => Spaces().Replace(Link().Replace(markdown, "$1"), " ");

    [GeneratedRegex(@"^## (Guarantees|What Sched guarantees)\n.*?(?=^## |\z)",
        RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex GuaranteeSection();

    [GeneratedRegex("""\| "(?<text>[^"]+)" \(\[[^\]]+\]\(\.\./\.\./(?<page>docs/[^)]+)\)\) \|$""")]
    private static partial Regex Quote();

    [GeneratedRegex(@"\[([^\]]+)\]\([^)]+\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();
}
