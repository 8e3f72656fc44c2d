using System.ComponentModel;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Batches;

/// <summary>Runs the non-C# examples in docs/develop/batches.md. BatchScenarioTests covers C#.</summary>
public sealed partial class BatchPageTests(OneNode node) : IClassFixture<OneNode>, IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("sched-batch-").FullName;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("Shell", "batch.sh", "sh")]
    [InlineData("Python", "batch.py", "python3")]
    [InlineData("Node.js", "batch.mjs", "node")]
    [InlineData("HTTP", "batch.sh", "sh")]
    public async Task The_report_job_runs_after_all_issues_are_sent(string label, string file, string program)
    {
        var page = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "docs", "develop", "batches.md"), Stop);
        var example = Block(label).Match(page).Groups[1].Value
            .Replace("http://127.0.0.1:7073", $"http://{node.Http}", StringComparison.Ordinal);
        var batch = Name().Match(example).Value;
        await RunAsync(program, file, example);

        using var worker = new RunningProgram(
            Checkout.Schedctl, ["--endpoint", node.Endpoint, "worker", "run", "--queue", "default", "--", "true"]);
        JsonNode? report = null;
        await Raft.Eventually.HoldsAsync(
            async () =>
            {
                var jobs = (await node.RunAsync("job", "list", "--type", "send-report", "-o", "json")).Out;
                report = jobs.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                    .Select(static job => JsonNode.Parse(job)!)
                    .FirstOrDefault(job => (string?)job["headers"]!["sched-batch"] == batch);
                return report is not null;
            },
            "the report follows");

        Assert.Equal("2", (string?)report!["headers"]!["sched-batch-succeeded"]);
        Assert.Contains("DONE", (await node.RunAsync("batch", "get", batch)).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_ID_used_by_another_job_is_rejected()
    {
        string[] submit = ["job", "submit", "--type", "t", "--queue", "nobody"];
        await node.RunAsync([.. submit, "--id", "img/logo.png"]);
        await node.RunAsync("batch", "open", "img");

        var rejection = await node.RunAsync([.. submit, "--batch", "img", "--id", "logo.png"]);
        MessageAssert.Has(rejection.Error, "JOB_ID_REUSED", "logo.png");
        Assert.Equal(0, (await node.RunAsync([.. submit, "--batch", "img", "--id", "img/logo.png"])).ExitCode);
        Assert.Equal(0, (await node.RunAsync([.. submit, "--batch", "img", "--id", "a"])).ExitCode);
        Assert.Matches("jobs +2\n", (await node.RunAsync("batch", "get", "img")).Out);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Cancelling_a_batch_cancels_its_jobs()
    {
        await node.RunAsync("batch", "open", "stopped", "--on-finish", "never");
        string[] submit = ["job", "submit", "--type", "t", "--queue", "nobody", "--batch", "stopped"];
        var withoutId = await node.RunAsync([.. submit, "-o", "json"]);
        MessageAssert.Has(withoutId.Error, "INVALID_FIELD", "\"path\":\"id\"", "batch");
        await node.RunAsync([.. submit, "--id", "a"]);

        await node.RunAsync("batch", "cancel", "stopped");

        await Raft.Eventually.HoldsAsync(
            async () => (await node.RunAsync("job", "get", "stopped/a")).Out
                .Contains("CANCELLED", StringComparison.Ordinal),
            "the job ends");
    }

    private async Task RunAsync(string program, string file, string example)
    {
        await File.WriteAllTextAsync(Path.Combine(_directory, file), example, Stop);
        if (program == "python3")
        {
            Programs.PythonPackage.LinkInto(_directory);
        }
        else if (program == "node")
        {
            Programs.NodePackage.LinkInto(_directory);
        }

        try
        {
            var path = $"{Path.GetDirectoryName(Checkout.Schedctl)}:{Environment.GetEnvironmentVariable("PATH")}";
            using var running = new RunningProgram(program, [file], directory: _directory, environment:
            [
                ("PATH", path), ("SCHED_ENDPOINTS", node.Endpoint),
            ]);
            var end = await running.EndAsync();
            Assert.True(end.ExitCode == 0, end.Error);
        }
        catch (Win32Exception)
        {
            Assert.Skip($"There is no '{program}' on the PATH.");
        }
    }

    private static Regex Block(string label) =>
        new($"^[*][*]{label}[*][*]\n\n```[a-z]+\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline);

    [GeneratedRegex("news-2027-[0-9]+")]
    private static partial Regex Name();
}
