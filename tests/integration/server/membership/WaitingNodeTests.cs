using System.Net;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Membership changes with settings that never change, as in a StatefulSet.</summary>
public sealed class WaitingNodeTests
{
    private static readonly string[] Often = ["--checkpoint-entries", "40", "--checkpoint-min-interval-ms", "0"];

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_cluster_is_created_explicitly_and_removed_nodes_wait_to_be_added_again()
    {
        using var cluster = new ScheddCluster(3);
        var first = cluster[0];
        string[] secret = ["--secret-file", cluster.MakeSecret("secret")];
        string[] settings = [.. cluster.Members, "--bootstrap", "--reset-when-removed", "--auto-replace", .. secret];
        first.Start(["--auto-replace", "--election-timeout-ms", "600-1200", .. secret]);
        await first.Process.LogsAsync(LogEvent.WaitingToBeAdded);
        Assert.False(await IsReadyAsync(first));
        await RunAsync(first, "init");
        await RunAsync(first, "init");
        await Eventually.HoldsAsync(async () => await first.SubmitAsync("kept") is null, "a job is accepted");

        cluster[1].Start(settings);
        cluster[2].Start(settings);
        await RunAsync(first, "add", "n2", "n3");
        await ReadyAsync(cluster[2]);

        // One node is removed while it runs, and the other while it is down.
        cluster[2].Process.Kill();
        await RunAsync(first, "remove", "n3", "n2");
        await RunAsync(first, "remove", "n3", "n2");
        cluster[2].Start(settings);
        await Eventually.HoldsAsync(
            async () => (await first.Api.GetClusterAsync()).WaitingNodes is ["n2", "n3"], "both nodes wait");
        Assert.False(await IsReadyAsync(cluster[1]));
        Assert.Single((await first.Api.GetClusterAsync()).Members);

        await RunAsync(first, "add", "n2", "n3");
        await ReadyAsync(cluster[1]);
        Assert.True(await cluster[1].HasAsync("kept"));
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task The_next_leader_finishes_an_automatic_replacement_and_the_node_is_ready_only_afterwards()
    {
        string[] settings = ["--auto-replace", .. Often];
        using var cluster = await ScheddCluster.StartAsync(3, settings);
        var leader = await cluster.LeaderAsync();
        var lost = cluster.Nodes.First(node => node != leader);
        var oldId = (await lost.Api.GetClusterAsync()).Members.Single(member => member.Name == lost.Name).NodeId;
        lost.Process.Kill();
        Directory.Delete(lost.Directory, recursive: true);
        for (var i = 0; i < 200; i++)
        {
            await Eventually.HoldsAsync(async () => await leader.SubmitAsync($"j-{i}") is null, "a job is accepted");
        }

        lost.Move();
        lost.Start([.. cluster.Members, "--bootstrap", .. settings]);
        await Eventually.Holds(
            () => cluster.Nodes.Any(static node => node.Process.HasLogged(LogEvent.MemberRemoved)), "it is removed");
        leader.Process.Kill();
        leader.Start([.. cluster.Members, "--bootstrap", .. settings]);

        await ReadyAsync(lost);
        var own = (await lost.Api.GetClusterAsync()).Members.Single(member => member.Name == lost.Name);
        Assert.NotEqual(oldId, own.NodeId);
        Assert.InRange(own.AppliedIndex, 200, long.MaxValue);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_restored_node_waits_until_the_old_cluster_has_stopped()
    {
        using var cluster = await ScheddCluster.StartAsync(2);
        var (restored, old) = (cluster[0], cluster[1]);
        restored.Process.Kill();
        var forced = await ScheddProcess.RunAsync("force-quorum", "--data-dir", restored.Directory, "--accept-loss");
        Assert.True(forced.Code == 0, forced.Text);

        restored.Start(cluster.Members);
        await restored.Process.LogsAsync(LogEvent.OldClusterRunning);
        Assert.False(await IsReadyAsync(restored));

        old.Process.Kill();
        await ReadyAsync(restored);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_single_node_warns_when_it_restarts_with_bootstrap()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var node = cluster[0];
        Assert.False(node.Process.HasLogged(LogEvent.BootstrapLeftSet));
        node.Process.Kill();

        node.Start([.. cluster.Members, "--bootstrap"]);

        await node.Process.LogsAsync(LogEvent.BootstrapLeftSet);
        Assert.Contains($"warn: {LogEvent.BootstrapLeftSet}", node.Process.Text, StringComparison.Ordinal);
    }

    private static async Task RunAsync(ScheddNode node, params string[] arguments)
    {
        using var program = new RunningProgram(
            Checkout.Schedctl, ["--socket", Path.Combine(node.Directory, "admin.sock"), "cluster", .. arguments]);
        var end = await program.EndAsync();
        Assert.True(end.ExitCode == 0, $"{end.Text}\n{node.Process.Text}");
    }

    private static Task ReadyAsync(ScheddNode node) =>
        Eventually.HoldsAsync(() => IsReadyAsync(node), $"{node.Name} is ready");

    private static async Task<bool> IsReadyAsync(ScheddNode node)
    {
        using var client = new HttpClient();
        using var response = await client.GetAsync(new Uri($"http://{node.Address}/health/ready"));
        return response.StatusCode == HttpStatusCode.OK;
    }
}
