using DotNext.Net.Cluster.Consensus.Raft;

namespace Sched.Raft;

/// <summary>Handling of entries that this node cannot apply.</summary>
public sealed partial class RaftNode
{
    private static readonly TimeSpan SkipEntryTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The entry that this node could not apply; null if there is none or it has since been applied or skipped.
    /// </summary>
    public FailedEntry? FailedEntry => _failedEntryFile.Entry;

    /// <summary>True when this node has applied all entries before the failed entry and is blocked on it.</summary>
    public bool IsBlockedOnFailedEntry => _log is not null && _failedEntryFile.BlockedEntryIndex == AppliedIndex + 1;

    /// <summary>
    /// The <see cref="Engine.Applier.RequestFingerprint"/> hashes of the requests whose log entries were skipped.
    /// </summary>
    public IReadOnlyCollection<ulong> SkippedRequestFingerprints =>
        _stateMachine is { SkippedEntries: { Count: > 0 } skipped }
            ? [.. skipped.Select(static record => record.RequestFingerprint)]
            : [];

    /// <summary>
    /// Collects the input for <see cref="FailedEntryPolicy"/>. Call this only while this node is blocked on an entry
    /// that it failed to apply.
    /// </summary>
    public FailedEntryInfo GetFailedEntryInfo(MemberStatus ownStatus, IReadOnlyList<MemberStatus> others)
    {
        var last = _stateMachine!.SkippedEntries.Concat(Log.SkipRecords)
            .Where(static record => !record.IsForcedByOperator)
            .MaxBy(static record => record.OwnLogIndex);
        return new FailedEntryInfo
        {
            OwnStatus = ownStatus,
            OtherMembers = others,
            MemberCount = Members.Count,
            HasLaterCommand = Log.HasLaterCommand(ownStatus.FailedEntry!.Index, ownStatus.FailedEntry.Term),
            LastAutoSkippedEntry = last is null
                ? null
                : new SkippedEntry(last.SkippedIndex, last.SkippedTerm, last.OwnLogIndex, last.SkippedAtMs),
        };
    }

    /// <summary>Retries the failed entry.</summary>
    public void RetryFailedEntry()
    {
        _failedEntryFile.AllowRetry();
        Log.ResumeApplying();
    }

    /// <summary>
    /// Appends the record that makes every node skip the failed entry. Only a leader that is blocked on that entry can
    /// do so. Returns false if the record was not appended, or not committed in time.
    /// </summary>
    /// <param name="nowMs">The cluster's time, in Unix milliseconds.</param>
    /// <param name="isForced">True if an operator requested the skip, false if the policy decided.</param>
    /// <param name="token">Cancels the wait.</param>
    public async Task<bool> SkipEntryAsync(long nowMs, bool isForced, CancellationToken token)
    {
        var term = LeaderTerm;
        if (term < 0 || !IsBlockedOnFailedEntry || FailedEntry is not { } entry
            || Log.SkipRecords.Any(record => record.SkippedIndex == entry.Index))
        {
            return false;
        }

        var record = new SkipEntryRecord(entry.Index, entry.Term, nowMs, entry.RequestFingerprint, isForced);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(token, _stopCancellation.Token);
        deadline.CancelAfter(SkipEntryTimeout);
        try
        {
            var logEntry = new BinaryLogEntry { Content = record.Encode(), Term = term };
            await Cluster.ReplicateAsync(logEntry, deadline.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception) when (!token.IsCancellationRequested)
        {
            // This node lost leadership, or no quorum responded in time. The record may still be committed later.
            return false;
        }
    }

    /// <summary>
    /// Leader only: returns an offer for a checkpoint that covers the given entry, for a node that cannot apply that
    /// entry.
    /// </summary>
    public async Task<byte[]?> OfferCheckpointAsync(long index, CancellationToken token)
    {
        if (LatestCheckpointIndex < index)
        {
            await TakeCheckpointAsync(token).ConfigureAwait(false);
        }

        // Prefer the previous checkpoint to the latest, because only the previous one is protected from deletion during
        // a download.
        var (latest, previous) = _checkpoints.Current;
        var checkpoint = previous.Index >= index ? previous : latest;
        if (checkpoint.Index < index)
        {
            return null;
        }

        var manifest = Path.Combine(_checkpoints.GetDirectory(checkpoint), CheckpointManifest.FileName);
        return CheckpointOffer.Encode(
            _options.FileDownloadAddress, await File.ReadAllBytesAsync(manifest, token).ConfigureAwait(false));
    }

    /// <summary>
    /// Replaces this node's state with an offered checkpoint. False while its files are still being downloaded.
    /// </summary>
    public async Task<bool> InstallCheckpointAsync(byte[] offer, CancellationToken token)
    {
        var checkpoint = CheckpointOffer.Decode(offer).Manifest.Id;
        if (!IsBlockedOnFailedEntry || CommitIndex < checkpoint.Index)
        {
            return false;
        }

        try
        {
            await Log.InstallCheckpointAsync(offer, checkpoint, token).ConfigureAwait(false);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
