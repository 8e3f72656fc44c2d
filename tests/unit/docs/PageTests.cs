using System.Text.RegularExpressions;
using Sched.Tests.Architecture;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Docs;

/// <summary>Checks the links and code fences of the Markdown pages.</summary>
public sealed partial class PageTests
{
    private static readonly Dictionary<string, MarkdownPage> Pages =
        Repository.Files(".md").ToDictionary(static path => path, static path => new MarkdownPage(path));

    private static IEnumerable<MarkdownPage> Docs =>
        Pages.Values.Where(static page => page.Path.StartsWith("docs/", StringComparison.Ordinal));

    private static IEnumerable<MarkdownPage> Manual => Docs.Where(static page =>
        page.Path != "docs/index.md" && !page.Path.StartsWith("docs/samples/", StringComparison.Ordinal));

    [Fact]
    public void Every_link_resolves_to_a_file_and_a_heading() => AssertNone(
        from page in Pages.Values
        from link in Link().Matches(page.Prose)
        let target = link.Groups["target"].Value
        where !target.Contains("://", StringComparison.Ordinal) && !Resolves(Resolve(page, target))
        select $"{page.Path}: {target}");

    /// <summary>A path may omit its leading directories, as in <c>leases/AckHandler.cs</c>.</summary>
    [Fact]
    public void Every_path_in_a_design_page_exists()
    {
        var known = Repository.Files(".cs", ".md", ".proto", ".py", ".sh", ".mutant", ".razor", ".ts", ".mjs")
            .Select(static path => $"/{path}/")
            .ToArray();
        AssertNone(
            from page in Pages.Values
            where Path.GetFileName(page.Path) == "DESIGN.md"
                || page.Path is "docs/ARCHITECTURE.md" or "docs/testing.md"
            from mention in SourcePath().Matches(page.Prose)
            let path = mention.Groups["path"].Value.TrimEnd('/')
            where !Path.Exists(Repository.Absolute(path))
                && !known.Any(file => file.Contains($"/{path}/", StringComparison.Ordinal))
            select $"{page.Path}: {path}");
    }

    [Fact]
    public void Every_page_named_in_source_code_exists() => AssertNone(
        from path in Repository.Files(".cs", ".proto", ".py", ".js", ".ts", ".yml", ".yaml", ".service", ".props", "")
        where !path.StartsWith("tests/unit/", StringComparison.Ordinal)
        from mention in Mention().Matches(File.ReadAllText(Repository.Absolute(path)))
        where !Resolves(mention.Value)
        select $"{path}: {mention.Value}");

    [Theory]
    [InlineData("docs/ARCHITECTURE.md#server-modules", true)]
    [InlineData("docs/ARCHITECTURE.md#no-such-heading", false)]
    [InlineData("docs/no-such-page.md", false)]
    public void A_missing_page_or_heading_is_detected(string target, bool exists) =>
        Assert.Equal(exists, Resolves(target));

    [Fact]
    public void Every_page_is_in_the_navigation() => AssertNone(
        from page in Manual
        let navigation = File.ReadAllText(Repository.Absolute($"{Path.GetDirectoryName(page.Path)}/toc.yml"))
        where !navigation.Contains($"href: {Path.GetFileName(page.Path)}\n", StringComparison.Ordinal)
        select page.Path);

    [Fact]
    public void The_index_links_every_page()
    {
        var index = Pages["docs/index.md"];
        var linked = Link().Matches(index.Prose).Select(link => Resolve(index, link.Groups["target"].Value));

        AssertNone(Manual.Select(static page => page.Path).Except(linked));
    }

    [Fact]
    public void Every_code_block_names_its_language() => AssertNone(
        from page in Docs
        from block in page.Blocks
        where block.Language.Length == 0
        select $"{page.Path}: {block.Code}");

    private static void AssertNone(IEnumerable<string> faults)
    {
        var all = string.Join('\n', faults);
        Assert.True(all.Length == 0, all);
    }

    // Converts a link to a path from the repository root, keeping its anchor.
    private static string Resolve(MarkdownPage page, string target) => target.StartsWith('#')
        ? page.Path + target
        : Path.GetRelativePath(
            Repository.Root, Repository.Absolute(Path.Combine(Path.GetDirectoryName(page.Path)!, target)));

    private static bool Resolves(string target) => target.Split('#') is [var path, var anchor]
        ? Pages.TryGetValue(path, out var page) && AnchorsOf(page).Contains(anchor)
        : Path.Exists(Repository.Absolute(target));

    // GitHub's rule: lower case, without punctuation, and with hyphens for spaces.
    private static IEnumerable<string> AnchorsOf(MarkdownPage page) =>
        from heading in Heading().Matches(page.Prose)
        select string.Concat(
            from letter in heading.Groups["text"].Value
            where char.IsLetterOrDigit(letter) || letter is ' ' or '-' or '_'
            select letter == ' ' ? '-' : char.ToLowerInvariant(letter));

    [GeneratedRegex(@"\]\((?<target>[^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"\bdocs/[\w/-]+\.md(#[\w-]+)?")]
    private static partial Regex Mention();

    // A code span that names a source file, or a path below one of the repository's top-level directories. An
    // upper-case last part is a placeholder.
    [GeneratedRegex(@"`(?<path>\w[\w./-]*\.(cs|md|proto|py|sh|mutant|razor|ts|mjs)"
        + @"|(bench|cli|clients|deploy|docs|engine|jepsen-style|platform|raft|server|tests|wheel|wire)/[\w./-]*?)"
        + "(/[A-Z]+)?`")]
    private static partial Regex SourcePath();

    [GeneratedRegex("^#+ (?<text>.*)$", RegexOptions.Multiline)]
    private static partial Regex Heading();
}
