namespace Sched.Calendar;

/// <summary>Compiles the rules of a definition.</summary>
internal static class SpecReader
{
    public static OccurrenceTimes[] Read(ScheduleDefinition definition, Zone zone, StepBudget? budget)
    {
        if (definition.Specs.Count is 0 or > Limits.SpecsMax)
        {
            throw new CalendarException(
                CalendarError.Invalid,
                "",
                0,
                $"A schedule must have 1 to {Limits.SpecsMax} rules, not {definition.Specs.Count}.");
        }

        if (definition.Exclusions.Count > Limits.ExclusionsMax)
        {
            throw new CalendarException(
                CalendarError.Invalid, "exclude", 0, $"A schedule can have at most {Limits.ExclusionsMax} exclusions.");
        }

        if (definition.StartMs >= definition.EndMs)
        {
            throw new CalendarException(CalendarError.Invalid, "end", 0, "The end must be after the start.");
        }

        if (definition.Specs.Any(static spec => spec is FixedDelaySpec)
            && definition.Specs.Count + definition.Exclusions.Count + definition.CalendarName.Length > 1)
        {
            throw new CalendarException(
                CalendarError.Invalid, "fixed-delay", 0,
                "A fixed delay cannot be combined with other rules, excluded dates or a calendar. Remove them.");
        }

        return [.. definition.Specs.Select(spec => Read(definition, spec, zone, budget))];
    }

    private static OccurrenceTimes Read(ScheduleDefinition definition, TimeSpec spec, Zone zone, StepBudget? budget) =>
        spec switch
        {
            CronSpec cron => Zoned(
                CronPattern.Parse(cron.Pattern, new HashKey(definition.Namespace, definition.Name)), definition, zone),
            EverySpec every => new IntervalTimes(DurationText.ParseMs(every.Duration), every.PhaseMs, zone),
            FixedDelaySpec delay => new FixedDelayTimes(delay.ParseMs(), zone),
            ManualSpec => Zoned(new ListedTimes([]), definition, zone),
            DaysSpec days => Zoned(Read(days), definition, zone),
            RRuleSpec rule => Zoned(RRuleTimes.Parse(rule.Text, budget), definition, zone, GapPolicy.Shift),
            AtSpec at => ReadAt(at.Text, definition, zone),
            _ => throw new CalendarException(CalendarError.Invalid, "", 0, "Unknown rule type."),
        };

    private static ZonedTimes Zoned(
        LocalTimes times, ScheduleDefinition definition, Zone zone, GapPolicy gap = GapPolicy.NextValid) =>
        new(times, zone, definition.Gap ?? gap, definition.DstRepeat);

    private static DayIntervals Read(DaysSpec spec)
    {
        if (spec.Days is < 1 or > Limits.DayIntervalMax)
        {
            throw new CalendarException(
                CalendarError.Invalid,
                "every-days",
                0,
                $"An interval of {spec.Days} days is out of range. Use 1 to {Limits.DayIntervalMax}.");
        }

        if (spec.Times.Count is 0 or > EpochDays.DaySeconds)
        {
            throw new CalendarException(
                CalendarError.Invalid, "at", 0, "A day interval needs times of day. Specify them as HH:MM.");
        }

        var anchor = 0;
        if (spec.Anchor.Length > 0 && !ClockText.TryParseDay(spec.Anchor, out anchor))
        {
            throw new CalendarException(
                CalendarError.Invalid, "anchor", 0, $"'{spec.Anchor}' is not a valid date. Use YYYY-MM-DD.");
        }

        return new DayIntervals(spec.Days, anchor, spec.Times.Select(ClockText.ParseSecondOfDay));
    }

    private static OccurrenceTimes ReadAt(string text, ScheduleDefinition definition, Zone zone)
    {
        if (ClockText.TryParseInstantMs(text, out var occurrenceMs) && occurrenceMs is >= 0
            and < Limits.SecondsEnd * 1_000)
        {
            return new SingleOccurrence(occurrenceMs, zone);
        }

        if (ClockText.TryParseLocalMs(text, out var localMs) && localMs is >= 0 and < Limits.SecondsEnd * 1_000)
        {
            return localMs % 1_000 == 0
                ? Zoned(new ListedTimes([localMs / 1_000]), definition, zone)
                : throw RejectAt(text, "has fractional seconds, which are not allowed in local times");
        }

        throw RejectAt(text, "is not a valid time between 1970 and 2199");
    }

    private static CalendarException RejectAt(string text, string problem) => new(
        CalendarError.Invalid,
        "at",
        0,
        $"'{text}' {problem}. Use 2026-03-08T02:30:00 in the schedule's time zone, or add Z or an offset.");
}
