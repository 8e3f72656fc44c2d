namespace Sched.Calendar;

/// <summary>
/// Finds the rules whose meaning RFC 5545 leaves open, and on which libraries disagree. Stored schedules and calendar
/// files can have such rules, so <see cref="RRuleDays"/> gives each of them one reading.
/// </summary>
internal static class RRuleAmbiguity
{
    /// <summary>Returns an error that names both explicit forms; null if the rule has one meaning.</summary>
    public static CalendarException? Find(ParsedRRule rule)
    {
        if (rule.Frequency == RRuleFrequency.Yearly && rule.Has("BYMONTHDAY")
            && !rule.Has("BYMONTH") && !rule.Has("BYYEARDAY") && !rule.Has("BYWEEKNO"))
        {
            return rule.CreateError(
                "BYMONTHDAY",
                "With YEARLY and no BYMONTH, it can mean one month or every month. Use "
                + $"BYMONTH={rule.DtStart.Month} for the month of DTSTART, or BYMONTH=1,2,3,4,5,6,7,8,9,10,11,12 for "
                + "every month.");
        }

        var yearOfWeek = RRuleDays.GetYearOfWeek(EpochDays.FromSeconds(rule.StartLocalSeconds), rule.WeekStart);
        var earlier = Math.Min(yearOfWeek, rule.DtStart.Year);
        return rule.Has("BYWEEKNO") && rule.Interval > 1 && yearOfWeek != rule.DtStart.Year
            ? rule.CreateError(
                "INTERVAL",
                $"DTSTART is in {rule.DtStart.Year}, but its week belongs to {yearOfWeek}, so the years can count from "
                + $"either. Use DTSTART:{earlier}1228 to count from {earlier}, or DTSTART:{earlier + 1}0104 to count "
                + $"from {earlier + 1}.")
            : null;
    }
}
