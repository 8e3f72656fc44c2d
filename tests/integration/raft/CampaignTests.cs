using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>The election timeout is long here, so that only a campaign that skips it can win in time.</summary>
public sealed class CampaignTests
{
    private const int TimeoutMs = 4_000;

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public async Task A_transferee_wins_before_the_election_timeout_and_all_members_restore_theirs(int size)
    {
        var token = TestContext.Current.CancellationToken;
        await using var cluster = await TestCluster.StartAsync(new() { Size = size, ElectionTimeoutMs = TimeoutMs });
        await cluster.AppendAsync(10);
        await cluster.AgreeAsync();
        var transferee = cluster.Followers.First();
        var others = cluster.Nodes.Where(node => node != transferee).ToArray();
        await Task.WhenAll(others.Select(node => node.Node.SuspendCandidacyAsync(token)));
        var start = TimeProvider.System.GetTimestamp();

        await transferee.Node.CampaignAsync(token);

        await Eventually.Holds(() => transferee.IsLeading, "the transferee leads");
        Assert.InRange(TimeProvider.System.GetElapsedTime(start).TotalMilliseconds, 0, TimeoutMs / 2);
        await Task.WhenAll(others.Select(node => node.Node.ResumeCandidacyAsync(token)));
        Assert.All(cluster.Nodes, static node => Assert.InRange(
            node.Node.Cluster.ElectionTimeout.TotalMilliseconds, TimeoutMs, 2 * TimeoutMs));
    }

    [Fact]
    public async Task A_leader_ignores_a_late_request_to_campaign()
    {
        await using var cluster = await TestCluster.StartAsync();
        var (leader, term) = (cluster.Leader, cluster.Leader.Node.LeaderTerm);

        await leader.Node.CampaignAsync(TestContext.Current.CancellationToken);

        await cluster.AppendAsync(10);
        Assert.Equal(term, leader.Node.LeaderTerm);
    }
}
