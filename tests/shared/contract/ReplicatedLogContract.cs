using System.Text;
using Sched.Engine.Applier;
using Xunit;

namespace Sched.Tests.Contract;

/// <summary>
/// Tests the properties of a replicated log that the leader relies on. Both the simulator's log model and real nodes
/// must pass these tests, so that simulator results also apply to real nodes.
/// </summary>
public abstract class ReplicatedLogContract
{
    internal abstract ILogCluster NewCluster(int size);

    [Fact]
    public async Task Every_replica_gets_all_entries_once_and_in_order()
    {
        await using var cluster = await StartAsync(3);
        var (leader, log) = await LeaderAsync(cluster);
        var term = log.LeaderTerm;
        for (var i = 0; i < 10; i++)
        {
            Assert.Equal(ProposalOutcome.Applied, await ProposeAsync(cluster, log, $"entry {i}"));
        }

        await AgreeAsync(cluster, 10);
        var records = cluster.ReplicaOf(leader).Records;
        Assert.Equal(Enumerable.Range(0, 10).Select(i => $"entry {i}"), records.Select(record => record.Text));
        Assert.All(records, record => Assert.Equal(term, record.Term));
        Assert.Equal(records.Select(record => record.Index).Distinct().Order(), records.Select(record => record.Index));
    }

    [Fact]
    public async Task Only_the_proposer_gets_the_context_of_an_entry()
    {
        await using var cluster = await StartAsync(3);
        var (leader, log) = await LeaderAsync(cluster);
        var contexts = Enumerable.Range(0, 5).Select(_ => new object()).ToArray();
        for (var i = 0; i < contexts.Length; i++)
        {
            await ProposeAsync(cluster, log, $"{i}", contexts[i]);
        }

        await AgreeAsync(cluster, contexts.Length);
        Assert.Equal(contexts, cluster.ReplicaOf(leader).Records.Select(record => record.Context));
        foreach (var follower in Nodes(cluster).Where(node => node != leader))
        {
            Assert.All(cluster.ReplicaOf(follower).Records, record => Assert.Null(record.Context));
        }
    }

    [Fact]
    public async Task Concurrent_proposals_each_complete_with_their_own_entry()
    {
        await using var cluster = await StartAsync(3);
        var (leader, log) = await LeaderAsync(cluster);
        const int Outstanding = 4;
        for (var round = 0; round < 5; round++)
        {
            var fates = Enumerable.Range(0, Outstanding)
                .Select(i => ProposeAsync(log, $"{round}.{i}", $"{round}.{i}"))
                .ToArray();
            foreach (var fate in fates)
            {
                Assert.Equal(ProposalOutcome.Applied, await cluster.EndOf(fate));
            }
        }

        await AgreeAsync(cluster, 5 * Outstanding);
        Assert.All(cluster.ReplicaOf(leader).Records, record => Assert.Equal(record.Text, record.Context));
    }

    [Fact]
    public async Task A_follower_rejects_proposals_and_barriers()
    {
        await using var cluster = await StartAsync(3);
        var (leader, log) = await LeaderAsync(cluster);
        var follower = cluster.LogOf(Nodes(cluster).First(node => node != leader));

        Assert.Equal(-1, follower.LeaderTerm);
        Assert.Equal(
            ProposalOutcome.NotAppended,
            await cluster.EndOf(follower.ProposeAsync(Bytes("x"), log.LeaderTerm, new object())));
        await Assert.ThrowsAsync<NotLeaderException>(
            () => cluster.EndOf(follower.ReadBarrierAsync(log.LeaderTerm, CancellationToken.None)));
    }

    [Fact]
    public async Task A_proposal_for_a_different_term_is_rejected()
    {
        await using var cluster = await StartAsync(3);
        var (_, log) = await LeaderAsync(cluster);

        foreach (var term in (long[])[log.LeaderTerm - 1, log.LeaderTerm + 1, -1])
        {
            Assert.Equal(
                ProposalOutcome.NotAppended, await cluster.EndOf(log.ProposeAsync(Bytes("x"), term, new object())));
        }
    }

    [Fact]
    public async Task A_barrier_is_not_before_the_last_acknowledged_entry()
    {
        await using var cluster = await StartAsync(3);
        var (leader, log) = await LeaderAsync(cluster);
        await ProposeAsync(cluster, log, "one");
        var acknowledged = cluster.ReplicaOf(leader).AppliedIndex;

        var index = await cluster.EndOf(log.ReadBarrierAsync(log.LeaderTerm, CancellationToken.None));

        Assert.InRange(index, acknowledged, long.MaxValue);
        Assert.InRange(log.LastQuorumTimestamp, long.MinValue + 1, cluster.TimestampOf(leader));
    }

    [Fact]
    public async Task A_new_leader_has_applied_all_acknowledged_entries_before_it_is_announced()
    {
        await using var cluster = await StartAsync(3);
        var (first, log) = await LeaderAsync(cluster);
        var term = log.LeaderTerm;
        for (var i = 0; i < 20; i++)
        {
            await ProposeAsync(cluster, log, $"{i}");
        }

        var acknowledged = cluster.ReplicaOf(first).AppliedIndex;
        await cluster.StopAsync(first);
        var (second, next) = await LeaderAsync(cluster);

        Assert.InRange(next.LeaderTerm, term + 1, long.MaxValue);
        var begun = cluster.ReplicaOf(second).Events.First(each => each.IsBegin && each.Term == next.LeaderTerm);
        Assert.InRange(begun.AtIndex, acknowledged, long.MaxValue);
        Assert.Equal(ProposalOutcome.Applied, await ProposeAsync(cluster, next, "after"));
        Assert.Equal(next.LeaderTerm, cluster.ReplicaOf(second).Records[^1].Term);
    }

