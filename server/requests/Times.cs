using Google.Protobuf.WellKnownTypes;

namespace Sched.Server.Requests;

/// <summary>
/// Converts between API times and the engine's milliseconds since the cluster's epoch. Requested times are rounded up,
/// so that a job never starts early.
/// </summary>
internal static class Times
{
    private const int NanosecondsPerMs = 1_000_000;

    // The first millisecond of the year 1 and the last of the year 9999. Times outside this range cannot be formatted.
    private const long MinUnixMs = -62_135_596_800_000;
    private const long MaxUnixMs = 253_402_300_799_999;

    /// <summary>Converts a time to Unix milliseconds, rounding up, but never into the year 10000.</summary>
    public static long ToMsRoundedUp(Timestamp time) =>
        Math.Min(MaxUnixMs, (time.Seconds * 1_000) + ((time.Nanos + NanosecondsPerMs - 1) / NanosecondsPerMs));

    public static long ToMsRoundedUp(Duration duration) =>
        (duration.Seconds * 1_000) + ((duration.Nanos + NanosecondsPerMs - 1) / NanosecondsPerMs);

    public static Timestamp ToTimestamp(long epochUnixMs, long ms) => FromUnixMs(epochUnixMs + ms);

    /// <summary>Returns a valid timestamp, clamped to the years 1 to 9999.</summary>
    public static Timestamp FromUnixMs(long unixMs) => new()
    {
        // Divide a non-negative number, because the nanoseconds of a time before 1970 must not be negative.
        Seconds = Math.DivRem(Math.Clamp(unixMs, MinUnixMs, MaxUnixMs) - MinUnixMs, 1_000, out var rest)
            + (MinUnixMs / 1_000),
        Nanos = (int)rest * NanosecondsPerMs,
    };

    public static Duration ToDuration(long ms) => new()
    {
        Seconds = ms / 1_000,
        Nanos = (int)(ms % 1_000) * NanosecondsPerMs,
    };

    /// <summary>True when a duration can be expressed in milliseconds.</summary>
    public static bool IsValid(Duration duration) =>
        duration.Seconds is >= -315_576_000_000 and <= 315_576_000_000
        && duration.Nanos is > -1_000_000_000 and < 1_000_000_000;

    /// <summary>True for times in the years 1 to 9999.</summary>
    public static bool IsValid(Timestamp time) =>
        time.Seconds is >= -62_135_596_800 and <= 253_402_300_799 && time.Nanos is >= 0 and < 1_000_000_000;

    /// <summary>Converts a duration to milliseconds, rounding up; -1 if it is out of range.</summary>
    public static long ToMsOrMinusOne(Duration duration) => DurationRange.ToMs(duration);
}
