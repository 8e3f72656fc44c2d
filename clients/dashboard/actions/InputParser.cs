using System.Globalization;
using System.Text.RegularExpressions;
using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>
/// Parses durations and rates from form input: <c>90s</c>, <c>1h30m</c>, <c>2 hours</c>, <c>50/s</c>.
/// </summary>
public static partial class InputParser
{
    /// <summary>Parses a duration; null if invalid.</summary>
    public static TimeSpan? Span(string text) => DurationFormat.TryParse(text, out var span) ? span : null;

    /// <summary>Parses a timeout: a duration, or <c>none</c> for no limit.</summary>
    public static TimeSpan? Limit(string text) => DurationFormat.TryParseLimit(text, out var limit) ? limit : null;

    /// <summary>Parses a rate such as <c>50/s</c> or <c>5/10m</c>; null if invalid.</summary>
    public static RateLimit? Rate(string text) =>
        text.Split('/') is [var count, var period] && Number(count) is { } jobs
        && Span(period.Any(char.IsDigit) ? period : $"1{period}") is { } span
            ? new RateLimit { Count = jobs, Period = span }
            : null;

    /// <summary>Parses an integer; null if invalid. A comma can only separate thousands, so 0,5 is not 5.</summary>
    public static int? Number(string text) =>
        WholeNumber().IsMatch(text.Trim())
        && int.TryParse(text.Trim(), NumberStyles.AllowThousands, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    public static string Of(RateLimit? rate)
    {
        var period = DurationFormat.Of(rate?.Period);
        return rate is null ? "" : $"{rate.Count}/{(period is "1s" or "1m" or "1h" or "1d" ? period[1..] : period)}";
    }

    [GeneratedRegex(@"^(\d+|[1-9]\d{0,2}(,\d{3})+)\z")]
    private static partial Regex WholeNumber();
}
