namespace Sched.Raft;

/// <summary>
/// Decides when the next checkpoint is due, based on the bytes and entries applied since the last one, which a restart
/// would have to replay. Each node raises its thresholds by a random amount of up to 50%, because all nodes apply the
/// same entries and would otherwise checkpoint at the same time.
/// </summary>
internal sealed class CheckpointTrigger(CheckpointPolicy policy, TimeProvider time)
{
    private const double IdleThreshold = 0.5;
    private const double IdleGrowthMax = 0.01;

    private static readonly TimeSpan IdleInterval = TimeSpan.FromDays(1);

    private long _bytes;
    private long _entries;
    private long? _startedAt;
    private double _threshold = NextThreshold();
    private double _checkedGrowth;

    // The log growth since the last checkpoint, as a fraction of the policy's threshold.
    private double Growth => Math.Max((double)_bytes / policy.LogBytes, (double)_entries / policy.LogEntries);

    // True if the minimum interval has passed. Always true for the first checkpoint after startup; otherwise a
    // crash-looping node's log would grow without bound.
    private bool HasIntervalElapsed => IsOlderThan(policy.IntervalMin);

    private bool IsIdleIntervalDue => _entries >= policy.IdleEntries && IsOlderThan(IdleInterval);

    /// <summary>Call this for each applied entry, under the apply lock. True when a checkpoint is due.</summary>
    public bool RecordEntry(long bytes)
    {
        _bytes += bytes;
        _entries++;
        return Growth >= _threshold && HasIntervalElapsed;
    }

    /// <summary>
    /// Call this every few seconds, under the apply lock. Returns true if a checkpoint is worthwhile and almost no
    /// entries were applied since the last call. Checkpointing while idle avoids doing so during the next burst.
    /// </summary>
    public bool IsDueWhileIdle()
    {
        var isIdle = Growth - _checkedGrowth < IdleGrowthMax;
        _checkedGrowth = Growth;
        return isIdle && HasIntervalElapsed && (Growth >= IdleThreshold || IsIdleIntervalDue);
    }

    /// <summary>Call this when a checkpoint has begun.</summary>
    public void RecordStart()
    {
        _bytes = 0;
        _entries = 0;
        _checkedGrowth = 0;
        _startedAt = time.GetTimestamp();
        _threshold = NextThreshold();
    }

    private bool IsOlderThan(TimeSpan age) => _startedAt is not { } at || time.GetElapsedTime(at) >= age;

    private static double NextThreshold() => 1 + (Random.Shared.NextDouble() / 2);
}
