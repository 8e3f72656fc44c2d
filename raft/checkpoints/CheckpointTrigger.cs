namespace Sched.Raft;

/// <summary>
/// Decides when the next checkpoint is due, based on the bytes and entries applied since the last one, which a restart
/// would have to replay. Each node raises its thresholds by a random amount of up to 50%, because all nodes apply the
/// same entries and would otherwise checkpoint at the same time.
/// </summary>
internal sealed class CheckpointTrigger(CheckpointPolicy policy, TimeProvider time)
{
    private const double MinGrowthForIdleCheckpoint = 0.5;
    private const double MaxGrowthConsideredIdle = 0.01;

    private static readonly TimeSpan IdleCheckpointInterval = TimeSpan.FromDays(1);

    private long _bytesSinceCheckpoint;
    private long _entriesSinceCheckpoint;
    private long? _lastCheckpointAt;
    private double _jitteredGrowthThreshold = PickJitteredThreshold();
    private double _growthAtLastIdleCheck;

    // The log growth since the last checkpoint, as a fraction of the policy's threshold.
    private double LogGrowthRatio => Math.Max(
        (double)_bytesSinceCheckpoint / policy.LogBytesThreshold,
        (double)_entriesSinceCheckpoint / policy.LogEntryThreshold);

    // True if the minimum interval has passed. Always true for the first checkpoint after startup; otherwise a
    // crash-looping node's log would grow without bound.
    private bool HasMinIntervalElapsed => IsCheckpointOlderThan(policy.MinInterval);

    private bool IsPeriodicIdleCheckpointDue =>
        _entriesSinceCheckpoint >= policy.IdleEntryThreshold && IsCheckpointOlderThan(IdleCheckpointInterval);

    /// <summary>Call this for each applied entry, under the apply lock. True when a checkpoint is due.</summary>
    public bool RecordEntry(long bytes)
    {
        _bytesSinceCheckpoint += bytes;
        _entriesSinceCheckpoint++;
        return LogGrowthRatio >= _jitteredGrowthThreshold && HasMinIntervalElapsed;
    }

    /// <summary>
    /// Call this every few seconds, under the apply lock. Returns true if a checkpoint is worthwhile and almost no
    /// entries were applied since the last call. Checkpointing while idle avoids doing so during the next burst.
    /// </summary>
    public bool IsDueWhileIdle()
    {
        var isIdle = LogGrowthRatio - _growthAtLastIdleCheck < MaxGrowthConsideredIdle;
        _growthAtLastIdleCheck = LogGrowthRatio;
        return isIdle && HasMinIntervalElapsed
            && (LogGrowthRatio >= MinGrowthForIdleCheckpoint || IsPeriodicIdleCheckpointDue);
    }

    /// <summary>Call this when a checkpoint has begun.</summary>
    public void RecordCheckpointStart()
    {
        _bytesSinceCheckpoint = 0;
        _entriesSinceCheckpoint = 0;
        _growthAtLastIdleCheck = 0;
        _lastCheckpointAt = time.GetTimestamp();
        _jitteredGrowthThreshold = PickJitteredThreshold();
    }

    private bool IsCheckpointOlderThan(TimeSpan age) =>
        _lastCheckpointAt is not { } at || time.GetElapsedTime(at) >= age;

    private static double PickJitteredThreshold() => 1 + (Random.Shared.NextDouble() / 2);
}
