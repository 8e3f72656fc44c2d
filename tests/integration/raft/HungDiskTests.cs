using Sched.Engine.Applier;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>A node's behavior and memory use while its disk hangs.</summary>
public sealed class HungDiskTests
{
    [Fact]
    public async Task Nodes_with_hung_disks_do_not_stand_for_election_until_the_disks_recover()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.AppendAsync(5);
        var followers = cluster.Followers.ToArray();
        foreach (var node in followers)
        {
            node.IsDiskHung = true;
        }

        await cluster.Leader.StopAsync();
        await Eventually.Holds(
            () => followers.Sum(static node => node.DiskQuestions) > 10, "the nodes have often wanted to lead");
        Assert.All(followers, static node => Assert.Empty(node.Led));

        // Choose the follower with the newest log, because the other one might not be electable.
        var next = followers.MaxBy(static node => node.Node.LastIndex)!;
        next.IsDiskHung = false;
        await cluster.LeaderAsync();
        Assert.True(next.IsLeading);
        await cluster.AppendAsync(5);
    }

    [Fact]
    public async Task A_leader_whose_disk_hangs_proposes_nothing()
    {
        await using var cluster = await TestCluster.StartAsync();
        var leader = cluster.Leader;
        var last = leader.Node.LastIndex;
        leader.IsDiskHung = true;
        Assert.Equal(ProposalOutcome.NotAppended, await leader.ProposeAsync(RecordingState.Entry(1, 1)));
        Assert.Equal(last, leader.Node.LastIndex);

        leader.IsDiskHung = false;
        Assert.Equal(ProposalOutcome.Applied, await leader.ProposeAsync(RecordingState.Entry(1, 1)));
    }

    [Fact]
    public async Task Memory_stays_bounded_while_the_leaders_disk_hangs()
    {
        const int Entries = 120;
        const int TicketBytes = 1 << 20;
        using var disk = new SlowDisk();
        await using var cluster = TestCluster.Create();
        var slow = cluster.Nodes[0];
        slow.Hooks.CreateLogDirectory = disk.Hooks.CreateLogDirectory;
        foreach (var node in cluster.Nodes[1..])
        {
            // Mark the other nodes' disks as hung so that they do not stand for election and the node with the slow
            // disk wins.
            node.IsDiskHung = true;
        }

        await Task.WhenAll(cluster.Nodes.Select(static node => node.StartAsync()));
        await cluster.LeaderAsync();
        Assert.True(slow.IsLeading);
        Task appending;
        using (disk.Hang())
        {
            appending = cluster.AppendAsync(Entries, TicketBytes);
            await Eventually.Holds(() => slow.Node.Log.UnflushedBytes > 64 << 20, "the leader waits for its disk");
            var last = slow.Node.LastIndex;
            await Eventually.NeverHolds(() => slow.Node.LastIndex > last + 4, TimeSpan.FromSeconds(1));
            Assert.False(appending.IsCompleted);
        }

        await appending;
        await cluster.AgreeAsync();
    }
}
