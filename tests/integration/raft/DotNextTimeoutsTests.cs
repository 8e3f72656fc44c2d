using System.Reflection;
using Sched.Raft;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>
/// Sched adjusts timeouts through private DotNext fields. These tests detect a DotNext upgrade that breaks this.
/// </summary>
public sealed class DotNextTimeoutsTests
{
    private const int Lower = 300;

    [Fact]
    public async Task Slower_elections_and_requests_do_not_slow_down_heartbeats()
    {
        await using var nodes = await TestCluster.StartAsync(new ClusterSettings { ElectionTimeoutMs = Lower });
        var cluster = nodes.Leader.Node.Cluster;
        var timeouts = new DotNextTimeouts(cluster, nodes.Leader.Options());
        var heartbeats = Hidden<TimeSpan>(cluster, "HeartbeatTimeout");

        timeouts.ScaleTimeouts(4);
        Assert.InRange(cluster.ElectionTimeout.TotalMilliseconds, 4 * Lower, AdaptiveElectionTimeout.MaxTimeoutMs);
        Assert.Equal(heartbeats, Hidden<TimeSpan>(cluster, "HeartbeatTimeout"));
        Assert.All(cluster.Members, it => Assert.Equal(4 * Lower, RequestMs(it)));

        timeouts.ScaleTimeouts(1);
        Assert.InRange(cluster.ElectionTimeout.TotalMilliseconds, Lower, 2 * Lower);
        Assert.Equal(heartbeats, Hidden<TimeSpan>(cluster, "HeartbeatTimeout"));
        Assert.All(cluster.Members, it => Assert.Equal(Lower, RequestMs(it)));
    }

    [Fact]
    public async Task Requests_time_out_after_the_election_timeout()
    {
        await using var cluster = await TestCluster.StartAsync(new ClusterSettings { ElectionTimeoutMs = Lower });
        Assert.All(
            cluster.Nodes.SelectMany(static node => node.Node.Cluster.Members),
            it => Assert.Equal(Lower, RequestMs(it)));
    }

    private static double RequestMs(object member) => Hidden<TimeSpan>(member, "RequestTimeout").TotalMilliseconds;

    private static T Hidden<T>(object of, string property)
    {
        for (var type = of.GetType(); type is not null; type = type.BaseType)
        {
            if (type.GetProperty(property, BindingFlags.NonPublic | BindingFlags.Instance) is { } found)
            {
                return (T)found.GetValue(of)!;
            }
        }

        throw new MissingMemberException(of.GetType().FullName, property);
    }
}
