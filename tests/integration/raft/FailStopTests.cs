using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>An entry that cannot be applied stops every node, including after a restart.</summary>
public sealed class FailStopTests
{
    [Fact]
    public async Task A_poison_entry_makes_the_leader_and_its_successor_exit_with_70()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.AppendAsync(20);
        var leader = cluster.Leader;
        Assert.Equal(ProposalOutcome.Unknown, await leader.ProposeAsync(RecordingState.PoisonEntry()));
        await Eventually.Holds(() => leader.Exits.Contains(70), "the leader ends with 70");
        await Eventually.Holds(() => cluster.Nodes.Count(node => node.Exits.Contains(70)) >= 2, "another one does too");
    }

    [Fact]
    public async Task A_checkpoint_in_progress_is_discarded_after_an_entry_has_failed()
    {
        await using var cluster = await TestCluster.StartAsync(new ClusterSettings { Size = 1 });
        var node = cluster.Nodes[0];
        await cluster.AppendAsync(20);
        var latest = await node.Node.TakeCheckpointAsync(TestContext.Current.CancellationToken);
        await cluster.AppendAsync(20);
        var (begun, failed) = (new TaskCompletionSource(), new TaskCompletionSource());
        node.History.Saving = () =>
        {
            begun.SetResult();
            return failed.Task;
        };
        var checkpoint = node.Node.TakeCheckpointAsync(TestContext.Current.CancellationToken);
        try
        {
            await Eventually.Holds(() => begun.Task.IsCompleted, "the checkpoint starts");
            await AppendPoisonAsync(node);
            await Eventually.Holds(() => !node.Exits.IsEmpty, "the process ends");
        }
        finally
        {
            failed.SetResult();
        }

        await Assert.ThrowsAsync<InvalidOperationException>(() => checkpoint);
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => node.Node.TakeCheckpointAsync(TestContext.Current.CancellationToken));
        Assert.Equal(latest, CurrentCheckpoints.Read(Path.Combine(node.Directory, "CURRENT")).Latest.Index);
    }

    [Fact]
    public async Task A_poison_entry_stops_the_process_again_after_a_restart()
    {
        await using var cluster = await TestCluster.StartAsync(new ClusterSettings { Size = 1 });
        await cluster.AppendAsync(20);
        var node = cluster.Nodes[0];
        await AppendPoisonAsync(node);
        await Eventually.Holds(() => node.Exits.Count == 1, "the process ends");
        await node.StopAsync();

        // If the node already knows that the poison entry is committed, StartAsync throws. Otherwise the node starts,
        // and exits once it commits the entry again.
        await Record.ExceptionAsync(node.StartAsync);
        await Eventually.Holds(() => node.Exits.Count == 2, "the process ends again");
        Assert.All(node.Exits, code => Assert.Equal(70, code));
    }

    /// <summary>Retries, because on a busy machine the node may briefly lose leadership and reject the entry.</summary>
    private static Task AppendPoisonAsync(TestNode node) => Eventually.HoldsAsync(
        async () => await node.ProposeAsync(RecordingState.PoisonEntry()) is not ProposalOutcome.NotAppended,
        "the node takes the poison entry");
}
