using System.Globalization;
using System.Text.RegularExpressions;
using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>
/// A schedule's recurrence as a string: a cron pattern, an interval such as <c>every 15m</c>, a fixed delay such as
/// <c>delay 15m</c>, a recurrence rule, a timestamp or <c>manual</c>. Multiple rules are separated by a semicolon and a
/// space.
/// </summary>
public static partial class RecurrenceText
{
    public const string Manual = "manual";

    private const string Delay = "delay ";
    private const string Between = "; ";
    private const string Every = "every ";

    public static string Of(ScheduleTimes times) => string.Join(Between, (string[])
    [
        .. times.Cron,
        .. times.Every.Select(static span => $"{Every}{span}"),
        .. times.EveryDays is { } days ? [Of(days)] : (string[])[],
        .. times.RRule,
        .. times.At,
        .. times.FixedDelay is { } delay ? [$"{Delay}{delay}"] : (string[])[],
        .. times.Manual ? [Manual] : (string[])[],
    ]);

    /// <summary>
    /// Replaces the recurrence rules. Invalid strings are treated as cron patterns, which the cluster rejects.
    /// </summary>
    public static ScheduleTimes Change(ScheduleTimes times, string text)
    {
        var changed = times with
        {
            Cron = [],
            Every = [],
            EveryDays = null,
            RRule = [],
            At = [],
            FixedDelay = null,
            Manual = false,
        };
        const StringSplitOptions Options = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;
        return text.Split(Between, Options).Aggregate(changed, Add);
    }

    private static ScheduleTimes Add(ScheduleTimes times, string rule) =>
        DaysForm().Match(rule) is { Success: true } days ? times with { EveryDays = Read(days) }
        : rule.StartsWith(Every, StringComparison.Ordinal) && InputParser.Span(rule[Every.Length..]) is not null
            ? times with { Every = [.. times.Every, rule[Every.Length..]] }
        : rule.StartsWith(Delay, StringComparison.Ordinal) && times is { FixedDelay: null, Manual: false }
            ? times with { FixedDelay = rule[Delay.Length..] }
        : rule == Manual && times.FixedDelay is null ? times with { Manual = true }
        : rule.Contains("FREQ=", StringComparison.OrdinalIgnoreCase) ? times with { RRule = [.. times.RRule, rule] }
        : PointForm().IsMatch(rule) ? times with { At = [.. times.At, rule] }
        : times with { Cron = [.. times.Cron, rule] };

    private static string Of(DayInterval days) =>
        $"{Every}{days.Days} days at {string.Join(", ", days.At)}"
        + (days.Anchor.Length == 0 ? "" : $" from {days.Anchor}");

    private static DayInterval Read(Match days) => new(
        int.Parse(days.Groups["count"].Value, CultureInfo.InvariantCulture),
        days.Groups["times"].Value.Split(", "),
        days.Groups["from"].Value);

    [GeneratedRegex(@"^every (?<count>\d{1,5}) days at (?<times>[\d:]+(?:, [\d:]+)*)(?: from (?<from>[\d-]+))?\z")]
    private static partial Regex DaysForm();

    [GeneratedRegex(@"^\d{4}-\d\d-\d\d[Tt ]")]
    private static partial Regex PointForm();
}
