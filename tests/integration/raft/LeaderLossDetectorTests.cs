using System.Net;
using Sched.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>
/// Followers detect a dead leader quickly because its port refuses connections. If the leader only hung, they would
/// wait five seconds.
/// </summary>
public sealed class LeaderLossDetectorTests
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(4);

    [Fact]
    public async Task A_leader_whose_process_exited_is_replaced_without_a_timeout()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.AppendAsync(10);
        await BePatientAsync(cluster);
        var begun = TimeProvider.System.GetTimestamp();

        await cluster.Leader.StopAsync();
        await cluster.LeaderAsync();

        Assert.InRange(TimeProvider.System.GetElapsedTime(begun), TimeSpan.Zero, Soon);
        await cluster.AppendAsync(10);
        await cluster.AgreeAsync();
    }

    [Fact]
    public async Task A_leader_that_exits_at_a_new_address_is_replaced_without_a_timeout()
    {
        // The relay keeps accepting connections at the leader's old address.
        await using var cluster = TestCluster.Create();
        var relays = await StartBehindRelaysAsync(cluster);
        await cluster.AppendAsync(10);
        await cluster.AgreeAsync();
        await BePatientAsync(cluster);
        var leader = await cluster.LeaderAsync();
        var moved = TestCluster.Member(leader.Self.Name, leader.NodeId, leader.ListenAt!.Port);
        await Task.WhenAll(cluster.Followers.Select(node => node.Node.UpdateMemberAddressAsync(moved)));
        var begun = TimeProvider.System.GetTimestamp();

        await leader.StopAsync();
        await cluster.LeaderAsync();

        Assert.InRange(TimeProvider.System.GetElapsedTime(begun), TimeSpan.Zero, Soon);
        Array.ForEach(relays, static relay => relay.Dispose());
    }

    [Fact]
    public async Task A_suspended_member_keeps_its_immediate_timeout_while_an_exited_leader_is_replaced()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.AppendAsync(10);
        await cluster.AgreeAsync();
        var suspended = cluster.Followers.First();
        await suspended.Node.SuspendCandidacyAsync(TestContext.Current.CancellationToken);

        await cluster.Leader.StopAsync();
        await cluster.AppendAsync(10);

        Assert.NotSame(suspended, cluster.Leader);
        Assert.Equal(TimeSpan.FromMilliseconds(DotNextTimeouts.ImmediateMs), suspended.Node.Cluster.ElectionTimeout);
    }

    [Fact]
    public async Task A_firewalled_follower_does_not_depose_the_leader()
    {
        await using var cluster = TestCluster.Create();
        var relays = await StartBehindRelaysAsync(cluster);
        var leader = await cluster.LeaderAsync();
        await cluster.AppendAsync(10);
        var term = leader.Node.LeaderTerm;
        var follower = cluster.Followers.First();
        await BePatientAsync(cluster);

        var rejecting = relays[Array.IndexOf(cluster.Nodes, leader)];
        rejecting.Dispose();
        relays[Array.IndexOf(cluster.Nodes, follower)].Cut();

        await cluster.AppendAsync(100);
        await cluster.AgreeAsync();
        Assert.Equal(term, leader.Node.LeaderTerm);
        await Eventually.Holds(
            () => follower.Node.LeaderName == leader.Self.Name, "the follower knows its leader again");
        Array.ForEach([.. relays.Where(relay => relay != rejecting)], static relay => relay.Dispose());
    }

    private static async Task<Relay[]> StartBehindRelaysAsync(TestCluster cluster)
    {
        var relays = cluster.Nodes.Select(static node =>
        {
            node.ListenAt = new IPEndPoint(IPAddress.Loopback, Ports.Hold());
            return new Relay(node.Self.RaftEndPoint, node.ListenAt);
        }).ToArray();
        await Task.WhenAll(cluster.Nodes.Select(static node => node.StartAsync()));
        return relays;
    }

    private static async Task BePatientAsync(TestCluster cluster)
    {
        foreach (var node in cluster.Nodes)
        {
            var timeouts = new DotNextTimeouts(node.Node.Cluster, node.Options());
            timeouts.ScaleTimeouts(8);
            await timeouts.RestartElectionTimerAsync();
        }
    }
}
