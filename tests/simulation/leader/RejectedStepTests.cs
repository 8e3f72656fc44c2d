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
    private readonly FaultFreeLeader _leader = new(new FaultyCalendar());

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void Rejected_occurrences_are_proposed_again_only_after_a_delay()
    {
        var proposed = 0;
        _leader.Applied += applied => proposed += applied.Entry.Commands.OfType<PlanOccurrences>().Count();

        _leader.Run(async () =>
        {
            await _leader.PutSchedulesAsync("q", 1);
            await _leader.PauseAsync(TimeSpan.FromSeconds(1));
        });

        Assert.InRange(proposed, 2, 20);
    }

    /// <summary>A calendar that returns invalid day numbers, which the engine rejects.</summary>
    private sealed class FaultyCalendar : ICalendar, ISchedule
    {
        private readonly PeriodicCalendar _calendar = new(3_600_000);

        public InstallTimeZoneData? Own => null;

        public bool IsOutOfSteps => false;

        public void Use(in ZoneFile zones)
        {
        }

        public ISchedule Read(ReadOnlyMemory<byte> definition, bool isQuick = false, CalendarView? holidays = null) =>
            this;

        public int DayOf(long ms) => int.MinValue;

        public long EndOfDay(int day) => _calendar.EndOfDay(day);

        public bool TryNext(long afterMs, out long fireTimeMs) => _calendar.TryNext(afterMs, out fireTimeMs);

        public bool TryPrevious(long beforeMs, out long fireTimeMs) => _calendar.TryPrevious(beforeMs, out fireTimeMs);
    }
}
