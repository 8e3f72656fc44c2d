using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>
/// An acknowledged keep-alive extends the worker's leases. So a leader must not acknowledge one while another leader
/// may exist and expire the session.
/// </summary>
public sealed class KeepAliveTests
{
    [Fact]
    public void An_isolated_leader_acknowledges_a_keep_alive_only_after_it_reaches_a_quorum()
    {
        using var leader = new FaultFreeLeader();
        leader.Run(async () =>
        {
            var worker = await leader.OpenAsync("default", "q", slots: 1, prefetch: 0, TimeSpan.Zero);
            leader.Log.IsolatedAt = leader.Time.GetTimestamp();
            await leader.PauseAsync(new LeaderOptions().MaxQuorumContactAge + TimeSpan.FromMilliseconds(1));

            var keepAlive = worker.Session.KeepAliveAsync();
            await leader.PauseAsync(TimeSpan.FromSeconds(5));
            Assert.False(keepAlive.IsCompleted);

            leader.Log.IsolatedAt = null;
            await keepAlive;
        });
    }
}
