using Sched.Engine.Applier;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>An acknowledged entry has already been flushed by a majority.</summary>
public sealed class FlushTests
{
    private const int Rounds = 100;

    [Fact]
    public async Task An_acknowledged_entry_is_flushed_on_a_majority()
    {
        await using var cluster = await TestCluster.StartAsync();
        Assert.Equal(Rounds, await CountFlushedAsync(cluster));
    }

    [Fact]
    public async Task A_follower_flushes_before_it_responds()
    {
        await using var cluster = await TestCluster.StartAsync();
        Assert.Equal(0, await CountEarlyAnswersAsync(cluster));
    }

    private static async Task<int> CountEarlyAnswersAsync(TestCluster cluster)
    {
        var early = 0;
        foreach (var node in cluster.Nodes)
        {
            node.Hooks.BeforeFollowerAck = last =>
            {
                if (node.Node.Log.FlushedIndex < last)
                {
                    Interlocked.Increment(ref early);
                }
            };
        }

        await cluster.AppendAsync(Rounds, outstanding: 1);
        return early;
    }

    private static async Task<int> CountFlushedAsync(TestCluster cluster)
    {
        var leader = await cluster.LeaderAsync();
        var flushedOnMajority = 0;
        for (var i = 0; i < Rounds; i++)
        {
            var applied = new TaskCompletionSource<long>();
            Assert.Equal(ProposalOutcome.Applied, await leader.ProposeAsync(RecordingState.Entry(1, i), applied));
            var index = await applied.Task;
            flushedOnMajority += cluster.Nodes.Count(node => node.Node.Log.FlushedIndex >= index) >= 2 ? 1 : 0;
        }

        return flushedOnMajority;
    }
}
