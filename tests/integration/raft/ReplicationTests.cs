using Sched.Engine.Applier;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>Replication between three nodes.</summary>
public sealed class ReplicationTests
{
    [Fact]
    public async Task Three_nodes_elect_a_leader_and_reach_the_same_state()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.AppendAsync(200);
        await cluster.AgreeAsync();
        Assert.Single(cluster.Nodes, node => node.IsLeading);
        Assert.All(cluster.Followers, node => Assert.Equal(cluster.Leader.Self.Name, node.Node.LeaderName));
    }

    [Fact]
    public async Task Only_the_leader_gets_the_context_of_an_entry()
    {
        await using var cluster = await TestCluster.StartAsync();
        var applied = new TaskCompletionSource<long>();
        var outcome = await cluster.Leader.ProposeAsync(RecordingState.Entry(7, 0), applied);
        Assert.Equal(ProposalOutcome.Applied, outcome);
        Assert.Equal(cluster.Leader.History.AppliedIndex, await applied.Task);
    }

    [Fact]
    public async Task A_follower_rejects_proposals_and_barriers()
    {
        await using var cluster = await TestCluster.StartAsync();
        var term = cluster.Leader.Node.LeaderTerm;
        var follower = cluster.Followers.First().Node;
        Assert.Equal(
            ProposalOutcome.NotAppended, await follower.ProposeAsync(RecordingState.Entry(7, 0), term, new object()));
        await Assert.ThrowsAsync<NotLeaderException>(
            () => follower.ReadBarrierAsync(term, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task The_index_of_a_barrier_includes_everything_acknowledged()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.AppendAsync(20);
        var (node, before) = (cluster.Leader.Node, cluster.Leader.History.AppliedIndex);
        var index = await node.ReadBarrierAsync(node.LeaderTerm, TestContext.Current.CancellationToken);
        Assert.InRange(index, before, long.MaxValue);
        Assert.NotEqual(long.MinValue, node.LastQuorumTimestamp);
    }

    [Fact]
    public async Task Gaining_and_losing_leadership_raise_events()
    {
        await using var cluster = await TestCluster.StartAsync();
        var leader = cluster.Leader;
        var term = leader.Node.LeaderTerm;
        await Eventually.Holds(() => leader.Led.Contains(term), "the leadership is announced");

        // Without a majority the leader must step down.
        foreach (var follower in cluster.Followers.ToArray())
        {
            await follower.StopAsync();
        }

        await Eventually.Holds(() => leader.Ended.Contains(term), "the end of the leadership is announced");
        Assert.Equal(-1, leader.Node.LeaderTerm);
        Assert.Equal(ProposalOutcome.NotAppended,
            await leader.Node.ProposeAsync(RecordingState.Entry(7, 0), term, new object()));
    }

    [Fact]
    public async Task A_single_node_elects_itself_and_continues_after_a_restart()
    {
        await using var cluster = await TestCluster.StartAsync(new ClusterSettings { Size = 1 });
        await cluster.AppendAsync(20);
        var digest = cluster.Leader.History.Digest;
        await cluster.Nodes[0].StopAsync();
        await cluster.Nodes[0].StartAsync();
        await cluster.LeaderAsync();
        Assert.Equal(digest, cluster.Leader.History.Digest);
        await cluster.AppendAsync(20);
        await cluster.AgreeAsync();
    }
}
