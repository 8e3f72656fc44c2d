using Sched.Engine;
using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>
/// When the engine rejects a command that the leader itself proposed, the work stays pending. The leader must back off
/// before proposing it again, so that a persistent fault does not fill the log.
/// </summary>
public sealed class RejectedStepTests : IDisposable
{
    private readonly FaultyCalendar _calendar = new();
    private readonly FaultFreeLeader _leader;

    public RejectedStepTests() => _leader = new FaultFreeLeader(_calendar);

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void Rejected_occurrences_are_proposed_again_only_after_a_delay()
    {
        _calendar.IsStuck = true;

        Assert.InRange(PutAndCountProposals(), 3, 20);
    }

    [Fact]
    public void A_schedule_with_out_of_bounds_occurrences_is_retried_later_and_delays_no_other()
    {
        _calendar.Day = int.MinValue;
        Assert.Equal(1, PutAndCountProposals());

        _calendar.Day = 1;
        Assert.Equal(1, PutAndCountProposals());
        Assert.Equal([0, 2], _leader.Schedules().Select(static schedule => schedule.UpcomingOccurrences.Count).Order());

        _leader.Rest(TimeSpan.FromSeconds(10));
        Assert.Equal([2, 2], _leader.Schedules().Select(static schedule => schedule.UpcomingOccurrences.Count));
    }

    private int PutAndCountProposals()
    {
        var proposed = 0;
        _leader.Applied += applied => proposed += applied.Entry.Commands.OfType<PlanOccurrences>().Count();

        _leader.Run(async () =>
        {
            await _leader.PutSchedulesAsync("q", 1);
            await _leader.PauseAsync(TimeSpan.FromSeconds(1));
        });

        return proposed;
    }

    /// <summary>A calendar that can return invalid days and times, which the engine rejects.</summary>
    private sealed class FaultyCalendar : ICalendar, ISchedule
    {
        private readonly PeriodicCalendar _calendar = new(3_600_000);

        public int Day { get; set; } = 1;

        /// <summary>If true, the next fire time is not after the previous fire time.</summary>
        public bool IsStuck { get; set; }

        public void SetTimeZoneData(in ZoneFile zones)
        {
        }

        public ISchedule ParseSchedule(
            ReadOnlyMemory<byte> definition, long maxSteps, CalendarView? holidays) => this;

        public int GetLocalDay(long ms) => Day;

        public long GetEndOfDayMs(int day) => _calendar.GetEndOfDayMs(day);

        public bool TryGetNext(long afterMs, out long fireTimeMs)
        {
            fireTimeMs = afterMs;
            return IsStuck || _calendar.TryGetNext(afterMs, out fireTimeMs);
        }

        public bool TryGetPrevious(long beforeMs, out long fireTimeMs) =>
            _calendar.TryGetPrevious(beforeMs, out fireTimeMs);
    }
}
