namespace Sched.Calendar;

/// <summary>Parses the interval between runs: <c>500ms</c>, <c>90s</c>, <c>1h30m</c>.</summary>
internal static class DurationText
{
    /// <summary>Reads a duration of 1 ms to 100 years, in milliseconds.</summary>
    /// <exception cref="CalendarException">The text is not a valid duration.</exception>
    public static long ParseMs(string text)
    {
        if (!DurationFormat.TryParse(text, out var span, hasDays: false))
        {
            throw CreateError(text, DurationFormat.TryParse(text, out _)
                ? "has days, which do not always have 24 hours. For 24 hours use 24h; for a time of day use a pattern "
                    + "such as '0 3 * * *'."
                : "is not a valid duration. Use a value such as 30s, 15m or 1h30m.");
        }

        return span.TotalMilliseconds is >= 1 and <= Limits.MaxDurationMs and var ms
            ? (long)ms
            : throw CreateError(text, "must be 1ms to 100 years.");
    }

    private static CalendarException CreateError(string text, string problem) =>
        new(CalendarError.Invalid, "duration", 0, $"'{text}' {problem}");
}
