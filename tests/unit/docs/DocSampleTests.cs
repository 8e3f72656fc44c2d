using Sched.Hosting;
using Sched.Tests.Architecture;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Docs;

/// <summary>The code in the documentation matches the compiled samples.</summary>
public sealed class DocSampleTests
{
    private const string MigrationGuide = "docs/develop/migrate-from-hangfire.md";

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
    public void The_outbox_tables_match_the_docs() => Assert.All(
        [OutboxSql.PostgreSql, OutboxSql.SqlServer, OutboxSql.MySql, OutboxSql.Sqlite],
        static sql => Assert.Contains(
            $"\n```sql\n{sql.Tables}\n```\n", Text("docs/develop/outbox.md"), StringComparison.Ordinal));

    private static string Text(string path) => File.ReadAllText(Repository.Absolute(path));

    private static IEnumerable<string> CodeOf(string page) =>
        from block in new MarkdownPage(page).Blocks
        where block.Language is not ("sh" or "")
        select block.Code;
}
