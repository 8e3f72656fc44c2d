using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Worker sessions and their leases. Leases are granted in blocks: the runs of a block belong to one queue, share a
/// deadline and have consecutive fencing tokens.
/// </summary>
internal sealed partial class LeaseTable(
    ApplyContext entry, EntryReads reads, ChunkPool pool, RunTable runs, QueueTable queues,
    ReadyRuns ready) : IDisposable
{
    private readonly PagedTable<BlockRow> _blocks = new();

    // Maps a block's first fencing token to its slot.
    private readonly SeqIndex _blockSlots = new();

    // The deadline of each lease block, on the steady clock. A block's leases expire at its deadline even if the worker
    // is still alive.
    private readonly SortedSet<(long AtMs, int Block)> _deadlines = [];

    /// <summary>The last fencing token issued. A greater token always means a later lease.</summary>
    public long TokenCounter { get; set; }

    public FencingToken NextToken => FencingToken.Create(TokenCounter + 1);

    /// <summary>When the next block reaches its deadline; <see cref="long.MaxValue"/> if there is none.</summary>
    public long NextDeadlineMs => _deadlines.Count > 0 ? _deadlines.Min.AtMs + entry.SteppedMs : long.MaxValue;

    public int NextBlock => _deadlines.Min.Block;

    public int AddBlock()
    {
        _isPlain = true;
        _granting.Clear();
        return _blocks.Add();
    }

    /// <summary>Leases a ready run to a session, as part of a block.</summary>
    public LeasedRun Add(SessionState session, QueueState queue, in Ticket ticket, FencingToken token, int block)
    {
        Invariant.Holds(session.Leased < Limits.LeasesPerSession);
        if (TryAddPlain(session, queue, in ticket, token, block))
        {
            return new LeasedRun(ticket.Seq, 1, ticket.Due, entry.ClockMs, ticket.SizeClass, IsCancelling: false);
        }

        var slot = runs.FindOrAddRow(in ticket);
        Invariant.Holds(runs[slot].State == RunState.Ready);
        ref var changed = ref runs.Change(slot);
        changed.State = RunState.Leased;
        changed.DueMs = ticket.Due;
        changed.LeasedMs = entry.ClockMs;
        changed.Token = token.Value;
        changed.AckType = AckType.None;
        changed.Session = session.Number;
        changed.Block = block;
        changed.Attempts++;
        changed.MayHaveRunTwice |= changed.HasLostLease;

        ref readonly var row = ref runs[slot];
        runs.Link(session, slot);
        session.Leased++;
        session.LeasedBytes += 1L << row.SizeClass;
        var key = ready.KeyOf(queue, in row);
        ready.RecordStart(row.Seq);
        ready.Charge(queue, key);
        ready.Leave(queue, key);
        return new LeasedRun(row.Seq, row.Attempts, ticket.Due, entry.ClockMs, row.SizeClass, IsCancelling: false)
        {
            IsAlone = row.IsAlone,
        };
    }

    /// <summary>
    /// Finishes building a lease block after its runs were added: sets its deadline and reports the grant in the
    /// entry's effects.
    /// </summary>
    public void CloseBlock(
        int slot,
        SessionState session,
        QueueState queue,
        FencingToken firstToken,
        List<LeasedRun> granted,
        long runTimeoutMs)
    {
        Invariant.Holds(granted.Count is > 0 and <= Limits.RunsPerGrant);
        Invariant.Holds(firstToken == NextToken);
        var deadlineMs = Math.Min(entry.ClockMs + (Limits.LeaseDeadlineFactor * runTimeoutMs), Ticket.DueMax);
        ref var block = ref _blocks[slot];
        block.FirstToken = firstToken.Value;
        block.Session = session.Number;
        block.DeadlineMs = block.FirstDeadlineMs = deadlineMs - entry.SteppedMs;
        _blockSlots.Add(firstToken.Value, slot);
        if (_isPlain)
        {
            block.SetTickets(pool, _granting, entry.ClockMs);
            RegisterPlain(slot);
        }
        else
        {
            block.SetSeqs(pool, granted);
        }

        _deadlines.Add((block.DeadlineMs, slot));
        TokenCounter += granted.Count;
        session.HasHadLease = true;
        entry.Effects.Granted.Add(
            new LeaseBlock(session.Number, queue.Number, firstToken, [.. granted], runTimeoutMs, deadlineMs));
    }

    /// <summary>
    /// Ends a lease: removes the run from its session, its block, and the counters of its queue and key.
    /// </summary>
    public void Remove(int slot, bool hasSucceeded = false)
    {
        ref readonly var row = ref runs[slot];
        Invariant.Holds(row.State == RunState.Leased);
        var session = _sessions[row.Session];
        runs.Unlink(session, slot);
        session.Leased--;
        session.LeasedBytes -= 1L << row.SizeClass;
        Invariant.Holds(session.Leased >= 0);
        var queue = queues[row.Queue];
        if (hasSucceeded)
        {
            session.WorkerQuarantine.Reset();
            queue.Successes.Record(session.Number, entry.SteadyMs);
        }

        ready.ReleaseConcurrency(queue, ready.KeyOf(queue, in row));
        EndLeases(row.Block);
        ref var changed = ref runs.Change(slot);
        changed.Block = -1;
        changed.IsCancelling = false;
    }

    /// <summary>
    /// The sequence numbers of the runs that an ack's bitmap covers; empty if the block no longer exists.
    /// </summary>
    public Span<long> SeqsOf(AckRuns ack, Span<long> buffer) =>
        _blockSlots.TryGet(ack.FirstToken.Value, out var slot) && _blocks.Peek(slot).Runs == ack.Count
            ? _blocks.Peek(slot).CopySeqs(buffer)
            : [];

    public Span<long> SeqsOf(int block, Span<long> buffer) => _blocks.Peek(block).CopySeqs(buffer);

    /// <summary>
    /// Extends a lease block's deadline if it passed while the cluster had no leader, so that the worker can reconnect
    /// and ack. Returns false if the leases must expire now.
    /// </summary>
    public bool TryExtend(int slot)
    {
        ref var block = ref _blocks[slot];
        Invariant.Holds(block.Remaining > 0);
        var latestMs = block.FirstDeadlineMs + Limits.DeadlineGraceMsMax;
        var untilMs = Math.Min(entry.TermStartMs + _sessions[block.Session].TtlMs, latestMs);
        if (block.DeadlineMs > entry.TermStartMs || untilMs + entry.SteppedMs <= runs.Wheel.Time)
        {
            return false;
        }

        _deadlines.Remove((block.DeadlineMs, slot));
        block.DeadlineMs = untilMs;
        _deadlines.Add((untilMs, slot));
        return true;
    }

    /// <summary>Lists a session's oldest leases, in fencing token order.</summary>
    public void List(uint session, List<LeaseView> into, int countMax)
    {
        if (!TryFindSession(session, out var state))
        {
            return;
        }

        var first = into.Count;
        for (var slot = state.FirstLease; slot >= 0; slot = runs[slot].Next)
        {
            into.Add(ViewOf(in runs[slot]));
        }

        // Sort by token, because a plain block's rows are created lazily and may follow those of newer leases.
        ListPlain(session, into);
        into.Sort(first, into.Count - first, Comparer<LeaseView>.Create(
            static (one, other) => one.Token.CompareTo(other.Token)));
        if (into.Count > countMax)
        {
            into.RemoveRange(countMax, into.Count - countMax);
        }
    }

    private LeaseView ViewOf(in RunRow row)
    {
        var run = new LeasedRun(row.Seq, row.Attempts, row.DueMs, row.LeasedMs, row.SizeClass, row.IsCancelling)
        {
            IsAlone = row.IsAlone,
        };
        var runTimeoutMs = queues.PolicyOf(in row).RunTimeoutMs;
        var deadlineMs = _blocks.Peek(row.Block).DeadlineMs + entry.SteppedMs;
        return new LeaseView(row.Queue, run, new FencingToken(row.Token), runTimeoutMs, deadlineMs);
    }

    public void Dispose()
    {
        _blocks.Dispose();
        _blockSlots.Dispose();
    }

    private void EndLeases(int slot, int ended = 1)
    {
        ref var block = ref _blocks[slot];
        block.Remaining -= ended;
        Invariant.Holds(block.Remaining >= 0);
        if (block.Remaining == 0)
        {
            if (block.IsPlain)
            {
                UnregisterPlain(slot);
            }

            _deadlines.Remove((block.DeadlineMs, slot));
            _blockSlots.Remove(block.FirstToken);
            block.Clear(pool);
            _blocks.Remove(slot);
        }
    }
}
