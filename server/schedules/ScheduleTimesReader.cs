using Sched.Calendar;
using Sched.V1;

namespace Sched.Server.Schedules;

/// <summary>Compiles a request's ScheduleTimes into a schedule that the calendar can evaluate.</summary>
internal static class ScheduleTimesReader
{
    /// <summary>
    /// Returns the qualified schedule name, which seeds <c>H</c> in cron patterns and is stored in the definition.
    /// </summary>
    public static string OwnerOf(string space, string name) => $"{space}/{name}";

    /// <summary>Reads a stored definition.</summary>
    public static CompiledSchedule Read(
        ScheduleSpec stored, ZoneData zones, StepBudget budget, BusinessCalendar? calendar = null) =>
        Read(stored.Times, stored.Name, zones, budget, calendar);

    /// <param name="owner">The result of <see cref="OwnerOf"/>.</param>
    public static CompiledSchedule Read(
        ScheduleTimes times, string owner, ZoneData zones, StepBudget? budget = null,
        BusinessCalendar? calendar = null) =>
        new(DefinitionOf(times, owner) with { Calendar = calendar }, zones, budget);

    /// <summary>Describes a stored schedule in English. A start time in the past is omitted.</summary>
    public static string Description(ScheduleSpec stored, long nowUnixMs)
    {
        var definition = DefinitionOf(stored.Times, stored.Name);
        return ScheduleDescriber.Of(definition.StartMs <= nowUnixMs ? definition with { StartMs = null } : definition);
    }

    private static ScheduleDefinition DefinitionOf(ScheduleTimes times, string owner)
    {
        var cut = owner.IndexOf('/', StringComparison.Ordinal);
        return new ScheduleDefinition
        {
            Namespace = owner[..cut],
            Name = owner[(cut + 1)..],
            Zone = times.TimeZone.Length == 0 ? "UTC" : times.TimeZone,
            Specs = [.. SpecsOf(times)],
            Exclusions = [.. times.Exclude.Select(DateRange.Parse)],
            CalendarName = times.Calendar,
            NonBusinessDay = (Sched.Calendar.NonBusinessDayPolicy)Math.Max(0, (int)times.NonBusinessDay - 1),
            Gap = times.DstGap == DstGapPolicy.Unspecified ? null : (GapPolicy)times.DstGap,
            DstRepeat = times.DstRepeat == DstRepeatPolicy.Unspecified
                ? OverlapPolicy.Auto
                : (OverlapPolicy)times.DstRepeat,
            StartMs = times.Start is null ? null : Times.CeilingMs(times.Start),
            EndMs = times.End is null ? null : Times.CeilingMs(times.End),
        };
    }

    private static IEnumerable<TimeSpec> SpecsOf(ScheduleTimes times)
    {
        var phaseMs = times.Phase is null ? 0 : Times.CeilingMs(times.Phase);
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
