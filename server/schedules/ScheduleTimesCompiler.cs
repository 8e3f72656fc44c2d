using Sched.Calendar;
using Sched.V1;

namespace Sched.Server.Schedules;

/// <summary>Compiles a request's ScheduleTimes into a schedule that the calendar can evaluate.</summary>
internal static class ScheduleTimesCompiler
{
    /// <summary>
    /// Returns the qualified schedule name, which seeds <c>H</c> in cron patterns and is stored in the definition.
    /// </summary>
    public static string GetQualifiedName(string ns, string name) => $"{ns}/{name}";

    /// <summary>Whether the calendar moves occurrences, instead of skipping them.</summary>
    public static bool ShiftsToBusinessDays(ScheduleTimes times) =>
        times.NonBusinessDay > V1.NonBusinessDayPolicy.Skip || times.BusinessDay != 0;

    /// <summary>Reads a stored definition. If the data lacks its time zone, the embedded data is used.</summary>
    public static CompiledSchedule Compile(
        ScheduleSpec stored, ZoneData zones, StepBudget budget, BusinessCalendar? calendar = null) =>
        new(
            ToDefinition(stored.Times, stored.Name) with { Calendar = calendar, IsStored = true },
            stored.Times.TimeZone.Length == 0 || zones.HasZone(stored.Times.TimeZone) ? zones : ZoneData.Embedded,
            budget);

    /// <param name="qualifiedName">The result of <see cref="GetQualifiedName"/>.</param>
    public static CompiledSchedule Compile(
        ScheduleTimes times, string qualifiedName, ZoneData zones, StepBudget? budget = null,
        BusinessCalendar? calendar = null) =>
        new(ToDefinition(times, qualifiedName) with { Calendar = calendar }, zones, budget);

    /// <summary>Describes a stored schedule in English. A start time in the past is omitted.</summary>
    public static string DescribeInEnglish(ScheduleSpec stored, long nowUnixMs)
    {
        var definition = ToDefinition(stored.Times, stored.Name);
        return ScheduleDescriber.Describe(
            definition.StartMs <= nowUnixMs ? definition with { StartMs = null } : definition);
    }

    private static ScheduleDefinition ToDefinition(ScheduleTimes times, string qualifiedName)
    {
        var slashIndex = qualifiedName.IndexOf('/', StringComparison.Ordinal);
        return new ScheduleDefinition
        {
            Namespace = qualifiedName[..slashIndex],
            Name = qualifiedName[(slashIndex + 1)..],
            Zone = times.TimeZone.Length == 0 ? "UTC" : times.TimeZone,
            Specs = [.. ToTimeSpecs(times)],
            Exclusions = [.. times.Exclude.Select(DateRange.Parse)],
            CalendarName = times.Calendar,
            NonBusinessDay = (Sched.Calendar.NonBusinessDayPolicy)Math.Max(0, (int)times.NonBusinessDay - 1),
            BusinessDay = times.BusinessDay,
            DstGap = times.DstGap == DstGapPolicy.Unspecified ? null : (GapPolicy)times.DstGap,
            DstRepeat = times.DstRepeat == DstRepeatPolicy.Unspecified
                ? OverlapPolicy.Auto
                : (OverlapPolicy)times.DstRepeat,
            StartMs = times.Start is null ? null : Times.ToMsRoundedUp(times.Start),
            EndMs = times.End is null ? null : Times.ToMsRoundedUp(times.End),
        };
    }

    private static IEnumerable<TimeSpec> ToTimeSpecs(ScheduleTimes times)
    {
        var phaseMs = times.Phase is null ? 0 : Times.ToMsRoundedUp(times.Phase);
        IEnumerable<TimeSpec> specs =
        [
            .. times.Cron.Select(static pattern => new CronSpec(pattern)),
            .. times.Every.Select(duration => new EverySpec(duration, phaseMs)),
            .. times.Rrule.Select(static rule => new RRuleSpec(rule)),
            .. times.At.Select(static at => new AtSpec(at)),
            .. times.FixedDelay.Length == 0 ? (TimeSpec[])[] : [new FixedDelaySpec(times.FixedDelay)],
            .. times.Manual ? [new ManualSpec()] : (TimeSpec[])[],
        ];
        return times.EveryDays is not { } days
            ? specs
            : specs.Append(new DaysSpec(days.Days, [.. days.At], days.Anchor));
    }
}
