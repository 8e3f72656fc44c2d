using DotNext.Net.Cluster.Consensus.Raft;
using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>Tests the window in which a leader has stored a higher term but has not stepped down yet.</summary>
public sealed class GateTests
{
    [Fact]
    public async Task Nothing_is_appended_between_a_term_increase_and_stepping_down()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.AppendAsync(20);
        var old = cluster.Leader;
        var term = old.Node.LeaderTerm;
        var raised = new TaskCompletionSource();
        var window = new TaskCompletionSource();
        old.Hooks.OnTermRaised = () =>
        {
            raised.TrySetResult();
            return window.Task;
        };

        // The leader stops replicating, so another node becomes a candidate. Its vote request carries the higher term.
        var silence = new TaskCompletionSource();
        old.Hooks.BeforeReplicate = token => silence.Task.WaitAsync(token);
        try
        {
            await raised.Task.WaitAsync(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);
            Assert.NotEqual(term, old.Node.Term);
            Assert.Equal(-1, old.Node.LeaderTerm);
            await Assert.ThrowsAsync<StaleTermException>(() => StampedAsync(old, old.Node.Term));
            await Assert.ThrowsAsync<StaleTermException>(() => StampedAsync(old, term));
            Assert.Equal(ProposalOutcome.NotAppended,
                await old.Node.ProposeAsync(RecordingState.Entry(9, 0), term, new object()));
        }
        finally
        {
            old.Hooks.BeforeReplicate = null;
            window.SetResult();
        }

        await Eventually.Holds(() => cluster.Nodes.Any(node => node != old && node.IsLeading), "another node leads");
        await cluster.AppendAsync(20);
        await cluster.AgreeAsync();
        Assert.All(cluster.Nodes, node => Assert.False(node.History.Has(9, 0)));
    }

    // Tries to append an entry with the given term. The test tries both terms that DotNext might use: the highest term
    // seen, and the term in which the node was elected.
    private static async Task StampedAsync(TestNode node, long term)
    {
        var entry = new BinaryLogEntry { Content = RecordingState.Entry(9, 0), Term = term };

        // Use a timeout, because a wrongly appended entry would wait forever for a majority.
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limited.CancelAfter(TimeSpan.FromSeconds(5));
        await node.Node.Cluster.ReplicateAsync(entry, limited.Token);
    }
}
