using Sched.Tests.Integration.Programs;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Docs;

/// <summary>Runs the Python, Node.js and curl examples of the developer guides against a node.</summary>
public sealed class GuideExampleTests(OneNode node) : IClassFixture<OneNode>
{
    private const string Guides = "docs/develop";

    // BatchPageTests runs the examples of the batch guide, with workers. The Python and Node.js clients' own tests run
    // those of the outbox guide, with a database.
    private static IEnumerable<MarkdownPage> Pages =>
        from path in Directory.GetFiles(Path.Combine(Checkout.Root, Guides)).Order(StringComparer.Ordinal)
        where Path.GetFileName(path) is not ("batches.md" or "outbox.md")
        select new MarkdownPage($"{Guides}/{Path.GetFileName(path)}");

    [Fact]
    public async Task The_Node_example_of_the_readme_succeeds()
    {
        var directory = Directory.CreateDirectory(Path.Combine(node.Dir, "readme")).FullName;
        NodePackage.LinkInto(directory);
        var code = Assert.Single(new MarkdownPage("README.md").Code("js"));
        await File.WriteAllTextAsync(Path.Combine(directory, "a.mjs"), code, TestContext.Current.CancellationToken);

        using var running = new RunningProgram("node", ["a.mjs"], node.Endpoint, directory: directory);

        Assert.StartsWith(
            "every day at 08:00, Asia/Tokyo\ndigest-17 [", (await running.EndAsync()).Text, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task The_Python_examples_succeed()
    {
        PythonPackage.LinkInto(node.Dir);

        await RunAllAsync("python3", "example.py", static page => page.Code("python"));
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task The_Node_examples_succeed()
    {
        NodePackage.LinkInto(node.Dir);

        await RunAllAsync("node", "example.mjs", static page => page.Code("js"));
    }

    [Fact]
    public async Task The_curl_examples_succeed()
    {
        const string Example = "http://127.0.0.1:7073";
        Assert.SkipWhen(InstalledPrograms.Find("curl") is null, "There is no 'curl' on the PATH.");

        await RunAllAsync("sh", "example.sh", page =>
            from script in page.Code("sh")
            where script.StartsWith("curl ", StringComparison.Ordinal)
            where script.Contains(Example, StringComparison.Ordinal)
            select "set -e\ncurl() { command curl --silent --fail-with-body \"$@\"; }\n"
                + script.Replace(Example, $"http://{node.Http}", StringComparison.Ordinal));
    }

    private async Task RunAllAsync(string program, string file, Func<MarkdownPage, IEnumerable<string>> examplesOf)
    {
        Assert.SkipWhen(InstalledPrograms.Find(program) is null, $"There is no '{program}' on the PATH.");
        var examples = Pages.SelectMany(examplesOf, static (page, code) => (page.Path, code)).ToArray();
        var (failures, key) = (new List<string>(), Convert.ToBase64String(new byte[32]));
        foreach (var (page, code) in examples)
        {
            await File.WriteAllTextAsync(Path.Combine(node.Dir, file), code, TestContext.Current.CancellationToken);
            using var running = new RunningProgram(
                program, [file], node.Endpoint, node.Dir, ("JOB_KEY_2027", key), ("JOB_FINGERPRINT_KEY", key));
            if (await running.EndAsync() is { ExitCode: not 0 } end)
            {
                failures.Add($"{page}:\n{code}{end.Text}");
            }
        }

        Assert.NotEmpty(examples);
        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }
}
