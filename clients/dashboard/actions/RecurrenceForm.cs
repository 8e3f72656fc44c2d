using System.Globalization;
using System.Text.RegularExpressions;

namespace Sched.Dashboard;

/// <summary>
/// The form fields for choosing a common recurrence, such as the second Tuesday of each month at 17:00. Their values
/// are converted to and from a <see cref="RecurrenceText"/> string. Other recurrences are entered as a custom pattern.
/// </summary>
public static partial class RecurrenceForm
{
    private const string Pattern = "pattern";

    public static IReadOnlyList<(string Value, string Text)> Kinds { get; } =
    [
        ("day", "Each day"), ("workday", "Each workday"), ("week", "Each week"),
        ("otherweek", "Every other week, from"),
        ("month", "Each month, on a date"), ("nth", "Each month, on a weekday"), (Pattern, "Custom pattern"),
        (RecurrenceText.Manual, "Only when triggered"),
    ];

    public static IReadOnlyList<(string Value, string Text)> Places { get; } =
        [("1", "first"), ("2", "second"), ("3", "third"), ("4", "fourth"), ("L", "last")];

    public static IReadOnlyList<(string Value, string Text)> Weekdays { get; } =
    [
        ("MON", "Monday"), ("TUE", "Tuesday"), ("WED", "Wednesday"), ("THU", "Thursday"), ("FRI", "Friday"),
        ("SAT", "Saturday"), ("SUN", "Sunday"),
    ];

    public static IReadOnlyList<(string Value, string Text)> Dates { get; } =
    [
        .. Enumerable.Range(1, 31).Select(static day => ($"{day}", $"{day}")),
        ("L", "last day"), ("LW", "last workday"),
    ];

    /// <summary>Reads the fields.</summary>
    /// <param name="fields">The form, which initially shows the current recurrence.</param>
    /// <param name="present">The current recurrence string; empty for a new schedule.</param>
    /// <param name="today">The default start date for "every other week".</param>
    /// <returns>The recurrence string.</returns>
    public static string Read(FormFields fields, string present, DateOnly today)
    {
        ArgumentNullException.ThrowIfNull(fields);
        return fields.ReadJoined(
            ["when", "often", "place", "weekday", "date", "from", "at"], present,
            () => ReadParts(fields, present, today));
    }

    private static string ReadParts(FormFields fields, string present, DateOnly today)
    {
        var known = WeeksForm().Match(present) is { Success: true } weeks ? weeks : DaysForm().Match(present);
        var kind = fields.Text("often", KindOf(known, present));
        var place = fields.Text("place", PartOf(known, "place", "1"));
        var weekday = fields.Text("weekday", PartOf(known, "weekday", "MON"));
        var date = fields.Text("date", PartOf(known, "date", "1"));
        var first = today.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        var from = fields.Text("from", PartOf(known, "from", first));
        var hour = PartOf(known, "hour", "4").PadLeft(2, '0');
        var time = fields.Text("at", $"{hour}:{PartOf(known, "minute", "0").PadLeft(2, '0')}");
        var typed = fields.Text("when", kind == Pattern ? present : "");
        var days = kind switch
        {
            "day" => "* * *",
            "workday" => "* * MON-FRI",
            "week" => $"* * {weekday}",
            "month" => $"{date} * *",
            "nth" => $"* * {weekday}#{place}",
            _ => "",
        };
        return kind == "otherweek" ? $"every 14 days at {time} from {from}"
            : kind == RecurrenceText.Manual ? kind
            : days.Length == 0 ? typed
            : TimeOnly.TryParse(time, CultureInfo.InvariantCulture, out var at) ? $"{at.Minute} {at.Hour} {days}"
            : "";
    }

    private static string KindOf(Match known, string present) =>
        !known.Success ? present switch { "" => "day", RecurrenceText.Manual => present, _ => Pattern }
        : known.Groups["from"].Success ? "otherweek"
        : known.Groups["date"].Success ? "month"
        : known.Groups["place"].Success ? "nth"
        : known.Groups["weekday"].Value switch { "*" => "day", "MON-FRI" => "workday", _ => "week" };

    private static string PartOf(Match known, string name, string otherwise) =>
        known.Groups[name] is { Success: true, Value: var value } ? value : otherwise;

    [GeneratedRegex(@"^every 14 days at (?<hour>\d\d):(?<minute>\d\d) from (?<from>\d{4}-\d\d-\d\d)\z")]
    private static partial Regex WeeksForm();

    [GeneratedRegex(
        @"^(?<minute>0|[1-9]\d?) (?<hour>0|[1-9]\d?) (?:(?<date>[1-9]\d?|LW?) \* \*|"
        + @"\* \* (?<weekday>\*|MON-FRI|MON|TUE|WED|THU|FRI|SAT|SUN)(?:#(?<place>[1-4L]))?)\z")]
    private static partial Regex DaysForm();
}
