using System.Globalization;

namespace Sched.Calendar;

/// <summary>
/// Describes a schedule in English: "every day at 02:30, Europe/Berlin". A rule without an exact short description is
/// returned verbatim.
/// </summary>
public static class ScheduleDescriber
{
    private const int MaxListedItems = 3;
    private const int MaxSpelledOutSeconds = 1_000;
    private const long HourMs = 3_600_000;
    private const string UtcLabel = "UTC";

    /// <param name="definition">A valid definition. It is not validated here.</param>
    /// <exception cref="CalendarException">A pattern or a duration is not valid.</exception>
    public static string Describe(ScheduleDefinition definition)
    {
        ArgumentNullException.ThrowIfNull(definition);
        var key = new HashKey(definition.Namespace, definition.Name);
        var points = definition.Specs.OfType<AtSpec>().ToArray();
        string[] rules =
        [
            .. definition.Specs.Where(static spec => spec is not AtSpec)
                .Select(spec => Describe(spec, in key, definition.BusinessDay)),
            .. points.Length == 0 ? (string[])[] : [DescribeOneOffTimes(points)],
        ];
        var zone = !definition.Specs.Any(HasLocalTime) || AreZoneIndependent(rules) ? ""
            : definition.Specs.Any(spec => rules.Contains(GetRawRuleText(spec))) ? $" ({definition.Zone})"
            : $", {definition.Zone}";
        return string.Join("; ", rules) + zone + DescribeRestrictions(definition);
    }

    private static bool HasLocalTime(TimeSpec spec) => spec switch
    {
        EverySpec or FixedDelaySpec or ManualSpec => false,
        AtSpec at => !DateTimeParser.TryParseInstantMs(at.Text, out _),
        _ => true,
    };

    // Returns the raw text of a cron pattern or RRULE, or null for other rules. Used to detect rules that are shown
    // verbatim. Those may contain commas, so the time zone follows them in parentheses.
    private static string? GetRawRuleText(TimeSpec spec) => (spec as CronSpec)?.Pattern ?? (spec as RRuleSpec)?.Text;

    private static string Describe(TimeSpec spec, in HashKey key, int businessDay) => spec switch
    {
        CronSpec cron => Describe(CronParser.Parse(cron.Pattern, in key), businessDay) ?? cron.Pattern,
        EverySpec every => Describe(every),
        FixedDelaySpec delay => $"{delay.Duration} after the previous run has finished",
        ManualSpec => "only when triggered",
        DaysSpec days => Describe(days),
        RRuleSpec rule => rule.Text,
        _ => throw new ArgumentException($"{spec.GetType().Name} is not supported.", nameof(spec)),
    };

    private static string? Describe(in CronMasks masks, int businessDay)
    {
        var days = businessDay == 0
            ? DayDescriber.Describe(in masks)
            : DayDescriber.DescribeBusinessDay(businessDay, masks.MonthsMask);
        if (days is null || TimeOfDayDescription.Describe(in masks) is not { } time
            || DescribeYears(masks.Years) is not { } years)
        {
            return null;
        }

        var words = !time.IsInterval ? $"{days} {time.Text}"
            : days == DayDescriber.EveryDayText ? time.Text
            : $"{days.TrimEnd(',')}, {time.Text}";
        return words + years;
    }

    private static string? DescribeYears(YearMask years)
    {
        int[] all = [.. Enumerable.Range(Limits.MinYear, Limits.MaxYear - Limits.MinYear + 1).Where(years.Contains)];
        var isConsecutive = all[^1] - all[0] == all.Length - 1;
        return (isConsecutive, all.Length) switch
        {
            (true, Limits.MaxYear - Limits.MinYear + 1) => "",
            (true, > 2) when all[^1] == Limits.MaxYear => $", from {all[0]} on",
            (true, > 2) => $", only from {all[0]} to {all[^1]}",
            (_, <= MaxListedItems) => $", only in {WordList.JoinWithAnd(all.Select(static year => $"{year}"))}",
            _ => null,
        };
    }

