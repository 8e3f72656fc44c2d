using Google.Protobuf.WellKnownTypes;

namespace Sched;

/// <summary>The inclusive range of a duration. <see cref="FieldRanges"/> has one for each field.</summary>
public readonly record struct DurationRange(long MinMs, long MaxMs)
{
    public TimeSpan Min => TimeSpan.FromMilliseconds(MinMs);

    public TimeSpan Max => TimeSpan.FromMilliseconds(MaxMs);

    /// <summary>Converts a duration to milliseconds, rounding up; -1 if it is not a valid protobuf duration.</summary>
    public static long ToMs(Duration duration) =>
        duration is { Seconds: >= -315_576_000_000 and <= 315_576_000_000, Nanos: > -1_000_000_000 and < 1_000_000_000 }
            ? (duration.Seconds * 1_000) + ((duration.Nanos + 999_999) / 1_000_000)
            : -1;

    public bool Contains(TimeSpan span) => span >= Min && span <= Max;

    public bool ContainsMs(long ms) => ms >= MinMs && ms <= MaxMs;

    /// <summary>Returns what is wrong with a field's value; null if it is in range or absent.</summary>
    public string? Check(Duration? duration) =>
        duration is null || ContainsMs(ToMs(duration)) ? null : $"it must be from {this}.";

    public override string ToString() => $"{DurationFormat.Of(Min)} to {DurationFormat.Of(Max)}";
}
