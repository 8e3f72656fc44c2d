using Sched.Raft;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>
/// The leader keeps sending heartbeats while its own disk is slow, because heartbeats do not wait for a flush.
/// </summary>
public sealed class SlowDiskTests
{
    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_leader_whose_flushes_take_longer_than_an_election_stays_the_leader()
    {
        using var disk = new SlowDisk();
        await using var cluster = TestCluster.Create();
        foreach (var node in cluster.Nodes)
        {
            node.Hooks.CreateLogDirectory = disk.Hooks.CreateLogDirectory;
        }

        await Task.WhenAll(cluster.Nodes.Select(node => node.StartAsync()));
        var leader = await cluster.LeaderAsync();
        var term = leader.Node.LeaderTerm;
        foreach (var follower in cluster.Followers)
        {
            await follower.StopAsync();
            follower.Hooks.CreateLogDirectory = static path => new LogDirectory(path);
            await follower.StartAsync();
            await cluster.AppendAsync(1);
        }

        disk.Pause = TimeSpan.FromMilliseconds(400);
        var started = TimeProvider.System.GetTimestamp();
        for (var number = 0; TimeProvider.System.GetElapsedTime(started) < TimeSpan.FromMinutes(1); number++)
        {
            await leader.ProposeAsync(RecordingState.Entry(2, number));
            Assert.Equal(term, leader.Node.LeaderTerm);
        }

        disk.Pause = TimeSpan.Zero;
        await cluster.AgreeAsync();
    }
}
