using System.Net;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>A node with a hung disk reports it, accepts no writes, and recovers automatically.</summary>
public sealed class HungDiskTests
{
    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_leader_with_a_hung_disk_transfers_leadership_and_clients_fail_over()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        foreach (var node in cluster.Nodes)
        {
            node.Process.Kill();
        }

        var pipes = cluster.Nodes.ToDictionary(static node => node, static node => new PulsePipe(node.Directory));
        foreach (var node in cluster.Nodes)
        {
            node.Start(cluster.Members);
        }

        var old = await cluster.LeaderAsync();
        pipes[old].Hang();
        await old.Process.WaitForOutputAsync("DISK_HUNG");
        await old.Process.LogsAsync(LogEvent.TransferringLeadership);
        await Eventually.HoldsAsync(
            async () => cluster.Nodes.Any(node => node != old && node.Process.HasLogged(LogEvent.Leading))
                && await old.SubmitAsync("passed-on") is null,
            "another node leads, and the old leader passes calls on to it");

        // A leader is reachable, so the readiness check can only fail because of the disk.
        var (code, text) = await ReadyAsync(old);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, code);
        Assert.StartsWith("no:", text, StringComparison.Ordinal);
        var row = (await old.Api.GetClusterAsync()).Members.Single(member => member.Name == old.Name);
        Assert.Equal("DISK_HUNG", Assert.Single(row.Alerts).Kind);

        pipes[old].Answer();
        await Eventually.HoldsAsync(async () => (await ReadyAsync(old)).Code == HttpStatusCode.OK, "it is ready again");
        foreach (var pipe in pipes.Values)
        {
            pipe.Dispose();
        }
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_leader_with_a_hung_disk_and_no_successor_keeps_its_workers_and_recovers()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var node = cluster[0];
        node.Process.Kill();
        using var pipe = new PulsePipe(node.Directory);
        node.Start(cluster.Members);
        await cluster.LeaderAsync();
        Assert.Null(await node.SubmitAsync("running"));
        using var worker = await TestWorker.OpenAsync(node, new Hello { Queues = { "default" } });
        await worker.SendAsync(new WorkerMessage { Credit = new Credit { Slots = 1 } });
        var leases = await worker.LeasesAsync();

        pipe.Hang();
        await node.Process.WaitForOutputAsync("DISK_HUNG");
        Assert.Equal("DISK_HUNG", (await node.SubmitAsync("rejected"))?.Reason);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await ReadyAsync(node)).Code);
        var acking = worker.AckAsync(leases, AckKind.AckSuccess);

        pipe.Answer();
        Assert.Empty(await acking);
        await Eventually.HoldsAsync(async () => await node.SubmitAsync("taken") is null, "jobs are taken again");
        Assert.False(await node.HasAsync("rejected"));
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_node_with_a_hung_disk_exits_on_SIGTERM_and_loses_nothing()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var node = cluster[0];
        node.Process.Kill();
        using var pipe = new PulsePipe(node.Directory);
        node.Start(cluster.Members);
        await cluster.LeaderAsync();
        Assert.Null(await node.SubmitAsync("taken"));

        pipe.Hang();
        await node.Process.WaitForOutputAsync("DISK_HUNG");
        node.Process.Signal(UnixSignal.Terminate);
        Assert.Equal(0, (await node.Process.EndAsync()).ExitCode);
        Assert.True(node.Process.HasLogged(LogEvent.FilesLeftOpen), node.Process.Text);

        pipe.Answer();
        node.Start(cluster.Members);
        await cluster.LeaderAsync();
        Assert.True(await node.HasAsync("taken"));
    }

    private static async Task<(HttpStatusCode Code, string Text)> ReadyAsync(ScheddNode node)
    {
        using var client = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{node.Address}/health/ready")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using var answer = await client.SendAsync(request, TestContext.Current.CancellationToken);
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }
}
