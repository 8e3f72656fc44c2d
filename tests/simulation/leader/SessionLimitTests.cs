using Sched.Engine;
using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>One client may hold a quarter of the cluster's sessions.</summary>
public sealed class SessionLimitTests : IDisposable
{
    private const int Limit = Limits.MaxSessions / 4;

    private readonly FaultFreeLeader _leader = new();

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void The_limit_per_client_survives_a_leader_change()
    {
        _leader.Run(() => Task.WhenAll(Enumerable.Range(0, Limit).Select(_ => OpenAsync("greedy"))));

        _leader.ChangeTerm();

        Assert.Throws<SessionRejectedException>(() => _leader.Run(() => OpenAsync("greedy")));
        _leader.Run(() => OpenAsync("other"));
    }

    [Fact]
    public void Concurrent_opens_cannot_exceed_the_limit_per_client()
    {
        Assert.Throws<SessionRejectedException>(
            () => _leader.Run(() => Task.WhenAll(Enumerable.Range(0, Limit + 100).Select(_ => OpenAsync("greedy")))));

        Assert.Equal(Limit, _leader.Read(static engine => engine.Sessions.OpenSessionNumbers.Count));
    }

    private Task<SessionConnection> OpenAsync(string client) => _leader.Runtime.Workers.OpenWorkerSessionAsync(
        client, new WorkerHello("default", ["q"], "poller", "1", Limits.MaxPollSessionTtlMs, "", [], []),
        new FixedDurationWorker(_leader.Time, 0, TimeSpan.Zero, null));
}
