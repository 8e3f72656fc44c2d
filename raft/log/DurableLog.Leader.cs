using System.Net;
using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Sched.Raft;

/// <summary>Leader side: appends, replicates and commits entries.</summary>
internal abstract partial class DurableLog
{
    private const int SentEntriesMax = 4095;
    private const int ResendsPerTerm = 16;

    private readonly MemberProgress _progress = new();
    private readonly SnapshotOffers _offers;
    private readonly BlockSizes _sizes;
    private readonly AutoResetEvent _appended = new(false);
    private readonly Thread _flusher;

    // Serializes changes to the term, leadership and the leader's log entries. Never held while waiting for the disk.
    private readonly Lock _termLock = new();
    private long _leaderTerm = -1;

    // The index of the first entry of this leader's term.
    private long _termStart;

    // The last term for which ElectionWon was raised. A win is detected from the Raft library's no-op entry, but the
    // library can append more no-ops later in the term, and those must not raise the event again.
    private long _wonTerm = -1;
    private int _resendsLeft;

    /// <summary>Raised when this node wins an election, with the term and the index of its first entry.</summary>
    public event Action<long, long>? ElectionWon;

    /// <summary>
    /// Raised when a peer rejects entries because it is behind, so that the leader can resend immediately instead of at
    /// the next heartbeat. This is common at the start of a term, when the library assumes that all peers are up to
    /// date. Raised at most a few times per term.
    /// </summary>
    public event Action? PeerBehind;

    /// <summary>The term in which this node was elected; -1 once it has seen a higher term.</summary>
    public long LeaderTerm => Volatile.Read(ref _leaderTerm);

    /// <summary>The send time of the last heartbeat that a quorum acknowledged.</summary>
    public long QuorumContactAt => _progress.LastQuorumContact(Members());

    /// <inheritdoc cref="MemberProgress.StoredBy"/>
    public long StoredBy(EndPoint member) => _progress.StoredBy(member);

    /// <summary>Resets each peer's match index. Call this after a membership change.</summary>
    public void ResetMatchIndexes()
    {
        _progress.Reset();

        // Wake the flusher to restore the leader's own match index, which was reset too.
        _appended.Set();
    }

    // When a leader sees a higher term, the library stores the term first and only then steps down. Entries appended in
    // between would carry the next leader's term and be mistaken for that leader's entries. So entries are accepted
    // only in the term in which this node was elected.
    public virtual async ValueTask<long> AppendAsync<TEntry>(TEntry entry, CancellationToken token = default)
        where TEntry : IRaftLogEntry
    {
        var isTermStart = typeof(TEntry) == typeof(EmptyLogEntry);
        if (!entry.TryGetMemory(out var bytes) && !isTermStart)
        {
            bytes = await entry.ToByteArrayAsync(token: token).ConfigureAwait(false);
        }

        long index;
        lock (_termLock)
        {
            var hasWon = isTermStart && entry.Term == _term && _wonTerm != _term;
            if (entry.Term != _term || (entry.Term != _leaderTerm && !hasWon))
            {
                throw new StaleTermException(entry.Term, _leaderTerm);
            }

            index = Append(entry, isTermStart, bytes.Span);
            if (!hasWon)
            {
                _appended.Set();
                return index;
            }

            BecomeLeader(_term, index);
        }

        _appended.Set();
        ElectionWon?.Invoke(entry.Term, index);
        if (_hooks.Elected is { } hook)
        {
            await hook(index).ConfigureAwait(false);
        }

        return index;
    }

    /// <summary>Makes the sole member of a cluster the leader in its current term, without an election.</summary>
    public void BecomeSoleLeader()
    {
        long term;
        lock (_termLock)
        {
            term = _term;
            BecomeLeader(term, termStart: 0);
        }

        _appended.Set();
        ElectionWon?.Invoke(term, LastEntryIndex);
    }

    private long Append<TEntry>(TEntry entry, bool isTermStart, ReadOnlySpan<byte> bytes)
        where TEntry : IRaftLogEntry
    {
        if (entry is IInputLogEntry { Context: LogProposal proposal })
        {
            proposal.MarkAppended();
            _proposals[_entries.Last.Index + 1] = proposal;
        }

        var kind = isTermStart ? RecordKind.TermStart : SkipEntryRecord.KindOf(entry.IsConfiguration, bytes);
        var index = _entries.Append(kind, entry.Term, bytes);
        _lastMembersIndex = kind == RecordKind.Members ? index : _lastMembersIndex;
        return index;
    }

    private void BecomeLeader(long term, long termStart)
    {
        _progress.Begin(term);
        Volatile.Write(ref _resendsLeft, ResendsPerTerm);
        _termStart = termStart;
        _isFollowing = false;
        _wonTerm = term;
        Volatile.Write(ref _leaderTerm, term);
    }

