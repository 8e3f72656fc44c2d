using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Worker sessions and their leases. Leases are granted in blocks: the runs of a block belong to one queue, share a
/// deadline and have consecutive fencing tokens.
/// </summary>
internal sealed partial class LeaseTable(
    ApplyContext entry, EntryRecordCache reads, ChunkPool pool, RunTable runs, QueueTable queues,
    ReadyRuns ready) : IDisposable
{
    private readonly PagedTable<BlockRow> _blocks = new();

    // Maps a block's first fencing token to its slot.
    private readonly SeqIndex _blockSlotsByFirstToken = new();

    // The deadline of each lease block, on the steady clock. A block's leases expire at its deadline even if the worker
    // is still alive.
    private readonly SortedSet<(long AtMs, int Block)> _blockDeadlines = [];

    /// <summary>The last fencing token issued. A greater token always means a later lease.</summary>
    public long LastFencingToken { get; set; }

    public FencingToken NextFencingToken => FencingToken.Create(LastFencingToken + 1);

    /// <summary>When the next block reaches its deadline; <see cref="long.MaxValue"/> if there is none.</summary>
    public long NextDeadlineMs =>
        _blockDeadlines.Count > 0 ? _blockDeadlines.Min.AtMs + entry.ClockCorrectionMs : long.MaxValue;

    public int NextExpiringBlockSlot => _blockDeadlines.Min.Block;

    public int AddBlock()
    {
        _isCurrentBlockPlain = true;
        _currentBlockTickets.Clear();
        return _blocks.Add();
    }

    /// <summary>Leases a ready run to a session, as part of a block.</summary>
    public LeasedRun AddLease(SessionState session, QueueState queue, in Ticket ticket, FencingToken token, int block)
    {
        Invariant.Holds(session.LeasedCount < Limits.MaxLeasesPerSession);
        if (TryAddToPlainBlock(session, queue, in ticket, token, block))
        {
            return new LeasedRun(ticket.Seq, 1, ticket.Due, entry.ClockMs, ticket.SizeBytesLog2, IsCancelling: false);
        }

        var slot = runs.FindOrAddRow(in ticket);
        Invariant.Holds(runs[slot].State == RunState.Ready);
        ref var writableRow = ref runs.EditRow(slot);
        writableRow.State = RunState.Leased;
        writableRow.DueMs = ticket.Due;
        writableRow.LeasedAtMs = entry.ClockMs;
        writableRow.LeaseToken = token.Value;
        writableRow.AckType = AckType.None;
        writableRow.SessionNumber = session.Number;
        writableRow.LeaseBlockSlot = block;
        writableRow.AttemptCount++;
        writableRow.MayHaveRunTwice |= writableRow.HasLostLease;

        ref readonly var row = ref runs[slot];
        runs.LinkLeaseToSession(session, slot);
        session.LeasedCount++;
        session.LeasedBytes += 1L << row.SizeBytesLog2;
        var key = ready.Keys.GetOrAddSlot(queue, in row);
        ready.Lines.MarkHeadStarted(row.Seq);
        ready.Throttles.ChargeLeaseToLimits(queue, key);
        ready.DecrementReadyCounts(queue, key);
        return new LeasedRun(
            row.Seq, row.AttemptCount, ticket.Due, entry.ClockMs, row.SizeBytesLog2, IsCancelling: false)
        {
            MustRunAlone = row.MustRunAlone,
        };
    }

    /// <summary>
    /// Finishes building a lease block after its runs were added: sets its deadline and reports the grant in the
    /// entry's effects.
    /// </summary>
    public void SealBlock(
        int slot,
        SessionState session,
        QueueState queue,
        FencingToken firstToken,
        List<LeasedRun> granted,
        long runTimeoutMs)
    {
        Invariant.Holds(granted.Count is > 0 and <= Limits.MaxRunsPerGrant);
        Invariant.Holds(firstToken == NextFencingToken);
        var deadlineMs = Math.Min(entry.ClockMs + (Limits.LeaseDeadlineFactor * runTimeoutMs), Ticket.MaxDue);
        ref var block = ref _blocks[slot];
        block.FirstFencingToken = firstToken.Value;
        block.SessionNumber = session.Number;
        block.DeadlineMs = block.OriginalDeadlineMs = deadlineMs - entry.ClockCorrectionMs;
        _blockSlotsByFirstToken.Add(firstToken.Value, slot);
        if (_isCurrentBlockPlain)
        {
            block.SetTickets(pool, _currentBlockTickets, entry.ClockMs);
            RegisterPlainBlock(slot);
        }
        else
        {
            block.SetRunSeqs(pool, granted);
        }

        _blockDeadlines.Add((block.DeadlineMs, slot));
        LastFencingToken += granted.Count;
        session.HasHadLease = true;
        entry.Effects.GrantedLeases.Add(
            new LeaseBlock(session.Number, queue.Number, firstToken, [.. granted], runTimeoutMs, deadlineMs));
    }

    /// <summary>
    /// Ends a lease: removes the run from its session, its block, and the counters of its queue and key.
    /// </summary>
    public void RemoveLeases(int slot, bool hasSucceeded = false)
    {
        ref readonly var row = ref runs[slot];
        Invariant.Holds(row.State == RunState.Leased);
        var session = _sessionsByNumber[row.SessionNumber];
        runs.UnlinkLeaseFromSession(session, slot);
        session.LeasedCount--;
        session.LeasedBytes -= 1L << row.SizeBytesLog2;
        Invariant.Holds(session.LeasedCount >= 0);
        var queue = queues[row.QueueId];
        if (hasSucceeded)
        {
            session.WorkerQuarantine.Reset();
            queue.RecentSuccessSessions.RecordActivity(session.Number, entry.SteadyMs);
        }

        ready.Throttles.ReleaseConcurrency(queue, ready.Keys.GetOrAddSlot(queue, in row));
        DecrementBlockLeases(row.LeaseBlockSlot);
        ref var writableRow = ref runs.EditRow(slot);
        writableRow.LeaseBlockSlot = -1;
        writableRow.IsCancelling = false;
    }

    /// <summary>
    /// The sequence numbers of the runs that an ack's bitmap covers; empty if the block no longer exists.
    /// </summary>
    public Span<long> CopyBlockRunSeqs(AckRuns ack, Span<long> buffer) =>
        _blockSlotsByFirstToken.TryGetSlot(ack.FirstToken.Value, out var slot)
        && _blocks.GetReadOnly(slot).RunCount == ack.Count
            ? _blocks.GetReadOnly(slot).CopyRunSeqs(buffer)
            : [];

    public Span<long> CopyBlockRunSeqs(int block, Span<long> buffer) => _blocks.GetReadOnly(block).CopyRunSeqs(buffer);

    /// <summary>
    /// Extends a lease block's deadline if it passed while the cluster had no leader, so that the worker can reconnect
    /// and ack. Returns false if the leases must expire now.
    /// </summary>
    public bool TryExtendDeadline(int slot)
    {
        ref var block = ref _blocks[slot];
        Invariant.Holds(block.ActiveLeaseCount > 0);
        var latestMs = block.OriginalDeadlineMs + Limits.MaxLeaseGraceMs;
        var untilMs = Math.Min(entry.TermStartMs + _sessionsByNumber[block.SessionNumber].TtlMs, latestMs);
        if (block.DeadlineMs > entry.TermStartMs || untilMs + entry.ClockCorrectionMs <= runs.TimingWheel.Time)
        {
            return false;
        }

        _blockDeadlines.Remove((block.DeadlineMs, slot));
        block.DeadlineMs = untilMs;
        _blockDeadlines.Add((untilMs, slot));
        return true;
    }

    /// <summary>Lists a session's oldest leases, in fencing token order.</summary>
    public void List(uint session, List<LeaseView> into, int maxCount)
    {
        if (!TryFindSession(session, out var state))
        {
            return;
        }

        var first = into.Count;
        for (var slot = state.FirstLeaseSlot; slot >= 0; slot = runs[slot].NextLeaseSlot)
        {
            into.Add(CreateLeaseView(in runs[slot]));
        }

        // Sort by token, because a plain block's rows are created lazily and may follow those of newer leases.
        ListPlainBlockLeases(session, into);
        into.Sort(first, into.Count - first, Comparer<LeaseView>.Create(
            static (one, other) => one.Token.CompareTo(other.Token)));
        if (into.Count > maxCount)
        {
            into.RemoveRange(maxCount, into.Count - maxCount);
        }
    }

    public LeaseView? Find(uint session, FencingToken token)
    {
        if (!TryFindSession(session, out var state))
        {
            return null;
        }

        for (var slot = state.FirstLeaseSlot; slot >= 0; slot = runs[slot].NextLeaseSlot)
        {
            if (runs[slot].LeaseToken == token.Value)
            {
                return CreateLeaseView(in runs[slot]);
            }
        }

        return FindPlainBlockLease(session, token);
    }

    private LeaseView CreateLeaseView(in RunRow row)
    {
        var run = new LeasedRun(
            row.Seq, row.AttemptCount, row.DueMs, row.LeasedAtMs, row.SizeBytesLog2, row.IsCancelling)
        {
            MustRunAlone = row.MustRunAlone,
        };
        var runTimeoutMs = queues.GetRunPolicy(in row).RunTimeoutMs;
        var deadlineMs = _blocks.GetReadOnly(row.LeaseBlockSlot).DeadlineMs + entry.ClockCorrectionMs;
        return new LeaseView(row.QueueId, run, new FencingToken(row.LeaseToken), runTimeoutMs, deadlineMs);
    }

    public void Dispose()
    {
        _blocks.Dispose();
        _blockSlotsByFirstToken.Dispose();
    }

    private void DecrementBlockLeases(int slot, int count = 1)
    {
        ref var block = ref _blocks[slot];
        block.ActiveLeaseCount -= count;
        Invariant.Holds(block.ActiveLeaseCount >= 0);
        if (block.ActiveLeaseCount == 0)
        {
            if (block.HasNoRunRows)
            {
                UnregisterPlainBlock(slot);
            }

            _blockDeadlines.Remove((block.DeadlineMs, slot));
            _blockSlotsByFirstToken.Remove(block.FirstFencingToken);
            block.Clear(pool);
            _blocks.Remove(slot);
        }
    }
}
