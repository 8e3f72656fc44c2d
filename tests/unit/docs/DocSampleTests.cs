using System.Text.RegularExpressions;
using Sched.Sdk.Relay;
using Sched.Tests.Architecture;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Docs;

/// <summary>The code in the documentation matches the compiled samples.</summary>
public sealed partial class DocSampleTests
{
    private const string MigrationGuide = "docs/develop/migrate-from-hangfire.md";
    private const string Recipes = "docs/develop/recipes.md";

    [Theory]
    [InlineData("README.md", "docs/samples/shop/Program.cs")]
    [InlineData("clients/dotnet/hosting/README.md", "docs/samples/shop/Program.cs")]
    [InlineData("clients/dotnet/sdk/README.md", "docs/samples/dotnet/Program.cs")]
    [InlineData("clients/dotnet/testing/README.md", "docs/samples/shop-tests/OrderTests.cs")]
    [InlineData("docs/tutorials/dotnet.md", "docs/samples/shop/Program.cs")]
    [InlineData("docs/develop/dotnet-sdk.md", "docs/samples/dotnet/Program.cs")]
    [InlineData("docs/develop/testing-jobs.md", "docs/samples/shop-tests/OrderTests.cs")]
    [InlineData(MigrationGuide, "docs/samples/migration/Program.cs")]
    [InlineData("docs/develop/outbox.md", "docs/samples/orders/Program.cs")]
    public void The_first_code_block_of_a_page_matches_its_compiled_sample(string page, string sample) =>
        Assert.Equal(Text(sample), CodeOf(page).First());

    [Theory]
    [InlineData("yaml", "deploy/compose/compose.yaml")]
    [InlineData("dockerfile", "deploy/compose/Dockerfile")]
    public void The_container_guide_shows_the_tested_Compose_project(string language, string file) =>
        Assert.Equal(Text(file), Assert.Single(new MarkdownPage("docs/operate/containers.md").Code(language)));

    [Fact]
    public void The_fencing_guide_shows_or_links_every_tested_recipe_and_has_no_other_code()
    {
        const string Linked = "samples/fencing/FencedFile.cs";
        const string Guide = "docs/develop/fencing.md";

        Assert.Contains($"](../{Linked})", Text(Guide), StringComparison.Ordinal);
        Assert.Equal(
            Repository.Files(".sql", ".lua", ".cs")
                .Where(static path => path.StartsWith("docs/samples/fencing/", StringComparison.Ordinal))
                .Except([$"docs/{Linked}"])
                .Select(Text)
                .Order(),
            CodeOf(Guide).Order());
    }

    [Fact]
    public void The_migration_guide_links_every_file_that_a_user_copies() => Assert.All(
        Repository.Files(".cs")
            .Where(static path => path.StartsWith("docs/samples/migration/", StringComparison.Ordinal))
            .Except(["docs/samples/migration/Program.cs"]),
        static path => Assert.Contains(
            $"](../{path["docs/".Length..]})", Text(MigrationGuide), StringComparison.Ordinal));

    [Fact]
    public void Every_recipe_is_an_excerpt_of_the_saas_sample()
    {
        var sample = string.Join('\n', SaasLines());

        Assert.NotEmpty(CodeOf(Recipes));
        Assert.All(CodeOf(Recipes), block => Assert.Contains(
            string.Join('\n', block.Split('\n', StringSplitOptions.TrimEntries)), sample, StringComparison.Ordinal));
    }

    // The sample measures how much code the API leaves to an application. If it grows, improve the API.
    [Fact]
    public void The_saas_sample_has_at_most_200_lines_of_code() =>
        Assert.InRange(SaasLines().Count(static line => !BlankCommentOrUsing().IsMatch(line)), 1, 200);

    [Fact]
    public void The_outbox_tables_match_the_docs() => Assert.All(
        [OutboxSql.PostgreSql, OutboxSql.SqlServer, OutboxSql.MySql, OutboxSql.Sqlite],
        static sql => Assert.Contains(
            $"\n```sql\n{sql.Tables}\n```\n", Text("docs/develop/outbox.md"), StringComparison.Ordinal));

    private static string Text(string path) => File.ReadAllText(Repository.Absolute(path));

    private static IEnumerable<string> CodeOf(string page) =>
        from block in new MarkdownPage(page).Blocks
        where block.Language is not ("sh" or "")
        select block.Code;

    private static IEnumerable<string> SaasLines() =>
        from path in Repository.Files(".cs")
        where path.StartsWith("docs/samples/saas/", StringComparison.Ordinal)
        from line in Text(path).Split('\n', StringSplitOptions.TrimEntries)
        select line;

    [GeneratedRegex(@"^(//.*|using [\w.]+;)?$")]
    private static partial Regex BlankCommentOrUsing();
}
