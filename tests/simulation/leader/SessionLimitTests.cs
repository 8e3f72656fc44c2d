using Sched.Engine;
using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>One client may hold a quarter of the cluster's sessions.</summary>
public sealed class SessionLimitTests
{
    [Fact]
    public void The_limit_per_client_survives_a_leader_change()
    {
        using var cluster = new FaultFreeLeader();
        cluster.Run(() => Task.WhenAll(Enumerable.Range(0, Limits.MaxSessions / 4).Select(_ => OpenAsync("greedy"))));

        cluster.ChangeTerm();

        Assert.Throws<SessionRejectedException>(() => cluster.Run(() => OpenAsync("greedy")));
        cluster.Run(() => OpenAsync("other"));

        Task OpenAsync(string client) => cluster.Runtime.OpenWorkerSessionAsync(
            client, new WorkerHello("default", ["q"], "poller", "1", Limits.MaxPollSessionTtlMs, "", [], []),
            new FixedDurationWorker(cluster.Time, 0, TimeSpan.Zero, null));
    }
}
