using System.Net.Sockets;
using Grpc.Core;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>How nodes form a cluster, before their Raft ports open.</summary>
public sealed class FormationTests
{
    private const int CouldNotStart = 1;

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_new_cluster_waits_for_all_members_and_agrees_on_one_ID()
    {
        using var cluster = new ScheddCluster(3);
        var (first, second, third) = (cluster[0], cluster[1], cluster[2]);
        first.Start([.. cluster.Members, "--bootstrap"]);
        await first.Process.LogsAsync(LogEvent.WaitingForMembers, "n2", "n3");
        second.Start([.. cluster.Members, "--bootstrap"]);
        await first.Process.WaitForOutputAsync(
            static log => LogEvent.WaitingForMembers.MessagesIn(log).Any(
                static message => MessageData.Has(message, "n3") && !MessageData.Has(message, "n2")),
            "only n3 is missing");

        // Two of three nodes are running, but they must not form a cluster until they know that the third does not
        // already belong to one.
        Assert.False(await ListensAsync(first));
        Assert.Equal("NO_LEADER", (await first.SubmitAsync("early"))?.Reason);

        third.Start([.. cluster.Members, "--bootstrap"]);
        await cluster.LeaderAsync();
        string[] ids = [];
        await Eventually.HoldsAsync(
            async () => !(ids = await Task.WhenAll(cluster.Nodes.Select(IdOfAsync))).Contains(""),
            "all of them have applied the founding");
        var id = Assert.Single(ids.Distinct());
        Assert.All(cluster.Nodes, node => Assert.Equal(id, node.ReadClusterId()));
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task An_interrupted_bootstrap_is_completed_by_the_same_command()
    {
        using var cluster = new ScheddCluster(3);
        StartAll();
        await Eventually.Holds(
            () => cluster.Nodes.Any(node => node.Process.HasLogged(LogEvent.ClusterFormed)), "the cluster is formed");
        foreach (var node in cluster.Nodes)
        {
            node.Process.Kill();
        }

        StartAll();

        var leader = await cluster.LeaderAsync();
        Assert.Null(await leader.SubmitAsync("after"));

        void StartAll()
        {
            foreach (var node in cluster.Nodes)
            {
                node.Start([.. cluster.Members, "--bootstrap"]);
            }
        }
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_node_that_lost_its_disk_does_not_rejoin_automatically()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        var lost = cluster[0];
        Assert.Null(await lost.SubmitAsync("before"));
        lost.Process.Kill();
        Directory.Delete(lost.Directory, recursive: true);

        // Even with --bootstrap, the node only waits and does not count as a member.
        lost.Start([.. cluster.Members, "--bootstrap"]);
        await lost.Process.LogsAsync(LogEvent.WaitingToBeAdded);
        await lost.Process.LogsAsync(LogEvent.NodeStarted);
        Assert.False(await ListensAsync(lost));
        var outside = await lost.SubmitAsync("x");
        Assert.Equal("NO_LEADER", outside?.Reason);
        MessageAssert.Has(outside?.Message, lost.Name, "schedctl cluster add");
        await cluster.LeaderAsync();
        Assert.Null(await cluster[1].SubmitAsync("with two of three"));
        cluster[2].Process.Kill();
        await Eventually.HoldsAsync(
            async () => await cluster[1].SubmitAsync("with one of three") is { Code: StatusCode.Unavailable },
            "there is no majority without it");

        lost.Process.Signal(UnixSignal.Terminate);
        Assert.Equal(0, (await lost.Process.EndAsync()).ExitCode);

        // It remembers the cluster, so it does not bootstrap another even if no other member is in its settings.
        lost.Start("--bootstrap");
        await lost.Process.LogsAsync(LogEvent.WaitingToBeAdded);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Nodes_of_two_clusters_do_not_join_each_other()
    {
        using var cluster = await ScheddCluster.StartAsync(2);
        var (left, fresh) = (cluster[0], cluster[1]);
        left.Process.Kill();

        // Wipe the second node and bootstrap a different cluster on it, reusing the same node name.
        fresh.Process.Kill();
        Directory.Delete(fresh.Directory, recursive: true);
        fresh.Start("--bootstrap");
        await fresh.Process.LogsAsync(LogEvent.Leading);
        fresh.Process.Kill();

        fresh.Start(cluster.Members);
        await fresh.Process.LogsAsync(LogEvent.MemberSettingIgnored);
        left.Start(cluster.Members);

        // The remaining node logs the cluster ID mismatch but keeps looking for its peers, because a node of another
        // cluster may simply have taken over a member's old address.
        await left.Process.PrintsAsync(left.ReadClusterId(), fresh.ReadClusterId());
        Assert.False(fresh.Process.HasExited);
        left.Process.Kill();

        // A node also refuses to start if its directory contains another cluster's state.
        fresh.Process.Kill();
        var mark = left.ReadMarker();
        mark["Name"] = fresh.Name;
        fresh.WriteMarker(mark);
        fresh.Start(cluster.Members);
        var mixed = await fresh.Process.EndAsync();
        Assert.NotEqual(0, mixed.ExitCode);
        MessageAssert.HasLine(mixed.Error, "node.json", fresh.ReadClusterId());
    }

    [Fact]
    public async Task Nodes_with_different_member_lists_do_not_form_a_cluster()
    {
        using var cluster = new ScheddCluster(2);
        using var other = new ScheddCluster(1);
        cluster[0].Start([.. cluster.Members, "--bootstrap"]);
        cluster[1].Start([.. cluster.Members, "--member", $"n3={other[0].Membership[3..]}", "--bootstrap"]);

        // The first node to connect sees that the member lists differ and exits. The other node either does the same or
        // keeps waiting until the test stops it.
        await Eventually.Holds(() => cluster.Nodes.Any(node => node.Process.HasExited), "one of them ends");
        foreach (var node in cluster.Nodes)
        {
            Assert.False(await ListensAsync(node));
            node.Process.Signal(UnixSignal.Terminate);
        }

        var ends = await Task.WhenAll(cluster.Nodes.Select(node => node.Process.EndAsync()));
        Assert.Contains(CouldNotStart, ends.Select(static end => end.ExitCode));

        // Check only the nodes that exited with CouldNotStart, because SIGTERM can change the exit code of a process
        // that was already exiting.
        Assert.All(
            ends.Where(static end => end.ExitCode == CouldNotStart),
            static end => MessageAssert.Has(end.Error, "--member"));
    }

    private static async Task<string> IdOfAsync(ScheddNode node) => (await node.Api.GetClusterAsync()).ClusterId;

    private static async Task<bool> ListensAsync(ScheddNode node)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(node.Raft, TestContext.Current.CancellationToken);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
