using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>The dashboard of a cluster that has lost its leader or requires tokens.</summary>
public sealed class ClusterPageTests : IDisposable
{
    private readonly HttpClient _http = new();
    private readonly Uri _address = new($"http://127.0.0.1:{Ports.Hold()}");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _http.Dispose();

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Without_a_leader_the_dashboard_shows_the_last_state_and_no_buttons()
    {
        using var cluster = new ScheddCluster(3);
        foreach (var node in cluster.Nodes)
        {
            string[] http = node == cluster[0] ? ["--http", _address.Authority] : [];
            node.Start([.. cluster.Members, "--bootstrap", .. http]);
        }

        await cluster.LeaderAsync();
        using var client = new SchedClient(new SchedClientOptions { Endpoints = [$"http://{cluster[0].Address}"] });
        await client.SubmitAsync(new JobRequest { Type = "t", Queue = "mail" }, Stop);
        await ShowsAsync("queues", "value=\"pause\"");

        cluster[1].Process.Kill();
        cluster[2].Process.Kill();

        await ShowsAsync("", "<h1> No leader for ");
        var queues = await ShowsAsync("queues", "systemctl start schedd");
        Assert.Contains(">mail<", queues, StringComparison.Ordinal);
        Assert.DoesNotContain("name=\"do\"", queues, StringComparison.Ordinal);
        Assert.Contains("Showing the last known state.", queues, StringComparison.Ordinal);
        await ShowsAsync("nodes", "The cluster is unavailable. It needs 2 of its 3 nodes.");
        await ShowsAsync("timeline", "Nothing starts without a leader");
    }

    private async Task<string> ShowsAsync(string path, string text)
    {
        var html = "";
        await Eventually.HoldsAsync(
            async () =>
            {
                using var answer = await _http.GetAsync(new Uri(_address, path), Stop);
                html = await answer.Content.ReadAsStringAsync(Stop);
                return html.Contains(text, StringComparison.Ordinal);
            },
            $"/{path} shows '{text}'");
        return html;
    }
}
