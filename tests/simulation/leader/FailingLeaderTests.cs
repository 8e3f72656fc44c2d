using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>
/// Tests that a leader stays the leader and restarts its work after an internal error. Exiting instead would not help,
/// because the next leader could fail in the same way.
/// </summary>
public sealed class FailingLeaderTests : IDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private readonly FaultFreeLeader _leader = new(new PeriodicCalendar((long)Period.TotalMilliseconds));

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void The_leader_continues_after_an_unexpected_error()
    {
        FixedDurationWorker worker = null!;
        _leader.Run(async () => worker = await _leader.OpenAsync("default", "mail", 1, 0, TimeSpan.FromSeconds(1)));
        var fault = _leader.Fault = new InvalidOperationException("A test has put this in.");
        _leader.Run(() => _leader.PutSchedulesAsync("mail", 1));
        _leader.Rest(TimeSpan.FromSeconds(2));
        Assert.Equal([fault], _leader.Failures);
        Assert.True(_leader.Runtime.IsLeading);
        _leader.Failures.Clear();

        _leader.Run(async () =>
        {
            worker = await _leader.OpenAsync("default", "mail", 1, 0, TimeSpan.FromSeconds(1));
            await _leader.SubmitAsync("default", "mail", 1);
        });
        _leader.Rest(TimeSpan.FromSeconds(2));
        Assert.Single(worker.Started);
        _leader.Rest(Period);
        Assert.NotEmpty(_leader.Schedules()[0].UpcomingOccurrences);
    }
}
