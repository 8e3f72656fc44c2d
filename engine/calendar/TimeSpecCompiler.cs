namespace Sched.Calendar;

/// <summary>Compiles the rules of a definition.</summary>
internal static class TimeSpecCompiler
{
    public static OccurrenceTimes[] Compile(ScheduleDefinition definition, Zone zone, StepBudget? budget)
    {
        if (definition.Specs.Count is 0 or > Limits.MaxRulesPerSchedule)
        {
            throw new CalendarException(
                CalendarError.Invalid,
                "",
                0,
                $"A schedule must have 1 to {Limits.MaxRulesPerSchedule} rules, not {definition.Specs.Count}.");
        }

        if (definition.Exclusions.Count > Limits.MaxExclusions)
        {
            throw new CalendarException(
                CalendarError.Invalid, "exclude", 0, $"A schedule can have at most {Limits.MaxExclusions} exclusions.");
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

        return [.. definition.Specs.Select(spec => Compile(definition, spec, zone, budget))];
    }

    private static OccurrenceTimes Compile(
        ScheduleDefinition definition, TimeSpec spec, Zone zone, StepBudget? budget) =>
        spec switch
        {
            _ when definition.BusinessDay != 0 =>
                CreateZonedTimes(BusinessDayPattern.Compile(definition, spec), definition, zone),
            CronSpec cron => CreateZonedTimes(
                CronPattern.Parse(cron.Pattern, new HashKey(definition.Namespace, definition.Name)), definition, zone),
            EverySpec every => new IntervalTimes(DurationText.ParseMs(every.Duration), every.PhaseMs, zone),
            FixedDelaySpec delay => new FixedDelayTimes(delay.ParseMs(), zone),
            ManualSpec => CreateZonedTimes(new ListedTimes([]), definition, zone),
            DaysSpec days => CreateZonedTimes(Compile(days), definition, zone),
            RRuleSpec rule => CreateZonedTimes(
                RRuleTimes.Parse(rule.Text, budget, definition.IsStored), definition, zone, GapPolicy.Shift),
            AtSpec at => CompileAtSpec(at.Text, definition, zone),
            _ => throw new CalendarException(CalendarError.Invalid, "", 0, "Unknown rule type."),
        };

    private static ZonedTimes CreateZonedTimes(
        LocalTimes times, ScheduleDefinition definition, Zone zone, GapPolicy gap = GapPolicy.NextValid) =>
        new(times, zone, definition.DstGap ?? gap, definition.DstRepeat);

    private static DayIntervals Compile(DaysSpec spec)
    {
        if (spec.IntervalDays is < 1 or > Limits.MaxIntervalDays)
        {
            throw new CalendarException(
                CalendarError.Invalid,
                "every-days",
                0,
                $"An interval of {spec.IntervalDays} days is out of range. Use 1 to {Limits.MaxIntervalDays}.");
        }

        if (spec.TimesOfDay.Count is 0 or > EpochDays.SecondsPerDay)
        {
            throw new CalendarException(
                CalendarError.Invalid, "at", 0, "A day interval needs times of day. Specify them as HH:MM.");
        }

        var anchor = 0;
        if (spec.AnchorDate.Length > 0 && !DateTimeParser.TryParseDay(spec.AnchorDate, out anchor))
        {
            throw new CalendarException(
                CalendarError.Invalid, "anchor", 0, $"'{spec.AnchorDate}' is not a valid date. Use YYYY-MM-DD.");
        }

        return new DayIntervals(spec.IntervalDays, anchor, spec.TimesOfDay.Select(DateTimeParser.ParseSecondOfDay));
    }

    private static OccurrenceTimes CompileAtSpec(string text, ScheduleDefinition definition, Zone zone)
    {
        if (DateTimeParser.TryParseInstantMs(text, out var occurrenceMs) && occurrenceMs is >= 0
            and < Limits.EndUnixSeconds * 1_000)
        {
            return new SingleOccurrence(occurrenceMs, zone);
        }

        if (DateTimeParser.TryParseLocalMs(text, out var localMs)
            && localMs is >= 0 and < Limits.EndUnixSeconds * 1_000)
        {
            return localMs % 1_000 == 0
                ? CreateZonedTimes(new ListedTimes([localMs / 1_000]), definition, zone)
                : throw InvalidAtSpecError(text, "has fractional seconds, which are not allowed in local times");
        }

        throw InvalidAtSpecError(text, "is not a valid time between 1970 and 2199");
    }

    private static CalendarException InvalidAtSpecError(string text, string problem) => new(
        CalendarError.Invalid,
        "at",
        0,
        $"'{text}' {problem}. Use 2026-03-08T02:30:00 in the schedule's time zone, or add Z or an offset.");
}
