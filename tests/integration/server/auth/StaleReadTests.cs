using System.Net;
using Sched.Sdk;
using Sched.Tests.Integration.Dashboard;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>Reads from a node that has lost its quorum.</summary>
public sealed class StaleReadTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Without_a_leader_lists_are_served_if_the_caller_allows_stale_reads()
    {
        await using var nodes = new AuthCluster();
        await nodes.InitializeAsync();
        await nodes.Admin.SubmitAsync(new JobRequest { Id = "j", Type = "t", Payload = "secret"u8.ToArray() }, Stop);
        await nodes.SettledAsync();
        var node = nodes.Nodes[0];
        using var user = new HttpUser(nodes.Pages[0]);
        await user.SendAsync("/login", ("token", node.Token!));
        nodes.Nodes[1].Process.Kill();
        nodes.Nodes[2].Process.Kill();
        using var strict = Connect(node, allowStaleReads: false);
        using var patient = Connect(node, allowStaleReads: true);

        Assert.Equal(ErrorReasons.NoLeader, await ReasonAsync(strict.Admin.ListQueuesAsync(Stop)));
        await StatusHasNoLeaderAsync(node);
        Assert.Contains(await patient.Admin.ListQueuesAsync(Stop), static queue => queue.Ready == 1);
        var job = Assert.Single((await patient.ListPageAsync(new JobFilter(), cancellationToken: Stop)).Jobs);
        Assert.Equal(("j", true), (job.Id, job.Payload.IsEmpty));

        // This RPC requires a linearizable read, so it fails without a leader.
        Assert.Equal(ErrorReasons.NoLeader, await ReasonAsync(patient.GetAsync("j", Stop)));
        var cluster = await patient.ReadClusterAsync(Stop);
        Assert.Equal("", cluster.Leader);
        Assert.True(cluster.StateAge.ToTimeSpan() > TimeSpan.Zero);

        // A node without a leader cannot learn that a token was revoked, so after a minute it serves only the requests
        // needed to repair the cluster.
        await Eventually.HoldsAsync(
            async () => (await patient.ReadClusterAsync(Stop)).StateAge.ToTimeSpan() > TimeSpan.FromMinutes(1),
            "a minute has passed");
        Assert.Equal(ErrorReasons.NoLeader, await ReasonAsync(patient.Admin.ListQueuesAsync(Stop)));
        await StatusHasNoLeaderAsync(node);
        var (_, status, page) = await user.OpenAsync("/jobs");
        Assert.Equal(HttpStatusCode.OK, status);

        // The nodes page is served instead of the job list.
        Assert.Contains("href=\"/nodes\" aria-current=\"page\"", page, StringComparison.Ordinal);
        using var socket = new SchedClient(new SchedClientOptions
        {
            Endpoints = [$"unix:{Path.Combine(node.Directory, "admin.sock")}"],
            Namespace = AuthCluster.Shop,
            AllowStaleReads = true,
        });
        Assert.NotEmpty(await socket.Admin.ListQueuesAsync(Stop));
    }

    private static async Task StatusHasNoLeaderAsync(ScheddNode node)
    {
        using var status = new RunningProgram(
            "/usr/bin/env", [$"SCHED_TOKEN={node.Token}", Checkout.Schedctl, "status"], $"http://{node.Address}");
        var end = await status.EndAsync();
        Assert.True(end.ExitCode == 6 && end.Out.StartsWith("NO_LEADER", StringComparison.Ordinal), end.Text);
    }

    private static SchedClient Connect(ScheddNode node, bool allowStaleReads) =>
        new(new SchedClientOptions
        {
            Endpoints = [$"http://{node.Address}"],
            Token = node.Token,
            Namespace = AuthCluster.Shop,
            AllowStaleReads = allowStaleReads,
            Timeout = TimeSpan.FromSeconds(5),
        });

    private static async Task<string> ReasonAsync(Task rejected) =>
        (await Assert.ThrowsAsync<SchedException>(() => rejected)).Reason;
}