    private static string Describe(EverySpec every)
    {
        var ms = DurationText.ParseMs(every.Duration);
        var words = ms % 1_000 == 0 && (ms / 1_000 < MaxSpelledOutSeconds || ms % 60_000 == 0)
            ? TimeOfDayDescription.FormatInterval(ms / 1_000)
            : $"every {every.Duration}";

        // An interval that divides an hour starts on the hour by default, as readers expect.
        return every.PhaseMs == 0 && HourMs % ms == 0 ? words : $"{words}, counted from {FormatUtc(every.PhaseMs)}";
    }

    private static string Describe(DaysSpec spec)
    {
        var times = spec.TimesOfDay.Select(DateTimeParser.ParseSecondOfDay).Distinct().Order()
            .Select(TimeOfDayDescription.FormatTimeOfDay).ToArray();
        var days = spec.IntervalDays == 1 ? DayDescriber.EveryDayText : $"every {spec.IntervalDays} days";
        var at = times.Length <= MaxListedItems
            ? $"at {WordList.JoinWithAnd(times)}"
            : $"at {times.Length} times from {times[0]} to {times[^1]}";
        return spec.IntervalDays == 1
            ? $"{days} {at}"
            : $"{days} {at}, counted from {(spec.AnchorDate.Length == 0 ? FormatDate(0) : spec.AnchorDate)}";
    }

    private static string DescribeOneOffTimes(AtSpec[] points) => points.Length <= MaxListedItems
        ? $"once at {string.Join(" and once at ", points.Select(static point => point.Text.Replace('T', ' ')))}"
        : $"at {points.Length} points in time, such as {points[0].Text.Replace('T', ' ')}";

    // Whether all rules are short intervals, such as "every 5 minutes", that fire at the same instants in every time
    // zone because UTC offsets are multiples of 15 minutes. The description then omits the zone.
    private static bool AreZoneIndependent(string[] rules) => Array.TrueForAll(rules, static rule =>
        rule is "every second" or "every minute"
        || (rule.Split(' ') is ["every", var count, "seconds" or "minutes"]
            && int.Parse(count, CultureInfo.InvariantCulture) is var number
            && (rule.EndsWith("seconds", StringComparison.Ordinal) || 15 % number == 0)));

    private static string DescribeRestrictions(ScheduleDefinition definition)
    {
        var days = definition.Exclusions;
        var except = days.Count == 0 ? ""
            : days.Count <= MaxListedItems ? $", except on {WordList.JoinWithAnd(days.Select(FormatDateRange))}"
            : $", except on {days.Sum(static range => range.LastDay - range.FirstDay + 1)} days";
        var start = definition.StartMs is { } startMs ? $", not before {FormatUtc(startMs)}" : "";
        var end = definition.EndMs is { } endMs ? $", only before {FormatUtc(endMs)}" : "";
        var calendar = definition.CalendarName.Length == 0 ? "" : definition.NonBusinessDay switch
        {
            _ when definition.BusinessDay != 0 => $", by calendar {definition.CalendarName}",
            NonBusinessDayPolicy.Next => $", or on the next business day of calendar {definition.CalendarName}",
            NonBusinessDayPolicy.Previous => $", or on the previous business day of calendar {definition.CalendarName}",
            _ => $", on business days of calendar {definition.CalendarName}",
        };
        return calendar + except + start + end;
    }

    private static string FormatDateRange(DateRange range) => range.FirstDay == range.LastDay
        ? FormatDate(range.FirstDay)
        : $"{FormatDate(range.FirstDay)} to {FormatDate(range.LastDay)}";

    private static string FormatDate(int day) => DateOnly.FromDateTime(DateTime.UnixEpoch).AddDays(day)
        .ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    private static string FormatUtc(long ms)
    {
        var time = DateTimeOffset.FromUnixTimeMilliseconds(ms);
        var format = ms % 60_000 == 0 ? "yyyy-MM-dd HH:mm" : "yyyy-MM-dd HH:mm:ss";
        return $"{time.ToString(format, CultureInfo.InvariantCulture)} {UtcLabel}";
    }
}
