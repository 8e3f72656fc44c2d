using System.Globalization;

namespace Sched.Server.Requests;

/// <summary>Formats times for user-facing messages: <c>in 4m10s, at 2031-07-01T06:00:00Z</c>.</summary>
internal readonly record struct RelativeTimes(long EpochUnixMs, long NowMs)
{
    public string FormatTimeUntil(long ms) =>
        ms - NowMs < 1_000 ? "now" : $"in {FormatDuration(ms - NowMs)}, at {FormatTimestamp(ms)}";

    public string FormatTimestamp(long ms) =>
        DateTimeOffset.FromUnixTimeMilliseconds(EpochUnixMs + ms).ToString("s", CultureInfo.InvariantCulture) + "Z";

    public string FormatElapsed(long ms) => FormatDuration(NowMs - ms);

    private static string FormatDuration(long ms) =>
        DurationFormat.Short(TimeSpan.FromSeconds(Math.Max(0, ms) / 1_000));
}
