using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Sched.Raft;

/// <summary>Follower side: receives entries, snapshots and the commit index from the leader.</summary>
internal abstract partial class DurableLog
{
    // An upper bound on the index of the last member list in the log.
    private long _lastMemberListIndex;

    // A received message that contains a member list, buffered until the message's commit index is known.
    private IReadOnlyList<LogEntry>? _pendingMemberListBlock;

    // True from the first message from a leader until this node becomes leader.
    private volatile bool _isFollowing;

    private int _areAcksSuspended;

    /// <summary>
    /// Stops acknowledging entries if the other nodes already have this node's log. Returns whether it stopped.
    /// </summary>
    public bool TrySuspendAcks(Func<long, bool> isSavedByOthers)
    {
        // Set the flag before the check. Otherwise more entries could be acknowledged in between.
        Interlocked.Exchange(ref _areAcksSuspended, 1);
        var isSuspended = isSavedByOthers(LastEntryIndex);
        Volatile.Write(ref _areAcksSuspended, isSuspended ? 1 : 0);
        return isSuspended;
    }

    /// <summary>Undoes TrySuspendAcks, so that this node acknowledges entries again.</summary>
    public void ResumeAcks() => Volatile.Write(ref _areAcksSuspended, 0);

    // The library streams entries as they arrive. Read and validate the whole message before changing the log, and
    // respond only once the entries are on disk.
    public virtual async ValueTask AppendAsync<TEntry>(
        ILogEntryProducer<TEntry> entries, long startIndex, bool skipCommitted = false,
        CancellationToken token = default)
        where TEntry : IRaftLogEntry
    {
        (_isFollowing, _pendingMemberListBlock) = (true, null);
        if (entries.RemainingCount > 0)
        {
            var block = await EntryBlockReader.ReadAsync(entries, startIndex, Term, _applier, token)
                .ConfigureAwait(false);
            if (block.Any(static entry => entry.Kind == RecordKind.MemberList))
            {
                // Hold the entries until CommitAsync, which the library calls next, because storing a member list
                // requires the leader's commit index.
                _pendingMemberListBlock = block;
                return;
            }

            StoreEntriesOrFail(block);
        }

        FlushBeforeAck();
    }

    private void FlushBeforeAck()
    {
        // Flush even without new entries. The response asserts that everything up to here is on disk, including entries
        // that this node appended as leader.
        Flush();

        if (Volatile.Read(ref _areAcksSuspended) != 0)
        {
            throw new IOException("This node is deleting its log to free space for a checkpoint.");
        }

        Invariant.Holds(LastCommittedEntryIndex <= LastEntryIndex);
        _hooks.BeforeFollowerAck?.Invoke(LastEntryIndex);
    }

    private void StoreEntriesOrFail(IReadOnlyList<LogEntry> block)
    {
        try
        {
            _entries.StoreReplicatedEntries(block);
        }
        catch (InvalidDataException e)
        {
            // The cluster has overwritten an entry that this node already committed, so this node must stop.
            Failed?.Invoke(e);
            throw;
        }
    }

    /// <summary>Installs a snapshot, replacing the log entries that it covers.</summary>
    public virtual async ValueTask AppendAsync<TEntry>(TEntry entry, long startIndex, CancellationToken token = default)
        where TEntry : IRaftLogEntry
    {
        if (!entry.IsSnapshot)
        {
            throw new NotSupportedException("Entries must be appended in blocks; only snapshots can arrive alone.");
        }

        var offer = await entry.ToByteArrayAsync(token: token).ConfigureAwait(false);
        await InstallCheckpointAsync(offer, new CheckpointId(startIndex, entry.Term), token).ConfigureAwait(false);
    }

    /// <summary>Replaces this node's state with another node's checkpoint.</summary>
    /// <exception cref="IOException">The checkpoint's files are still being downloaded. Try again.</exception>
    public async Task InstallCheckpointAsync(byte[] offer, CheckpointId checkpoint, CancellationToken token)
    {
        await _applyLock.WaitAsync(token).ConfigureAwait(false);
        try
        {
            await _stateMachine.InstallCheckpointAsync(offer, checkpoint.Index, token).ConfigureAwait(false);
            ResetToSnapshot(checkpoint.Index, checkpoint.Term);
        }
        finally
        {
            _applyLock.Release();
        }

        Flush();
        StartApplying(isQueued: true);
    }

    // Advances a follower's commit index. A leader ignores the call and computes its own commit index, because the
    // library may still pass in an index from the previous leader.
    public virtual async ValueTask<long> CommitAsync(long endIndex, CancellationToken token = default)
    {
        var before = LastCommittedEntryIndex;
        if (_isFollowing)
        {
            await StorePendingMemberListAsync(endIndex, token).ConfigureAwait(false);
            CommitAsFollower(endIndex);
        }

        return LastCommittedEntryIndex - before;
    }

    private void CommitAsFollower(long endIndex)
    {
        if (_entries.TryCommit(endIndex))
        {
            StartApplying(isQueued: true);
        }
    }

    // Applies the previous member list, then stores the buffered one. Elections use the applied list, so it must be at
    // most one version behind the log, or the quorums might not overlap. The previous list is always committed by now,
    // because a leader makes only one change at a time.
    private async ValueTask StorePendingMemberListAsync(long endIndex, CancellationToken token)
    {
        if (_pendingMemberListBlock is not { } block)
        {
            return;
        }

        _pendingMemberListBlock = null;
        CommitAsFollower(Math.Min(endIndex, block[0].Index - 1));
        if (_lastMemberListIndex > LastAppliedIndex)
        {
            await WaitForApplyAsync(Math.Min(_lastMemberListIndex, LastCommittedEntryIndex), token)
                .ConfigureAwait(false);
        }

        StoreEntriesOrFail(block);
        _lastMemberListIndex = Math.Max(_lastMemberListIndex, block[^1].Index);
        FlushBeforeAck();
    }

    // Updates the log after a snapshot is installed. Entries after the snapshot are kept only if the log contains the
    // snapshot's last entry, because otherwise they come from a deposed leader.
    private void ResetToSnapshot(long index, long term)
    {
        Invariant.Holds(_applyLock.CurrentCount == 0);
        if (_entries.GetTermAt(index) == term)
        {
            _entries.CompactThrough(index, term);
        }
        else
        {
            _entries.ResetToCheckpoint(index, term);
        }

        Volatile.Write(ref _appliedIndex, Math.Max(_appliedIndex, index));
        Invariant.Holds(LastAppliedIndex <= LastCommittedEntryIndex);
        CompleteApplyWaiters();
    }
}
