namespace Sched.Server.Platform;

/// <summary>How close a node is to its memory limit.</summary>
internal enum MemoryLevel
{
    Normal,
    Low,
    Full,
}

/// <summary>
/// Derives the memory level from the usage. The level changes only on a measurement that directly follows a garbage
/// collection, because garbage can take a fifth of a small limit. Not thread-safe.
/// </summary>
/// <param name="measure">Returns the current usage.</param>
/// <param name="collect">Collects garbage and returns the freed memory to the OS.</param>
internal sealed class MemoryPressure(Func<MemoryUsage> measure, Action collect, TimeProvider time)
{
    public const int LowMemoryThresholdPercent = 80;

    // The rest is for garbage, running jobs, the pages that a checkpoint copies, and the program's code.
    public const int FullMemoryThresholdPercent = 85;

    // From this usage on, any growth causes an immediate collection, because a slow node is better than a killed node.
    private const int UrgentGcThresholdPercent = 90;
    private const int UrgentGcGrowthPercent = 2;

    // A level ends this far below its threshold, so that it does not flap.
    private const int HysteresisPercent = 3;

    // Other collections are this multiple of their duration apart, which bounds their share of the CPU.
    private const int MinGcIntervalToDurationRatio = 10;

    // How often a raised level is checked again. An idle node would not collect its garbage otherwise.
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromSeconds(10);

    private long _lastGcTimestamp = time.GetTimestamp();
    private TimeSpan _lastGcDuration;
    private long _usedPercentAfterLastGc;

    public MemoryLevel Level { get; private set; }

    /// <summary>Measures the usage, updates <see cref="Level"/>, and returns the usage.</summary>
    public MemoryUsage MeasureAndUpdateLevel()
    {
        var usage = measure();
        if (!IsCollectionDue(usage.UsedPercent))
        {
            return usage;
        }

        var start = time.GetTimestamp();
        collect();
        (_lastGcTimestamp, _lastGcDuration) = (time.GetTimestamp(), time.GetElapsedTime(start));
        usage = measure();
        _usedPercentAfterLastGc = usage.UsedPercent;
        Level = usage.UsedPercent >= FullMemoryThresholdPercent - (Level == MemoryLevel.Full ? HysteresisPercent : 0)
                ? MemoryLevel.Full
            : usage.UsedPercent >= LowMemoryThresholdPercent - (Level == MemoryLevel.Normal ? 0 : HysteresisPercent)
                ? MemoryLevel.Low
            : MemoryLevel.Normal;
        return usage;
    }

    private bool IsCollectionDue(long percent)
    {
        var elapsed = time.GetElapsedTime(_lastGcTimestamp);
        var mayChange = Level switch
        {
            MemoryLevel.Normal => percent >= LowMemoryThresholdPercent,
            MemoryLevel.Low => percent >= FullMemoryThresholdPercent || elapsed >= RecheckInterval,
            _ => elapsed >= RecheckInterval,
        };
        return percent >= Math.Max(UrgentGcThresholdPercent, _usedPercentAfterLastGc + UrgentGcGrowthPercent)
            || (mayChange && elapsed >= _lastGcDuration * MinGcIntervalToDurationRatio);
    }
}
