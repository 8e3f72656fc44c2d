using System.Globalization;

namespace Sched;

/// <summary>
/// Human-readable durations: <c>500ms</c>, <c>1h30m</c>, <c>2 days</c>. All duration parsing and formatting goes
/// through this class. The source generator compiles this file too, so it may use only .NET Standard 2.0.
/// </summary>
public static class DurationFormat
{
    /// <summary>Describes the accepted formats, for use in error messages.</summary>
    public const string Forms = "a duration such as 500ms, 30s, 5m, 1h30m or 2d";

    /// <summary>Stands for "no limit".</summary>
    public const string None = "none";

    // Ten thousand years, the maximum protobuf duration.
    private const double MaxDays = 3_650_000;

    /// <summary>Parses a duration, including the form <c>PT1H30M</c>.</summary>
    /// <param name="text">The string to parse.</param>
    /// <param name="span">The parsed duration.</param>
    /// <param name="hasDays">
    /// False to disallow days as a unit, because a calendar day is not always 24 hours long.
    /// </param>
    public static bool TryParse(string text, out TimeSpan span, bool hasDays = true)
    {
        span = TimeSpan.Zero;
        text = text.StartsWith("PT", StringComparison.Ordinal) ? text.Substring(2).ToLowerInvariant() : text.Trim();
        var days = 0.0;
        for (var at = 0; at < text.Length;)
        {
            var digits = Take(text, ref at, static c => c is (>= '0' and <= '9') or '.');
            var unit = UnitOf(Take(text, ref at, static c => c is >= 'a' and <= 'z'));
            const NumberStyles Style = NumberStyles.AllowDecimalPoint;
            if (unit == default || (unit.Days > 0 && !hasDays)
                || !decimal.TryParse(digits, Style, CultureInfo.InvariantCulture, out var count)
                || (days += (double)count * unit.TotalDays) > MaxDays)
            {
                return false;
            }

            span += TimeSpan.FromTicks((long)(count * unit.Ticks));
        }

        return text.Length > 0;
    }

    /// <summary>Parses a timeout: a duration, or <see cref="None"/>.</summary>
    public static bool TryParseLimit(string text, out TimeSpan limit)
    {
        limit = Timeout.InfiniteTimeSpan;
        return text == None || TryParse(text, out limit);
    }

    /// <summary>Formats a duration so that it round-trips. Null gives an empty string.</summary>
    public static string Of(TimeSpan? span) => span is { } known ? Write(known, int.MaxValue) : "";

    /// <summary>Formats a duration for display: rounded, with at most two units.</summary>
    public static string Short(TimeSpan span)
    {
        var stepMs = span.TotalSeconds switch { < 1 => 1, < 10 => 100, _ => 1_000 };
        return Write(TimeSpan.FromMilliseconds((long)span.TotalMilliseconds / stepMs * stepMs), units: 2);
    }

    private static string Write(TimeSpan span, int units)
    {
        if (span < TimeSpan.Zero)
        {
            return None;
        }

        // Seconds include their fraction (2.3s). Durations under a second use milliseconds.
        var isShort = span < TimeSpan.FromSeconds(1);
        var seconds = isShort || span.Seconds + span.Milliseconds == 0 ? ""
            : span.Milliseconds == 0 ? Part(span.Seconds, "s")
            : $"{(span.Seconds + (span.Milliseconds / 1_000m)).ToString("0.###", CultureInfo.InvariantCulture)}s";
        string[] parts =
        [
            Part(span.Days, "d"), Part(span.Hours, "h"), Part(span.Minutes, "m"), seconds,
            Part(isShort ? span.Milliseconds : 0, "ms"),
        ];
        var first = Array.FindIndex(parts, static part => part.Length > 0);
        return first < 0 ? "0s" : string.Join("", parts, first, Math.Min(units, parts.Length - first));

        static string Part(int count, string unit) =>
            count == 0 ? "" : count.ToString(CultureInfo.InvariantCulture) + unit;
    }

    private static string Take(string text, ref int at, Func<char, bool> isPart)
    {
        var end = at;
        while (end < text.Length && isPart(text[end]))
        {
            end++;
        }

        var part = text.Substring(at, end - at);
        at = end;
        while (at < text.Length && text[at] == ' ')
        {
            at++;
        }

        return part;
    }

    private static TimeSpan UnitOf(string unit) => unit switch
    {
        "ms" => TimeSpan.FromMilliseconds(1),
        "s" or "sec" or "second" or "seconds" => TimeSpan.FromSeconds(1),
        "m" or "min" or "minute" or "minutes" => TimeSpan.FromMinutes(1),
        "h" or "hour" or "hours" => TimeSpan.FromHours(1),
        "d" or "day" or "days" => TimeSpan.FromDays(1),
        _ => default,
    };
}
