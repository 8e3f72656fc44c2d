using Sched.Engine;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>
/// While the disk is full and new jobs are rejected, schedules do not start runs. Once space is freed, the misfire
/// policy handles the missed runs.
/// </summary>
public sealed class FullDiskTests : IDisposable
{
    private const int MaxArmed = 2;
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private readonly FaultFreeLeader _leader = new(new PeriodicCalendar((long)Period.TotalMilliseconds));

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void Schedules_start_no_runs_while_a_disk_is_full_and_record_missed_ones()
    {
        _leader.Run(() => _leader.PutSchedulesAsync("q", 1));
        _leader.Rest(TimeSpan.FromSeconds(1));
        _leader.IsFull = true;
        _leader.Rest(10 * Period);
        Assert.Empty(_leader.Schedules()[0].UpcomingOccurrences);
        Assert.Equal(MaxArmed, OccurrencesOf(_leader));

        _leader.IsFull = false;
        _leader.Rest(TimeSpan.FromSeconds(5));

        var schedule = _leader.Schedules()[0];
        Assert.Equal(MaxArmed, schedule.UpcomingOccurrences.Count);
        Assert.Equal(10, OccurrencesOf(_leader));
        Assert.True(schedule.CountsByOutcome[(int)ScheduleOutcome.SkippedMisfire] > 0);
    }

    [Fact]
    public void Leadership_can_be_lost_while_a_disk_is_full()
    {
        _leader.Run(() => _leader.PutSchedulesAsync("q", 1));
        _leader.IsFull = true;
        _leader.Rest(2 * Period);
        _leader.Log.Depose();
        _leader.Time.After(Period, () =>
        {
            _leader.IsFull = false;
            _leader.Log.Elect();
        });
        _leader.Rest(2 * Period);
        Assert.Equal(MaxArmed, _leader.Schedules()[0].UpcomingOccurrences.Count);
    }

    // Returns the number of occurrences so far, by summing the schedule's outcome totals. Each occurrence has exactly
    // one outcome.
    private static long OccurrencesOf(FaultFreeLeader leader) => leader.Schedules()[0].CountsByOutcome.Sum();
}
