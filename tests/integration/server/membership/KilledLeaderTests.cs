using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Requests to followers just as the leader dies.</summary>
public sealed class KilledLeaderTests
{
    [Theory]
    [Trait("Category", "Heavy")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_submit_to_a_follower_completes_soon_after_the_leader_is_killed(bool hasAskedBefore)
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Nodes.First(node => node != leader);
        if (hasAskedBefore)
        {
            Assert.Null(await follower.SubmitAsync("before"));
        }

        leader.Process.Kill();

        Rejection? rejection;
        do
        {
            rejection = await follower.SubmitAsync("after").WaitAsync(
                TimeSpan.FromSeconds(10), TestContext.Current.CancellationToken);
            Assert.Contains(rejection?.Reason, new[] { null, "NO_LEADER", "COMMIT_UNKNOWN" });
        }
        while (rejection is not null);
    }
}
