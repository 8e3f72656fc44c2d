using Sched.Store;

namespace Sched.Server.Storage;

/// <summary>
/// Decides when compaction takes a checkpoint. Compacted data is deleted only after two more checkpoints, because the
/// two retained ones still refer to it. But each checkpoint also truncates the Raft log up to the one before it, so
/// they keep their distance unless the space is needed soon.
/// </summary>
internal sealed class CompactionCheckpoints
{
    private const int RetainedCheckpointCount = 2;
    private const long CompactedBytesPerRequest = 256L << 20;
    private const long MinIntervalMs = 30_000;

    // Enough log for a node that restarts, which would otherwise have to download the whole store.
    private const long PreferredIntervalMs = 120_000;

    // Copies occupy the disk beside their originals, so this many end the wait for the preferred interval.
    private const long UrgentCopiedBytes = 256L << 20;

    private volatile int _pendingCount;
    private bool _isUrgent;
    private long _compactedBytesSinceRequest;
    private long _copiedBytesSinceLatest;
    private long _latestIndex;
    private long _allowedAtMs;
    private long _preferredAtMs;

    public bool IsPending => _pendingCount > 0;

    /// <summary>Asks for the checkpoints that free everything that has been compacted so far.</summary>
    /// <param name="isUrgent">Whether they keep only the minimum distance.</param>
    public void Request(bool isUrgent = false)
    {
        _isUrgent = isUrgent || (_isUrgent && IsPending);
        (_pendingCount, _compactedBytesSinceRequest) = (RetainedCheckpointCount, 0);
    }

    public void RecordCompaction(in CompactedRange range, bool isDiskLow)
    {
        _compactedBytesSinceRequest += range.TotalBytes;
        _copiedBytesSinceLatest += range.LiveBytes;
        if (isDiskLow || _compactedBytesSinceRequest >= CompactedBytesPerRequest)
        {
            Request();
        }
    }

    /// <summary>Whether to take a checkpoint now.</summary>
    /// <param name="latestIndex">
    /// The node's latest checkpoint. If it was taken for another reason, it only delays the pending ones, because it
    /// may have begun too early to free the space.
    /// </param>
    /// <param name="isDiskLow">True when the disk is almost full.</param>
    /// <param name="nowMs">A monotonic time.</param>
    public bool IsDue(long latestIndex, bool isDiskLow, long nowMs)
    {
        TryAdvance(latestIndex, nowMs);
        return IsPending && nowMs >= _allowedAtMs
            && (isDiskLow || _isUrgent || _copiedBytesSinceLatest >= UrgentCopiedBytes || nowMs >= _preferredAtMs);
    }

    /// <summary>Records the end of a checkpoint that was due.</summary>
    /// <param name="latestIndex">The node's latest checkpoint; null if the attempt has failed.</param>
    /// <param name="startedMs">When the attempt began.</param>
    public void RecordAttempt(long? latestIndex, long startedMs)
    {
        // If the log had too few new entries, retry soon: the leader appends entries when a node needs a checkpoint.
        var isTaken = latestIndex is { } index && TryAdvance(index, startedMs);
        _pendingCount -= isTaken ? 1 : 0;
        _allowedAtMs = isTaken || latestIndex is null ? startedMs + MinIntervalMs : 0;
    }

    private bool TryAdvance(long latestIndex, long nowMs)
    {
        if (latestIndex <= _latestIndex)
        {
            return false;
        }

        (_latestIndex, _copiedBytesSinceLatest, _preferredAtMs) = (latestIndex, 0, nowMs + PreferredIntervalMs);
        return true;
    }
}
