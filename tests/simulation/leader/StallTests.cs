using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>
/// A leader whose process is suspended cannot receive keep-alives. That must not cause any worker's session to expire.
/// </summary>
public sealed class StallTests : IDisposable
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(3);

    private readonly FaultFreeLeader _leader = new();
    private FixedDurationWorker _worker = null!;

    public StallTests() => _leader.Run(async () => _worker = await _leader.OpenAsync(
        "default", "mail", slots: 1, prefetch: 0, TimeSpan.FromMilliseconds(1), Ttl));

    private bool HasSession => _leader.Read(static engine => engine.Sessions.OpenSessionNumbers.Count) == 1;

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void An_unresponsive_worker_loses_its_session()
    {
        _leader.Rest(TimeSpan.FromSeconds(4));
        Assert.True(HasSession);
        _leader.Rest(TimeSpan.FromSeconds(1));
        Assert.False(HasSession);
    }

    [Fact]
    public void A_leader_stall_does_not_count_toward_the_session_TTL()
    {
        _leader.Rest(TimeSpan.FromSeconds(1.5));
        _leader.Time.StandStill(TimeSpan.FromMinutes(1));
        _leader.Rest(TimeSpan.FromSeconds(1));
        Assert.True(HasSession);

        _leader.Run(() => _worker.Session.KeepAliveAsync());
        _leader.Rest(TimeSpan.FromSeconds(4));
        Assert.True(HasSession);

        // A worker that is really gone is still detected.
        _leader.Rest(TimeSpan.FromSeconds(1));
        Assert.False(HasSession);
    }

    [Fact]
    public void A_disk_hang_does_not_count_toward_the_session_TTL()
    {
        _leader.IsDiskHung = true;
        _leader.Rest(TimeSpan.FromMinutes(1));
        Assert.True(HasSession);

        _leader.IsDiskHung = false;
        _leader.Rest(TimeSpan.FromSeconds(5));
        Assert.False(HasSession);
    }

    [Fact]
    public void Requests_that_arrive_while_the_disk_hangs_are_proposed_afterwards()
    {
        _leader.IsDiskHung = true;
        var entries = 0;
        _leader.Applied += _ => entries++;
        Task submitting = null!;
        _leader.Run(() =>
        {
            submitting = _leader.SubmitAsync("default", "mail", 1);
            return Task.CompletedTask;
        });
        _leader.Rest(TimeSpan.FromSeconds(2));
        Assert.Equal((0, false), (entries, submitting.IsCompleted));

        _leader.IsDiskHung = false;
        _leader.Run(() => submitting);
        Assert.InRange(entries, 1, int.MaxValue);
    }
}
