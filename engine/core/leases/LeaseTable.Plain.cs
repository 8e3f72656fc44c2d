using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Plain blocks are the fast path for leases. Under heavy load, nearly all runs have no special options and succeed on
/// their first lease. A block of such runs stores only their tickets and a bitmap of finished runs, instead of a row
/// per run. The rows are created only if something other than a success happens to one of the runs.
/// </summary>
internal sealed partial class LeaseTable
{
    // Plain blocks by their first token.
    private readonly SortedList<long, int> _plainSlotsByFirstToken = [];

    // The tickets of the block being granted. Unused once any run in the block needs a row.
    private readonly List<Ticket> _currentBlockTickets = [];
    private bool _isCurrentBlockPlain;

    /// <summary>Finds the plain block that an ack's bitmap refers to.</summary>
    public bool TryFindPlainBlock(AckRuns ack, out int slot)
    {
        slot = -1;
        if (_plainSlotsByFirstToken.Count == 0 || !_plainSlotsByFirstToken.TryGetValue(ack.FirstToken.Value, out slot))
        {
            return false;
        }

        ref readonly var block = ref _blocks.GetReadOnly(slot);
        return block.RunCount == ack.Count && block.SessionNumber == ack.Session;
    }

    /// <summary>The tickets of a plain block.</summary>
    /// <param name="slot">The block.</param>
    /// <param name="tickets">A buffer for <see cref="Limits.MaxRunsPerGrant"/> tickets.</param>
    public Span<Ticket> CopyBlockTickets(int slot, Span<Ticket> tickets) =>
        _blocks.GetReadOnly(slot).CopyTickets(tickets);

    public bool IsRunFinished(int slot, int position) => _blocks.GetReadOnly(slot).IsRunFinished(position);

    public long GetBlockLeasedAtMs(int slot) => _blocks.GetReadOnly(slot).LeasedAtMs;

    /// <summary>Removes the leases of successful runs from a plain block.</summary>
    public void RemoveLeases(int slot, ReadOnlySpan<Ticket> tickets, ReadOnlySpan<byte> positions)
    {
        ref var block = ref _blocks[slot];
        var session = _sessionsByNumber[block.SessionNumber];
        foreach (var position in positions)
        {
            Invariant.Holds(!block.IsRunFinished(position));
            block.MarkRunFinished(position);
            session.LeasedBytes -= 1L << tickets[position].SizeBytesLog2;
        }

        session.LeasedCount -= positions.Length;
        Invariant.Holds(session.LeasedCount >= 0);
        session.WorkerQuarantine.Reset();
        var queue = queues[tickets[0].Queue];
        queue.RecentSuccessSessions.RecordActivity(session.Number, entry.SteadyMs);
        ready.Throttles.ReleaseConcurrency(queue, FairnessKeys.NoKey, positions.Length);
        DecrementBlockLeases(slot, positions.Length);
    }

    /// <summary>
    /// If the lease with this fencing token is in a plain block, creates a row for each unfinished run in that block.
    /// </summary>
    public void CreateRunRows(FencingToken token)
    {
        if (FindPlainBlock(token) is >= 0 and var slot)
        {
            CreateRunRows(slot);
        }
    }

    /// <summary>Like <see cref="CreateRunRows(FencingToken)"/>, but ignores the blocks of other sessions.</summary>
    public void CreateRunRows(LeaseRef lease)
    {
        if (FindPlainBlock(lease.Token) is >= 0 and var slot
            && _blocks.GetReadOnly(slot).SessionNumber == lease.Session)
        {
            CreateRunRows(slot);
        }
    }

    /// <summary>Creates a row for each leased run of a session.</summary>
    public void CreateRunRows(uint session)
    {
        // Skip the scan for sessions without leases. Such sessions are common, because every poll that finds no job
        // opens and closes one.
        if (!TryFindSession(session, out var state) || state.LeasedCount == 0)
        {
            return;
        }

        foreach (var slot in _plainSlotsByFirstToken.Values
            .Where(slot => _blocks.GetReadOnly(slot).SessionNumber == session).ToArray())
        {
            CreateRunRows(slot);
        }
    }

    /// <summary>Creates a row for each leased run.</summary>
    public void CreateAllRunRows()
    {
        // Clear the list first, because removing the blocks one by one from its front would take quadratic time.
        var slots = _plainSlotsByFirstToken.Values.ToArray();
        _plainSlotsByFirstToken.Clear();
        foreach (var slot in slots)
        {
            CreateRunRows(slot);
        }
    }

    /// <summary>Creates a row for each unfinished run in a block.</summary>
    public void CreateRunRows(int slot)
    {
        if (!_blocks.GetReadOnly(slot).HasNoRunRows)
        {
            return;
        }

        UnregisterPlainBlock(slot);
        _blocks[slot].HasNoRunRows = false;
        var block = _blocks.GetReadOnly(slot);
        var tickets = block.CopyTickets(stackalloc Ticket[Limits.MaxRunsPerGrant]);
        for (var i = 0; i < tickets.Length; i++)
        {
            if (!block.IsRunFinished(i))
            {
                AddLeasedRunRow(
                    _sessionsByNumber[block.SessionNumber], in tickets[i], block.FirstFencingToken + i, slot,
                    block.LeasedAtMs);
            }
        }
    }

    /// <summary>
    /// Builds the row that a run in a plain block would have, without storing it. Returns false if the run is not
    /// leased in a plain block. Has no side effects, so queries may call it.
    /// </summary>
    public bool TryBuildPlainRunRow(long seq, out RunRow row)
    {
        foreach (var slot in _plainSlotsByFirstToken.Values)
        {
            ref readonly var block = ref _blocks.GetReadOnly(slot);
            var position = block.FindRunPosition(seq);
            if (position >= 0 && !block.IsRunFinished(position))
            {
                row = BuildRunRow(block.GetTicketAt(position), in block, slot, position);
                return true;
            }
        }

        row = default;
        return false;
    }

