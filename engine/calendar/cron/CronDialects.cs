using System.Text.RegularExpressions;

namespace Sched.Calendar;

/// <summary>
/// Recognizes Quartz and EventBridge patterns by the question mark that both require in a day field, and translates
/// them. In both dialects weekday 1 is Sunday, and EventBridge's sixth field is the year.
/// </summary>
internal static class CronDialects
{
    // A weekday number, but not a number after '/' (a step) or '#' (the nth weekday of the month).
    private const string WeekdayNumber = "(?<![/#0-9])0*[0-7](?![0-9])";

    // A step without an end, which stops at Saturday in both dialects.
    private const string OpenStep = "(?<=^|,)([A-Za-z]{3})/";

    /// <summary>Explains a pattern that is valid only in one of the dialects; null for any other pattern.</summary>
    public static string? DescribeInvalid(string pattern) =>
        TryParse(pattern) is null ? DescribeEventBridge(pattern) ?? DescribeQuartz(pattern) : null;

    /// <summary>Explains an EventBridge pattern, which is never valid here; null for any other pattern.</summary>
    public static string? DescribeEventBridge(string pattern)
    {
        var fields = Split(pattern.Trim().StartsWith("cron(", StringComparison.Ordinal)
            ? pattern.Trim().Substring("cron(".Length).TrimEnd(')')
            : pattern);

        // Quartz has the hour and the month at these positions.
        return fields is [_, _, "?", _, _, _] or [_, _, _, _, "?", _]
            && Join(["0", .. fields], NameWeekdays(fields[4], sunday: 1)) is var ours && TryParse(ours) is not null
            ? $"'{pattern}' is an EventBridge pattern: the minute is first, the year is last, and weekday 1 is "
                + $"Sunday. Use '{ours}' for the same times."
            : null;
    }

    /// <summary>Explains a pattern that has other weekdays in Quartz than here; null for any other pattern.</summary>
    public static string? DescribeQuartz(string pattern)
    {
        var fields = Split(pattern);
        fields = fields.Length == 5 ? ["0", .. fields] : fields;
        if (fields is not ([_, _, _, "?", _, _] or [_, _, _, "?", _, _, _]))
        {
            return null;
        }

        var quartz = Join(fields, NameWeekdays(fields[5], sunday: 1));
        if (TryParse(quartz) is not { } theirs)
        {
            return null;
        }

        if (TryParse(pattern) is not { } ours)
        {
            return $"'{pattern}' is a Quartz pattern. Use '{quartz}' for the same times.";
        }

        var cron = Join(fields, NameWeekdays(fields[5], sunday: 0));
        return ours.WeekdaysMask == theirs.WeekdaysMask && ours.NthWeekdays == theirs.NthWeekdays
            ? null
            : $"'{pattern}' looks like a Quartz pattern, where weekday 1 is Sunday. In cron it is Monday. Use "
                + $"'{quartz}' for the days that Quartz means, or '{cron}' for those of cron.";
    }

    private static string[] Split(string pattern) => pattern.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);

    // The result has five fields, unless it needs the second or the year.
    private static string Join(string[] fields, string weekday)
    {
        string[] five = [.. fields.Skip(1).Take(4).Append(weekday).Select(static field => field == "?" ? "*" : field)];
        string[] year = [.. fields.Skip(6).Where(static field => field != "*")];
        return string.Join(" ", fields[0] == "0" && year.Length == 0 ? five : [fields[0], .. five, .. year]);
    }

    // Quartz has no weekday 0, so it becomes a name that is not valid.
    private static string NameWeekdays(string field, int sunday)
    {
        var named = Regex.Replace(field, WeekdayNumber, number => number.Value[^1] - '0' - sunday is >= 0 and var day
            ? CronField.DayOfWeek.FormatValue(day)
            : "NONE");
        return sunday == 0 ? named : Regex.Replace(named == "L" ? "SAT" : named, OpenStep, "$1-SAT/");
    }

    private static CronMasks? TryParse(string pattern)
    {
        try
        {
            return CronParser.ParseFields(pattern, default);
        }
        catch (CalendarException)
        {
            return null;
        }
    }
}
