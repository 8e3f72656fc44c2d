using Sched.Engine;
using Sched.Leader;
using Sched.Server.Schedules;
using static Sched.Tests.Checker.Rules.MovedOccurrenceRules;

namespace Sched.Tests.Simulator.Actors;

/// <summary>
/// Makes a day last a second for the schedules of one named calendar, because a simulation lasts only minutes. These
/// schedules fire daily, and the calendar's first days of 1970 repeat forever.
/// </summary>
internal sealed class ShortDayCalendar : ICalendar
{
    public const string Name = "short-days";
    public const int CycleDays = 16;

    private readonly ScheduleCalendar _real = new();

    public long UsedSteps => _real.UsedSteps;

    /// <summary>The date of a day of the cycle, counted from 0.</summary>
    public static string DateOf(long day) => $"1970-01-{day + 1:00}";

    public void SetTimeZoneData(in ZoneFile zones) => _real.SetTimeZoneData(in zones);

    public ISchedule ParseSchedule(ReadOnlyMemory<byte> definition, long maxSteps, CalendarView? holidays)
    {
        var real = _real.ParseSchedule(definition, maxSteps, holidays);
        if (holidays is not { Name: Name })
        {
            return real;
        }

        var policy = V1.ScheduleSpec.Parser.ParseFrom(definition.Span).Times.NonBusinessDay;
        var dates = V1.CalendarSpec.Parser.ParseFrom(holidays.EncodedDays.Span).Dates;
        return new Daily(real, [.. dates], policy == V1.NonBusinessDayPolicy.Next ? 1 : -1);
    }

    private sealed class Daily(ISchedule real, HashSet<string> dates, int direction) : ISchedule
    {
        public bool TryGetNext(long afterMs, out long fireTimeMs)
        {
            fireTimeMs = ((afterMs / DayMs) + 1) * DayMs;
            return true;
        }

        public bool TryGetPrevious(long beforeMs, out long fireTimeMs)
        {
            fireTimeMs = (beforeMs - 1) / DayMs * DayMs;
            return true;
        }

        public long GetMovedTimeMs(long fireTimeMs)
        {
            while (dates.Contains(DateOf(fireTimeMs / DayMs % CycleDays)))
            {
                fireTimeMs += direction * DayMs;
            }

            return fireTimeMs;
        }

        public int GetLocalDay(long ms) => real.GetLocalDay(ms);

        public long GetEndOfDayMs(int day) => real.GetEndOfDayMs(day);
    }
}
