namespace Sched.Server.Storage;

/// <summary>
/// Decides when compaction takes a checkpoint. Compacted data is deleted only after two more checkpoints, because the
/// two retained ones still refer to it. But each checkpoint also truncates the Raft log up to the one before it, so
/// they keep their distance unless the disk is low.
/// </summary>
internal sealed class CompactionCheckpoints
{
    private const int RetainedCheckpointCount = 2;
    private const long LowDiskIntervalMs = 30_000;

    // Enough log for a node that restarts, which would otherwise have to download the whole store.
    private const long IntervalMs = 120_000;

    private volatile int _pendingCount;
    private long _countedIndex;
    private long _nextAllowedMs;
    private long _nextAllowedOnLowDiskMs;

    public bool IsPending => _pendingCount > 0;

    /// <summary>Asks for the checkpoints that free everything that has been compacted so far.</summary>
    public void Request(long latestIndex, long nowMs)
    {
        Count(latestIndex, nowMs);
        _pendingCount = RetainedCheckpointCount;
    }

    /// <summary>Counts the node's latest checkpoint if it is new, and says whether to take another one now.</summary>
    public bool IsDue(long latestIndex, bool isDiskLow, long nowMs)
    {
        // A checkpoint that was taken for another reason may have begun too early to free the space. On a low disk,
        // no later one would make up for that.
        if (!isDiskLow)
        {
            Count(latestIndex, nowMs);
        }

        return IsPending && nowMs >= (isDiskLow ? _nextAllowedOnLowDiskMs : _nextAllowedMs);
    }

    /// <summary>Records the end of a checkpoint that was due.</summary>
    /// <param name="latestIndex">The node's latest checkpoint; null if the attempt has failed.</param>
    /// <param name="startedMs">When the attempt began.</param>
    public void RecordAttempt(long? latestIndex, long startedMs)
    {
        // If the log had too few new entries, retry soon: the leader appends entries when a node needs a checkpoint.
        if (latestIndex is not { } index || Count(index, startedMs))
        {
            (_nextAllowedMs, _nextAllowedOnLowDiskMs) = (startedMs + IntervalMs, startedMs + LowDiskIntervalMs);
        }
    }

    private bool Count(long latestIndex, long nowMs)
    {
        if (latestIndex <= _countedIndex)
        {
            return false;
        }

        (_countedIndex, _pendingCount, _nextAllowedMs) =
            (latestIndex, Math.Max(0, _pendingCount - 1), nowMs + IntervalMs);
        return true;
    }
}
