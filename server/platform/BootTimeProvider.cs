using System.Runtime.InteropServices;

namespace Sched.Server.Platform;

/// <summary>
/// A monotonic clock that keeps running while the machine is suspended, used for leases and due times. The wall clock
/// and timers are the system's.
/// </summary>
internal sealed partial class BootTimeProvider : TimeProvider
{
    private const int BootTime = 7;
    private const long NanosecondsPerSecond = 1_000_000_000;

    /// <summary>An offset added to the wall clock. Only tests/hooks sets it.</summary>
    public static Func<TimeSpan>? WallError { get; set; }

    /// <summary>An offset added to the monotonic clock, in nanoseconds. Only tests/hooks sets it.</summary>
    public static long UptimeOffsetNs { get; set; }

    public override DateTimeOffset GetUtcNow() =>
        WallError is { } error ? base.GetUtcNow() + error() : base.GetUtcNow();

    public override long TimestampFrequency => NanosecondsPerSecond;

    public override long GetTimestamp()
    {
        var result = ClockGetTime(BootTime, out var time);
        return result == 0
            ? (time.Seconds * NanosecondsPerSecond) + time.Nanoseconds + UptimeOffsetNs
            : throw new InvalidOperationException("This system has no CLOCK_BOOTTIME.");
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int ClockGetTime(int clock, out TimeSpec time);

    [StructLayout(LayoutKind.Sequential)]
    private struct TimeSpec
    {
        public long Seconds;
        public long Nanoseconds;
    }
}
