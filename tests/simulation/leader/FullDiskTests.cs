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

    [Theory]
    [InlineData(JobEngine.DefaultNamespace, MaxArmed)]
    [InlineData("other", 10)]
    public void A_namespace_that_fills_the_disk_stops_only_its_own_schedules(string filling, long occurrences)
    {
        _leader.Run(() => _leader.PutSchedulesAsync("q", 1));
        _leader.Rest(TimeSpan.FromSeconds(1));

        _leader.FillingNamespaces = [filling];
        _leader.Rest(10 * Period);
        Assert.Equal(occurrences, OccurrencesOf(_leader));

        _leader.FillingNamespaces = [];
        _leader.Rest(TimeSpan.FromSeconds(5));
        Assert.Equal(10, OccurrencesOf(_leader));
    }

    [Fact]
    public void A_schedule_is_planned_for_a_pause_while_the_disk_is_full()
    {
        _leader.Run(() => _leader.PutSchedulesAsync("q", 2));
        _leader.Rest(TimeSpan.FromSeconds(1));
        _leader.IsFull = true;
        _leader.Rest(10 * Period);

        _leader.Run(() =>
        {
            _leader.Runtime.PlanForPause(_leader.Schedules()[0].Seq);
            return _leader.Runtime.WhenNextBlockPlannedAsync();
        });

        Assert.Equal([true, false], _leader.Schedules().Select(static each => each.CountsByOutcome.Sum() > MaxArmed));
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
