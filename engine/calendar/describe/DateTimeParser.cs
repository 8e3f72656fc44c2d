using System.Globalization;
using System.Text.RegularExpressions;

namespace Sched.Calendar;

/// <summary>Parses dates, times of day, and timestamps with or without an offset.</summary>
public static class DateTimeParser
{
    private static readonly string[] LocalFormats =
        ["yyyy-MM-dd", "yyyy-MM-ddTHH:mm", "yyyy-MM-ddTHH:mm:ss", "yyyy-MM-ddTHH:mm:ss.FFF"];

    private static readonly string[] InstantFormats =
        ["yyyy-MM-ddTHH:mmzzz", "yyyy-MM-ddTHH:mm:sszzz", "yyyy-MM-ddTHH:mm:ss.FFFzzz"];

    private static readonly string[] TimeOfDayFormats = ["HH:mm", "HH:mm:ss"];

    /// <summary>Rounds a timestamp with over three decimals up to milliseconds. Other text is unchanged.</summary>
    public static string RoundUpToMs(string text)
    {
        const string Format = "yyyy-MM-ddTHH:mm:ss.fff";
        var parts = Regex.Match(text, @"^([^.]{19}\.[0-9]{3})([0-9]+)([^0-9].*)?\z").Groups;
        if (!DateTime.TryParseExact(
            parts[1].Value, Format, CultureInfo.InvariantCulture, DateTimeStyles.None, out var time)
            || time.Year > Limits.MaxYear)
        {
            return text;
        }

        var rounded = time.AddMilliseconds(parts[2].ValueSpan.ContainsAnyExcept('0') ? 1 : 0);
        return rounded.ToString(Format, CultureInfo.InvariantCulture) + parts[3].Value;
    }

    /// <summary>Reads a point in time with an offset (<c>2026-03-08T02:30Z</c>), as Unix milliseconds.</summary>
    public static bool TryParseInstantMs(string text, out long instantMs)
    {
        ArgumentNullException.ThrowIfNull(text);
        instantMs = 0;
        var normalized = RoundUpToMs(text.EndsWith('Z') ? text[..^1] + "+00:00" : text);
        if (!DateTimeOffset.TryParseExact(
            normalized, InstantFormats, CultureInfo.InvariantCulture, DateTimeStyles.None, out var instant))
        {
            return false;
        }

        instantMs = instant.ToUnixTimeMilliseconds();
        return true;
    }

    /// <summary>Reads a local time (<c>2026-03-08T02:30</c>), in milliseconds as if it were UTC.</summary>
    public static bool TryParseLocalMs(string text, out long localMs)
    {
        ArgumentNullException.ThrowIfNull(text);
        localMs = 0;
        if (!DateTime.TryParseExact(
            RoundUpToMs(text), LocalFormats, CultureInfo.InvariantCulture, DateTimeStyles.None, out var local))
        {
            return false;
        }

        localMs = (local.Ticks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerMillisecond;
        return true;
    }

    /// <summary>Reads a date as days since 1970-01-01.</summary>
    internal static bool TryParseDay(string text, out int day)
    {
        day = 0;
        if (!DateOnly.TryParseExact(text, "yyyy-MM-dd", out var date))
        {
            return false;
        }

        day = date.DayNumber - DateOnly.FromDateTime(DateTime.UnixEpoch).DayNumber;
        return true;
    }

    internal static int ParseSecondOfDay(string text) =>
        TimeOnly.TryParseExact(text, TimeOfDayFormats, CultureInfo.InvariantCulture, DateTimeStyles.None, out var time)
            ? (int)(time.Ticks / TimeSpan.TicksPerSecond)
            : throw new CalendarException(
                CalendarError.Invalid, "at", 0, $"'{text}' is not a valid time of day. Use HH:MM or HH:MM:SS.");
}