    // Returns the slot of the plain block that contains this fencing token, or -1.
    private int FindPlainBlock(FencingToken token)
    {
        var (from, to) = (0, _plainSlotsByFirstToken.Count);
        while (from < to)
        {
            var middle = (from + to) / 2;
            (from, to) =
                _plainSlotsByFirstToken.GetKeyAtIndex(middle) <= token.Value ? (middle + 1, to) : (from, middle);
        }

        var candidateSlot = from > 0 ? _plainSlotsByFirstToken.GetValueAtIndex(from - 1) : -1;
        return candidateSlot >= 0
            && token.Value
                < _blocks.GetReadOnly(candidateSlot).FirstFencingToken + _blocks.GetReadOnly(candidateSlot).RunCount
            ? candidateSlot
            : -1;
    }

    private void ListPlainBlockLeases(uint session, List<LeaseView> into)
    {
        foreach (var slot in _plainSlotsByFirstToken.Values
            .Where(slot => _blocks.GetReadOnly(slot).SessionNumber == session))
        {
            var block = _blocks.GetReadOnly(slot);
            var tickets = block.CopyTickets(new Ticket[Limits.MaxRunsPerGrant]);
            for (var i = 0; i < tickets.Length; i++)
            {
                if (!block.IsRunFinished(i))
                {
                    var row = BuildRunRow(in tickets[i], in block, slot, i);
                    into.Add(CreateLeaseView(in row));
                }
            }
        }
    }

    private LeaseView? FindPlainBlockLease(uint session, FencingToken token)
    {
        foreach (var (first, slot) in _plainSlotsByFirstToken)
        {
            ref readonly var block = ref _blocks.GetReadOnly(slot);
            if (block.SessionNumber == session && token.Value - first is >= 0 and < Limits.MaxRunsPerGrant and var at
                && block.CopyTickets(new Ticket[Limits.MaxRunsPerGrant]) is var tickets && at < tickets.Length)
            {
                return block.IsRunFinished((int)at)
                    ? null
                    : CreateLeaseView(BuildRunRow(in tickets[(int)at], in block, slot, (int)at));
            }
        }

        return null;
    }

    private static RunRow BuildRunRow(in Ticket ticket, in BlockRow block, int slot, int position) => new()
    {
        Seq = ticket.Seq,
        DueMs = ticket.Due,
        FirstDueMs = Math.Min(ticket.Due, block.LeasedAtMs),
        LeasedAtMs = block.LeasedAtMs,
        LeaseToken = block.FirstFencingToken + position,
        QueueId = ticket.Queue,
        SessionNumber = block.SessionNumber,
        LeaseBlockSlot = slot,
        PreviousLeaseSlot = -1,
        NextLeaseSlot = -1,
        NewerFailedSlot = -1,
        OlderFailedSlot = -1,
        AttemptCount = 1,
        Priority = (byte)ticket.Priority,
        SizeBytesLog2 = (byte)ticket.SizeBytesLog2,
        State = RunState.Leased,
        HasDefaultOptions = true,
    };

    // Adds a run to the plain block being granted. Returns false if the run needs its own row in the run table.
    private bool TryAddToPlainBlock(
        SessionState session, QueueState queue, in Ticket ticket, FencingToken token, int block)
    {
        if (_isCurrentBlockPlain && (!ticket.IsPlain || runs.TryGetSlot(ticket.Seq, out _)))
        {
            _isCurrentBlockPlain = false;
            for (var i = 0; i < _currentBlockTickets.Count; i++)
            {
                var earlierTicket = _currentBlockTickets[i];
                AddLeasedRunRow(
                    session, in earlierTicket, token.Value - _currentBlockTickets.Count + i, block, entry.ClockMs);
            }
        }

        if (!_isCurrentBlockPlain)
        {
            return false;
        }

        _currentBlockTickets.Add(ticket);
        session.LeasedCount++;
        session.LeasedBytes += 1L << ticket.SizeBytesLog2;
        ready.Throttles.ChargeLeaseToLimits(queue, FairnessKeys.NoKey);
        ready.DecrementReadyCounts(queue, FairnessKeys.NoKey);
        return true;
    }

    private void AddLeasedRunRow(SessionState session, in Ticket ticket, long token, int block, long leasedMs)
    {
        var slot = runs.AddRow(in ticket, RunState.Ready);
        ref var writableRow = ref runs.EditRow(slot);
        writableRow.State = RunState.Leased;
        writableRow.DueMs = ticket.Due;
        writableRow.FirstDueMs = Math.Min(ticket.Due, leasedMs);
        writableRow.LeasedAtMs = leasedMs;
        writableRow.LeaseToken = token;
        writableRow.SessionNumber = session.Number;
        writableRow.LeaseBlockSlot = block;
        writableRow.AttemptCount = 1;
        runs.LinkLeaseToSession(session, slot);
    }

    private void RegisterPlainBlock(int slot)
    {
        ref readonly var block = ref _blocks.GetReadOnly(slot);
        _plainSlotsByFirstToken.Add(block.FirstFencingToken, slot);
        entry.XorIntoStateHash(HashMixer.Combine((ulong)block.FirstFencingToken, block.SessionNumber));
    }

    private void UnregisterPlainBlock(int slot)
    {
        ref readonly var block = ref _blocks.GetReadOnly(slot);
        _plainSlotsByFirstToken.Remove(block.FirstFencingToken);
        entry.XorIntoStateHash(HashMixer.Combine((ulong)block.FirstFencingToken, block.SessionNumber));
    }
}