    // The leader flushes entries to its own disk in parallel with replication.
    private void FlushAsLeader()
    {
        try
        {
            while (true)
            {
                _appended.WaitOne();
                if (_isStopping)
                {
                    return;
                }

                var term = LeaderTerm;
                Flush();
                _progress.Record(_self, term, _entries.FlushedIndex, long.MaxValue);
                CommitAsLeader(isApplyQueued: true);
            }
        }
        catch (Exception)
        {
            // The process is about to exit.
        }
    }

    // Commits the entries that a majority of all members has on disk. The library's own commit logic is not used
    // because it fails to detect a quorum when two of five members hang.
    private void CommitAsLeader(bool isApplyQueued)
    {
        lock (_termLock)
        {
            var stored = _progress.StoredByMajority(Members());

            // Never commit an entry from an earlier term by counting replicas (Raft, section 5.4.2).
            if (_leaderTerm < 0 || stored < _termStart || !_entries.TryCommit(stored))
            {
                return;
            }
        }

        StartApplying(isApplyQueued || LastCommittedEntryIndex - LastAppliedIndex > InlineAppliesMax);
    }

    private async ValueTask<Result<ReplicationStatus>> ReplicateAsync(
        ILogEntryConsumer<IRaftLogEntry, Result<ReplicationStatus>> peer, long first, long last,
        CancellationToken token)
    {
        if (_hooks.Replicating is { } hook)
        {
            await hook(token).ConfigureAwait(false);
        }

        var term = LeaderTerm;
        var sentAt = _time.GetTimestamp();
        var response = first <= last && first <= _entries.Base.Index
            ? await OfferAsync(peer, term, token).ConfigureAwait(false)
            : await SendAsync(peer, first, last, token).ConfigureAwait(false);
        if (IsImplausible(response.Term))
        {
            throw new MemberUnavailableException(null!, ImplausibleTermMessage(response.Term));
        }

        if (response.Value.Result is HeartbeatResult.Replicated or HeartbeatResult.ReplicatedWithLeaderTerm)
        {
            _progress.Record(DotNextAdapter.AddressOf(peer), term, response.Value.LastIndex, sentAt);
            CommitAsLeader(isApplyQueued: false);
        }
        else if (response.Value.Result == HeartbeatResult.Rejected && Interlocked.Decrement(ref _resendsLeft) >= 0)
        {
            PeerBehind?.Invoke();
        }

        return response;
    }

    private async ValueTask<Result<ReplicationStatus>> SendAsync(
        ILogEntryConsumer<IRaftLogEntry, Result<ReplicationStatus>> peer, long first, long last,
        CancellationToken token)
    {
        var entries = ReadOrFail(first, last, _sizes.Get(peer));
        var sent = Array.ConvertAll(entries, static entry => new RaftLogEntryAdapter(entry));
        var sentAt = _time.GetTimestamp();
        try
        {
            var response = await peer.ReadAsync<RaftLogEntryAdapter, RaftLogEntryAdapter[]>(sent, null, token)
                .ConfigureAwait(false);
            var bytes = entries.Sum(static entry => (long)LogRecord.SizeOf(entry.Bytes.Length));
            _sizes.RecordResponse(peer, bytes, _time.GetElapsedTime(sentAt));
            return response;
        }
        catch (Exception)
        {
            _sizes.RecordFailure(peer, _time.GetElapsedTime(sentAt));
            throw;
        }
    }

    private LogEntry[] ReadOrFail(long first, long last, int bytesMax)
    {
        try
        {
            return _entries.Read(first, last, SentEntriesMax, bytesMax);
        }
        catch (InvalidDataException e)
        {
            // This node's log is corrupt, so stop the node. The library would only log the error, and the peer would
            // wait forever for the entries.
            Failed?.Invoke(e);
            throw;
        }
    }

    private async ValueTask<Result<ReplicationStatus>> OfferAsync(
        ILogEntryConsumer<IRaftLogEntry, Result<ReplicationStatus>> peer, long term, CancellationToken token)
    {
        if (_machine.Snapshot is not { } snapshot || !_offers.TryRecordOffer(peer))
        {
            throw new MemberUnavailableException(null!);
        }

        var response = await peer.ReadAsync<CheckpointSnapshot, CheckpointSnapshot[]>([snapshot], snapshot.Index, token)
            .ConfigureAwait(false);

        // Treat a rejection in the current term as success, or the library would offer the same snapshot forever. Such
        // a rejection means that the member already installed the snapshot but was killed before responding.
        return response.Value.Result == HeartbeatResult.Rejected && term >= 0 && response.Term == term
            ? response with { Value = new() { Result = HeartbeatResult.Replicated, LastIndex = snapshot.Index } }
            : response;
    }
}
