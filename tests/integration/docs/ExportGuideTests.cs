using System.Text.Json.Nodes;
using Sched.Tests.Integration.Machines;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Docs;

/// <summary>Runs the scripts of the guide on exporting finished jobs.</summary>
public sealed class ExportGuideTests(OneNode node) : IClassFixture<OneNode>
{
    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Each_finished_job_is_exported_once()
    {
        var scripts = DocScript.Of("docs/operate/export.md").Scripts("Set up the export");
        using var http = JsonApi.Connect(node.Node);
        var api = new JsonApi(http, secret: null);
        await RunAsync(scripts[0]);

        // Each export begins while a job has finished in the last log entry, which is where two ranges meet.
        foreach (var id in new[] { "a", "b" })
        {
            await api.MustAsync("POST /v1/jobs", $"{{'id': '{id}', 'type': 't'}}");
            await api.MustAsync("POST /v1/jobs:cancel", $"{{'ids': ['{id}']}}");
            await RunAsync(scripts[1]);
        }

        await api.MustAsync("POST /v1/jobs", "{'id': 'unfinished', 'type': 't'}");
        await RunAsync(scripts[1]);

        Assert.Equal(
            ["a", "b"],
            Directory.GetFiles(node.Dir, "jobs-*.jsonl").SelectMany(File.ReadLines)
                .Select(static line => $"{JsonNode.Parse(line)!["id"]}").Order());
    }

    private async Task RunAsync(string script)
    {
        var path = $"{Path.GetDirectoryName(Checkout.Schedctl)}:{Environment.GetEnvironmentVariable("PATH")}";
        using var bash = new RunningProgram("bash", ["-c", script], node.Endpoint, node.Dir, ("PATH", path));
        var end = await bash.EndAsync();
        Assert.True(end.ExitCode == 0, end.Text);
    }
}
