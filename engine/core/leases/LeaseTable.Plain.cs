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
    private readonly SortedList<long, int> _plain = [];

    // The tickets of the block being granted. Unused once any run in the block needs a row.
    private readonly List<Ticket> _granting = [];
    private bool _isPlain;

    /// <summary>Finds the plain block that an ack's bitmap refers to.</summary>
    public bool TryFindPlain(AckRuns ack, out int slot)
    {
        slot = -1;
        if (_plain.Count == 0 || !_plain.TryGetValue(ack.FirstToken.Value, out slot))
        {
            return false;
        }

        ref readonly var block = ref _blocks.Peek(slot);
        return block.Runs == ack.Count && block.Session == ack.Session;
    }

    /// <summary>The tickets of a plain block.</summary>
    /// <param name="slot">The block.</param>
    /// <param name="tickets">A buffer for <see cref="Limits.RunsPerGrant"/> tickets.</param>
    public Span<Ticket> TicketsOf(int slot, Span<Ticket> tickets) => _blocks.Peek(slot).CopyTickets(tickets);

    public bool HasEnded(int slot, int position) => _blocks.Peek(slot).HasEnded(position);

    public long LeasedMsOf(int slot) => _blocks.Peek(slot).LeasedMs;

    /// <summary>Removes the leases of successful runs from a plain block.</summary>
    public void Remove(int slot, ReadOnlySpan<Ticket> tickets, ReadOnlySpan<byte> positions)
    {
        ref var block = ref _blocks[slot];
        var session = _sessions[block.Session];
        foreach (var position in positions)
        {
            Invariant.Holds(!block.HasEnded(position));
            block.End(position);
            session.LeasedBytes -= 1L << tickets[position].SizeClass;
        }

        session.Leased -= positions.Length;
        Invariant.Holds(session.Leased >= 0);
        session.WorkerQuarantine.Reset();
        var queue = queues[tickets[0].Queue];
        queue.Successes.Record(session.Number, entry.SteadyMs);
        ready.ReleaseConcurrency(queue, ReadyRuns.NoKey, positions.Length);
        EndLeases(slot, positions.Length);
    }

    /// <summary>
    /// If the lease with this fencing token is in a plain block, creates a row for each unfinished run in that block.
    /// </summary>
    public void Expand(FencingToken token)
    {
        var (from, to) = (0, _plain.Count);
        while (from < to)
        {
            var middle = (from + to) / 2;
            (from, to) = _plain.GetKeyAtIndex(middle) <= token.Value ? (middle + 1, to) : (from, middle);
        }

        var before = from > 0 ? _plain.GetValueAtIndex(from - 1) : -1;
        if (before >= 0 && token.Value < _blocks.Peek(before).FirstToken + _blocks.Peek(before).Runs)
        {
            Expand(before);
        }
    }

    /// <summary>Creates a row for each leased run of a session.</summary>
    public void Expand(uint session)
    {
        // Skip the scan for sessions without leases. Such sessions are common, because every poll that finds no job
        // opens and closes one.
        if (!TryFindSession(session, out var state) || state.Leased == 0)
        {
            return;
        }

        foreach (var slot in _plain.Values.Where(slot => _blocks.Peek(slot).Session == session).ToArray())
        {
            Expand(slot);
        }
    }

    /// <summary>Creates a row for each leased run.</summary>
    public void ExpandAll()
    {
        // Clear the list first, because removing the blocks one by one from its front would take quadratic time.
        var slots = _plain.Values.ToArray();
        _plain.Clear();
        foreach (var slot in slots)
        {
            Expand(slot);
        }
    }

    /// <summary>Creates a row for each unfinished run in a block.</summary>
    public void Expand(int slot)
    {
        if (!_blocks.Peek(slot).IsPlain)
        {
            return;
        }

        UnregisterPlain(slot);
        _blocks[slot].IsPlain = false;
        var block = _blocks.Peek(slot);
        var tickets = block.CopyTickets(stackalloc Ticket[Limits.RunsPerGrant]);
        for (var i = 0; i < tickets.Length; i++)
        {
            if (!block.HasEnded(i))
            {
                AddRow(_sessions[block.Session], in tickets[i], block.FirstToken + i, slot, block.LeasedMs);
            }
        }
    }

    /// <summary>
    /// Builds the row that a run in a plain block would have, without storing it. Returns false if the run is not
    /// leased in a plain block. Has no side effects, so queries may call it.
    /// </summary>
    public bool TryPeek(long seq, out RunRow row)
    {
        foreach (var slot in _plain.Values)
        {
            ref readonly var block = ref _blocks.Peek(slot);
            var position = block.PositionOf(seq);
            if (position >= 0 && !block.HasEnded(position))
            {
                row = RowOf(block.TicketAt(position), in block, slot, position);
                return true;
            }
        }

        row = default;
        return false;
    }

    private void ListPlain(uint session, List<LeaseView> into)
    {
        foreach (var slot in _plain.Values.Where(slot => _blocks.Peek(slot).Session == session))
        {
            var block = _blocks.Peek(slot);
            var tickets = block.CopyTickets(new Ticket[Limits.RunsPerGrant]);
            for (var i = 0; i < tickets.Length; i++)
            {
                if (!block.HasEnded(i))
                {
                    var row = RowOf(in tickets[i], in block, slot, i);
                    into.Add(ViewOf(in row));
                }
            }
        }
    }

    private static RunRow RowOf(in Ticket ticket, in BlockRow block, int slot, int position) => new()
    {
        Seq = ticket.Seq,
        DueMs = ticket.Due,
        FirstDueMs = Math.Min(ticket.Due, block.LeasedMs),
        LeasedMs = block.LeasedMs,
        Token = block.FirstToken + position,
        Queue = ticket.Queue,
        Session = block.Session,
        Block = slot,
        Previous = -1,
        Next = -1,
        NewerFailed = -1,
        OlderFailed = -1,
        Attempts = 1,
        Priority = (byte)ticket.Priority,
        SizeClass = (byte)ticket.SizeClass,
        State = RunState.Leased,
        IsPlain = true,
    };

    // Adds a run to the plain block being granted. Returns false if the run needs its own row in the run table.
    private bool TryAddPlain(SessionState session, QueueState queue, in Ticket ticket, FencingToken token, int block)
    {
        if (_isPlain && (!ticket.IsPlain || runs.TryGetSlot(ticket.Seq, out _)))
        {
            _isPlain = false;
            for (var i = 0; i < _granting.Count; i++)
            {
                var before = _granting[i];
                AddRow(session, in before, token.Value - _granting.Count + i, block, entry.ClockMs);
            }
        }

        if (!_isPlain)
        {
            return false;
        }

        _granting.Add(ticket);
        session.Leased++;
        session.LeasedBytes += 1L << ticket.SizeClass;
        ready.Charge(queue, ReadyRuns.NoKey);
        ready.Leave(queue, ReadyRuns.NoKey);
        return true;
    }

    private void AddRow(SessionState session, in Ticket ticket, long token, int block, long leasedMs)
    {
        var slot = runs.AddRow(in ticket, RunState.Ready);
        ref var changed = ref runs.Change(slot);
        changed.State = RunState.Leased;
        changed.DueMs = ticket.Due;
        changed.FirstDueMs = Math.Min(ticket.Due, leasedMs);
        changed.LeasedMs = leasedMs;
        changed.Token = token;
        changed.Session = session.Number;
        changed.Block = block;
        changed.Attempts = 1;
        runs.Link(session, slot);
    }

    private void RegisterPlain(int slot)
    {
        ref readonly var block = ref _blocks.Peek(slot);
        _plain.Add(block.FirstToken, slot);
        entry.ToggleStateHash(HashMixer.Chain((ulong)block.FirstToken, block.Session));
    }

    private void UnregisterPlain(int slot)
    {
        ref readonly var block = ref _blocks.Peek(slot);
        _plain.Remove(block.FirstToken);
        entry.ToggleStateHash(HashMixer.Chain((ulong)block.FirstToken, block.Session));
    }
}
