using Sched.Engine.Applier;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>If a majority cannot apply an entry, all nodes skip it, including a node that already applied it.</summary>
public sealed class SkipEntryTests
{
    private const int Client = 9;

    [Fact]
    public async Task A_node_that_applied_a_skipped_entry_rolls_back_to_an_older_state()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.AppendAsync(20);
        await cluster.AgreeAsync();
        var able = cluster.Followers.First();
        TestNode[] failing = [.. cluster.Nodes.Where(node => node != able)];
        foreach (var node in failing)
        {
            node.History.Applying = static () => throw new EntryFailedException("It cannot be applied.");
        }

        await cluster.Leader.ProposeAsync(RecordingState.Entry(Client, 0));
        await Eventually.Holds(
            () => able.History.Has(Client, 0) && failing.All(static node => node.Exits.Contains(70)),
            "two nodes fail, and one does not");
        await able.Node.TakeCheckpointAsync(TestContext.Current.CancellationToken);
        await able.StopAsync();
        foreach (var node in failing)
        {
            await node.StopAsync();
            await node.StartAsync();
        }

        await SkipEntryAsync(cluster);
        await cluster.AppendAsync(20);
        await able.StartAsync();
        await Eventually.Holds(() => able.Exits.Contains(70), "the node that was away ends");
        await able.StopAsync();
        await able.StartAsync();

        await cluster.AgreeAsync();
        Assert.All(cluster.Nodes, static node => Assert.False(node.History.Has(Client, 0)));
    }

    [Fact]
    public async Task Startup_stops_before_the_failed_entry_and_continues_when_it_is_retried()
    {
        await using var cluster = await TestCluster.StartAsync(new ClusterSettings { Size = 1 });
        await cluster.AppendAsync(20);
        var node = cluster.Nodes[0];
        node.History.Applying = static () => throw new EntryFailedException("It cannot be applied.");
        await node.ProposeAsync(RecordingState.Entry(Client, 0));
        await Eventually.Holds(() => node.Exits.Contains(70), "the process ends");
        await node.StopAsync();

        await node.StartAsync();
        await Eventually.Holds(() => node.Node.IsBlockedOnFailedEntry, "the node stops in front of the entry");

        Assert.Equal(node.Node.AppliedIndex + 1, node.Node.FailedEntry?.Index);
        Assert.True(node.Node.FailedEntry?.IsUnacknowledged);
        node.Node.RetryFailedEntry();
        await Eventually.Holds(() => node.History.Has(Client, 0), "the entry is applied");
        await cluster.AppendAsync(5);
        Assert.Null(node.Node.FailedEntry);
    }

    private static Task SkipEntryAsync(TestCluster cluster) => Eventually.HoldsAsync(
        async () => cluster.Nodes.FirstOrDefault(static node => node.IsLeading) is { } leader
            && await leader.Node.SkipEntryAsync(nowMs: 0, isForced: false, TestContext.Current.CancellationToken),
        "the leader of the log leaves the entry out");
}
