using System.Text.RegularExpressions;
using Sched.Calendar;

namespace Sched.Cli.Import;

/// <summary>
/// Converts five Vixie cron fields to a Sched pattern. If both day fields are restricted and one starts with an
/// asterisk, cron requires both to match; Sched expresses that with a plus sign. Cron's random <c>a~b</c> becomes H,
/// which is derived from the schedule's name.
/// </summary>
internal static partial class CrontabPattern
{
    private static readonly string[] Names = ["minute", "hour", "day of month", "month", "day of week"];
    private static readonly (int Min, int Max)[] Ranges = [(0, 59), (0, 23), (1, 31), (1, 12), (0, 7)];

    public static string Convert(string[] fields, List<string> differences)
    {
        string[] converted = [.. fields.Select((field, index) => ConvertField(field, index, differences))];
        var (day, weekday) = (converted[2], converted[4]);
        var isAnd = !IsAny(day) && !IsAny(weekday) && (fields[2][0] == '*' || fields[4][0] == '*');
        if (isAnd)
        {
            converted[4] = $"+{weekday}";
        }

        var pattern = string.Join(' ', converted);
        Check(pattern);
        return pattern;
    }

    /// <summary>Throws if a schedule's patterns are not valid in both cron and Sched.</summary>
    public static void Check(params string[] patterns)
    {
        try
        {
            TimeSpec[] specs = [.. patterns.Select(static pattern => new CronSpec(pattern))];
            _ = new CompiledSchedule(new ScheduleDefinition { Specs = specs }, ZoneData.Embedded);
        }
        catch (CalendarException error)
        {
            throw new RejectedEntryException(error.OneLineMessage);
        }

        // Sched accepts these forms, but would fire at times at which the imported entry does not.
        if (Array.Find(patterns, static pattern => CronSpec.Normalize(pattern) != pattern) is { } shorthand)
        {
            throw new RejectedEntryException(
                $"'{shorthand}' has a range that wraps or a step without a range, which not every cron supports. Use "
                + $"'{CronSpec.Normalize(shorthand)}'.");
        }
    }

    /// <summary>True if a word can only be a cron field. Used to detect patterns with too many fields.</summary>
    public static bool IsField(string word) => Field().IsMatch(word);

    private static bool IsAny(string field) => field == "*" || field.StartsWith("*,", StringComparison.Ordinal);

    private static string ConvertField(string field, int index, List<string> differences) =>
        string.Join(',', field.Split(',').Select(element => ConvertElement(element, index, differences)));

    private static string ConvertElement(string element, int index, List<string> differences)
    {
        if (element.StartsWith('/'))
        {
            throw new RejectedEntryException(
                $"{Names[index]}: '{element}' is not a cron field. An entry has five fields before its command.");
        }

        var tilde = element.IndexOf('~', StringComparison.Ordinal);
        if (tilde >= 0)
        {
            return ConvertRandom(element, tilde, index, differences);
        }

        var slash = element.IndexOf('/', StringComparison.Ordinal);
        var range = slash < 0 ? element : element[..slash];
        if (range != "*")
        {
            foreach (var value in range.Split('-'))
            {
                CheckValue(value, element, index);
            }
        }

        // A weekday range that ends on Sunday must end with 7, not 0. Ranges with a step are left alone, because cron
        // treats them differently.
        return index == 4 && slash < 0 && range.Split('-') is [var first, var last] && !IsSunday(first)
            && IsSunday(last) ? $"{first}-7" : element;
    }

    private static bool IsSunday(string value) =>
        value.TrimStart('0').Length == 0 || value.Equals("sun", StringComparison.OrdinalIgnoreCase);

    private static string ConvertRandom(string element, int tilde, int index, List<string> differences)
    {
        var (min, max) = Ranges[index];
        var from = tilde == 0 ? $"{min}" : element[..tilde];
        var to = tilde < element.Length - 1 ? element[(tilde + 1)..] : index == 4 && tilde == 0 ? "6" : $"{max}";
        CheckValue(from, element, index);
        CheckValue(to, element, index);
        differences.Add(
            $"{Names[index]}: '{element}' is a new random value each time cron reads its file; H is a fixed value that "
            + "depends on the schedule's name");
        return from == $"{min}" && to == $"{max}" && index != 2 ? "H" : $"H({from}-{to})";
    }

    /// <summary>Throws if cron would reject the value. Cron accepts only numbers and three-letter names.</summary>
    private static void CheckValue(string value, string element, int index)
    {
        var isNumber = value.Length > 0 && value.All(char.IsAsciiDigit);
        var isName = index >= 3 && value.Length == 3 && value.All(char.IsAsciiLetter);
        if (!isNumber && !isName)
        {
            throw new RejectedEntryException($"{Names[index]}: '{element}' is not valid in cron.");
        }
    }

    [GeneratedRegex("^([0-9*?]|SUN|MON|TUE|WED|THU|FRI|SAT)([0-9*?,/#LW-]|SUN|MON|TUE|WED|THU|FRI|SAT)*$")]
    private static partial Regex Field();
}
