namespace Sched.Calendar;

/// <summary>Compiles the rules of a schedule that has a <see cref="ScheduleDefinition.BusinessDay"/>.</summary>
internal static class BusinessDayPattern
{
    /// <summary>The field that errors name.</summary>
    public const string Field = "business-day";

    /// <summary>Returns the unmoved times: the pattern's time of day on the last day of each of its months.</summary>
    /// <exception cref="CalendarException">The definition cannot have a business day.</exception>
    public static CronPattern Compile(ScheduleDefinition definition, TimeSpec spec)
    {
        if (FindConflict(definition) is { } conflict)
        {
            throw new CalendarException(CalendarError.Invalid, Field, 0, conflict);
        }

        var key = new HashKey(definition.Namespace, definition.Name);
        if (spec is not CronSpec cron
            || CronParser.Parse(cron.Pattern, in key) is not { DayMatchRule: DayMatchRule.EveryDay } masks)
        {
            throw new CalendarException(
                CalendarError.Invalid, Field, 0,
                "A business day requires cron expressions with * in both day fields, such as '0 9 * * *', and no other "
                + "rules. To remove the business day, set it to 0.");
        }

        return new CronPattern(
            masks with { DayMatchRule = DayMatchRule.ByDayOfMonth, DaysOfMonth = 0, DaysBeforeMonthEnd = 1 });
    }

    private static string? FindConflict(ScheduleDefinition definition) => definition switch
    {
        { BusinessDay: < -BusinessCalendar.MaxBusinessDaysPerMonth or > BusinessCalendar.MaxBusinessDaysPerMonth } =>
            $"Business day {definition.BusinessDay} is out of range. Use 1 to "
            + $"{BusinessCalendar.MaxBusinessDaysPerMonth}, or a negative number to count from the end of the month.",
        { CalendarName: "", Calendar: null } => "A business day requires a calendar. Name one.",
        { NonBusinessDay: not NonBusinessDayPolicy.Skip } =>
            "A business day cannot be combined with moving to the next or previous business day. Remove one.",
        { Exclusions.Count: > 0 } => "A business day cannot be combined with excluded dates. Add them to the calendar.",
        { DstGap: not (null or GapPolicy.NextValid) } or { DstRepeat: OverlapPolicy.Last or OverlapPolicy.Both } =>
            "A business day requires the default policies for clock changes. Remove them.",
        _ => null,
    };
}
