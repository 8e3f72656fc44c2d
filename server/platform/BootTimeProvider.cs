using Sched.Platform;

namespace Sched.Server.Platform;

/// <summary>
/// A monotonic clock that keeps running while the machine is suspended, used for leases and due times. The wall clock
/// and timers are the system's.
/// </summary>
internal sealed class BootTimeProvider : TimeProvider
{
    private const long NanosecondsPerSecond = 1_000_000_000;

    /// <summary>An offset added to the wall clock. Only tests/programs/hooks sets it.</summary>
    public static Func<TimeSpan>? TestWallClockOffset { get; set; }

    /// <summary>An offset added to the monotonic clock, in nanoseconds. Only tests/programs/hooks sets it.</summary>
    public static long UptimeOffsetNs { get; set; }

    public override DateTimeOffset GetUtcNow() =>
        TestWallClockOffset is { } error ? base.GetUtcNow() + error() : base.GetUtcNow();

    public override long TimestampFrequency => NanosecondsPerSecond;

    public override long GetTimestamp() => HostSystem.Current.ReadBootClockNs() + UptimeOffsetNs;
}
