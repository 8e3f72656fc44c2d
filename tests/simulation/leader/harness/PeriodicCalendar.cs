using Sched.Engine;
using Sched.Leader;

namespace Sched.Tests.Simulation.Leader;

/// <summary>
/// A calendar in which all schedules fire once per period. New time zone data shifts them slightly later.
/// </summary>
internal sealed class PeriodicCalendar(long periodMs, long shiftMs = 0) : ICalendar, ISchedule
{
    private const long DayMs = 86_400_000;
    private long _phaseMs;

    public void SetTimeZoneData(in ZoneFile zones) => _phaseMs = zones.InstallCount * shiftMs;

    public ISchedule ParseSchedule(
        ReadOnlyMemory<byte> definition, long maxSteps, CalendarView? holidays) => this;

    public int GetLocalDay(long ms) => (int)(ms / DayMs);

    public long GetEndOfDayMs(int day) => (day + 1L) * DayMs;

    public bool TryGetNext(long afterMs, out long fireTimeMs)
    {
        fireTimeMs = ((afterMs - _phaseMs) / periodMs * periodMs) + periodMs + _phaseMs;
        return true;
    }

    public bool TryGetPrevious(long beforeMs, out long fireTimeMs)
    {
        fireTimeMs = ((beforeMs - _phaseMs - 1) / periodMs * periodMs) + _phaseMs;
        return true;
    }
}