    [Fact]
    public async Task A_returning_node_catches_up()
    {
        await using var cluster = await StartAsync(3);
        var (leader, log) = await LeaderAsync(cluster);
        var follower = Nodes(cluster).First(node => node != leader);
        await ProposeAsync(cluster, log, "before");
        await cluster.StopAsync(follower);
        await ProposeAsync(cluster, log, "meanwhile");
        await cluster.StartAsync(follower);

        await AgreeAsync(cluster, 2);
        Assert.Equal(["before", "meanwhile"], cluster.ReplicaOf(follower).Records.Select(record => record.Text));
    }

    [Fact]
    public async Task Without_a_majority_a_leader_steps_down_and_acknowledges_nothing()
    {
        await using var cluster = await StartAsync(3);
        var (leader, log) = await LeaderAsync(cluster);
        var term = log.LeaderTerm;
        foreach (var follower in Nodes(cluster).Where(node => node != leader))
        {
            await cluster.StopAsync(follower);
        }

        var outcome = await cluster.EndOf(ProposeAsync(log, "alone", new object()));

        Assert.NotEqual(ProposalOutcome.Applied, outcome);
        await cluster.UntilAsync(
            () =>
                cluster.ReplicaOf(leader).Events.Any(each => !each.IsBegin && each.Term == term), "the term has ended");
        Assert.Equal(-1, log.LeaderTerm);
        Assert.DoesNotContain(cluster.ReplicaOf(leader).Records, record => record.Text == "alone");
        await Assert.ThrowsAsync<NotLeaderException>(
            () => cluster.EndOf(log.ReadBarrierAsync(term, CancellationToken.None)));
    }

    [Fact]
    public async Task A_restarted_cluster_has_everything_that_was_acknowledged()
    {
        await using var cluster = await StartAsync(3);
        var (_, log) = await LeaderAsync(cluster);
        for (var i = 0; i < 5; i++)
        {
            await ProposeAsync(cluster, log, $"{i}");
        }

        foreach (var node in Nodes(cluster))
        {
            await cluster.StopAsync(node);
        }

        foreach (var node in Nodes(cluster))
        {
            await cluster.StartAsync(node);
        }

        await LeaderAsync(cluster);
        await AgreeAsync(cluster, 5);
    }

    [Fact]
    public async Task A_single_node_cluster_elects_itself()
    {
        await using var cluster = await StartAsync(1);
        var (_, log) = await LeaderAsync(cluster);

        Assert.Equal(ProposalOutcome.Applied, await ProposeAsync(cluster, log, "one"));
        var index = await cluster.EndOf(log.ReadBarrierAsync(log.LeaderTerm, CancellationToken.None));
        Assert.Equal(cluster.ReplicaOf(0).AppliedIndex, index);
        Assert.Single(cluster.ReplicaOf(0).Records);
    }

    private static IEnumerable<int> Nodes(ILogCluster cluster) => Enumerable.Range(0, cluster.Size);

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static Task<ProposalOutcome> ProposeAsync(IReplicatedLog log, string text, object context) =>
        log.ProposeAsync(Bytes(text), log.LeaderTerm, context);

    private static Task<ProposalOutcome> ProposeAsync(
        ILogCluster cluster, IReplicatedLog log, string text, object? context = null) =>
        cluster.EndOf(ProposeAsync(log, text, context ?? new object()));

    private async Task<ILogCluster> StartAsync(int size)
    {
        var cluster = NewCluster(size);
        foreach (var node in Nodes(cluster))
        {
            await cluster.StartAsync(node);
        }

        return cluster;
    }

    // Waits for a leader that has been notified of its election.
    private static async Task<(int Node, IReplicatedLog Log)> LeaderAsync(ILogCluster cluster)
    {
        var leader = -1;
        await cluster.UntilAsync(
            () =>
            {
                leader = Nodes(cluster).FirstOrDefault(
                    node => cluster.IsUp(node) && cluster.LogOf(node).LeaderTerm is >= 0 and var term
                        && cluster.ReplicaOf(node).Events.Contains(
                            cluster.ReplicaOf(node).Events.FirstOrDefault(each => each.IsBegin && each.Term == term)),
                    -1);
                return leader >= 0;
            },
            "a node leads");
        return (leader, cluster.LogOf(leader));
    }

    private static async Task AgreeAsync(ILogCluster cluster, int count)
    {
        var up = Nodes(cluster).Where(cluster.IsUp).ToArray();
        await cluster.UntilAsync(
            () => up.All(node => cluster.ReplicaOf(node).Records.Length >= count), $"{count} entries are everywhere");
        var first = cluster.ReplicaOf(up[0]).Records.Select(static record => (record.Index, record.Term, record.Text));
        foreach (var node in up)
        {
            var records = cluster.ReplicaOf(node).Records;
            Assert.Equal(count, records.Length);
            Assert.Equal(first, records.Select(static record => (record.Index, record.Term, record.Text)));
        }
    }
}
