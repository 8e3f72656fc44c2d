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

    public InstallTimeZoneData? DefaultZones => null;

    public void Use(in ZoneFile zones) => _phaseMs = zones.Number * shiftMs;

    public bool IsOverBudget => false;

    public ISchedule Read(ReadOnlyMemory<byte> definition, bool isQuick = false, CalendarView? holidays = null) => this;

    public int DayOf(long ms) => (int)(ms / DayMs);

    public long EndOfDay(int day) => (day + 1L) * DayMs;

    public bool TryNext(long afterMs, out long fireTimeMs)
    {
        fireTimeMs = ((afterMs - _phaseMs) / periodMs * periodMs) + periodMs + _phaseMs;
        return true;
    }

    public bool TryPrevious(long beforeMs, out long fireTimeMs)
    {
        fireTimeMs = ((beforeMs - _phaseMs - 1) / periodMs * periodMs) + _phaseMs;
        return true;
    }
}
