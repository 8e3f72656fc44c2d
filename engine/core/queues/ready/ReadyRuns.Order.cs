using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Strict order per key. Only a key's first run enters a subqueue. The other ready runs wait in the key's own list,
/// and count as throttled. So does the first run while it waits for an older run with its unique key.
/// </summary>
internal sealed partial class ReadyRuns
{
    private readonly PagedTable<OrderedKeyRow> _orders = new();

    // Map a key's number, and the sequence number of a head or a passing follow-up, to the slot in _orders.
    private readonly SeqIndex _orderSlots = new();
    private readonly SeqIndex _heads = new();

    /// <summary>Whether a ready run waits in the list of its key.</summary>
    public bool IsBehindHead(in Ticket ticket) => _orders.Count > 0 && IsOrdered(in ticket)
        && !(_heads.TryGet(ticket.Seq, out var slot) && MayStart(in _orders.Peek(slot), ticket.Seq));

    /// <summary>Whether a live run has a key in an ordered queue.</summary>
    public bool IsOrdered(in Ticket ticket) =>
        !ticket.IsPlain && queues[ticket.Queue].Ordering != KeyOrdering.None && KeyNumberOf(ticket.Seq) != 0;

    /// <summary>The run that blocks the key of a live run; 0 if there is none.</summary>
    public long BlockingRunOf(QueueState queue, long seq) =>
        TryFindKey(queue, KeyNumberOf(seq), out var key) && PeekOrder(key.Number) is { IsBlocked: true } order
            ? order.Head
            : 0;

    /// <summary>Puts a new follow-up before the run that blocks its key.</summary>
    public void Bypass(long followUp, long blocking)
    {
        var isKnown = TryFindHead(blocking, out var slot);
        Invariant.Holds(isKnown && _orders.Peek(slot).NextFollowUp == 0);
        ref var order = ref _orders[slot];
        (order.FollowUp == 0 ? ref order.FollowUp : ref order.NextFollowUp) = followUp;
        _heads.Add(followUp, slot);
    }

    /// <summary>Unblocks a run that has waited for an older run with its unique key, if it is first in line.</summary>
    public void Unblock(long seq)
    {
        if (_heads.TryGet(seq, out var slot) && _orders.Peek(slot).First == seq)
        {
            UnblockFirst(ref _orders[slot]);
        }
    }

    /// <inheritdoc cref="QueueQueries.IsBlocking"/>
    public bool IsBlocking(long seq) => TryFindHead(seq, out var slot) && _orders.Peek(slot).IsBlocked;

    /// <inheritdoc cref="QueueQueries.IsKeyBlocked"/>
    public bool IsKeyBlocked(QueueState queue, ReadOnlySpan<byte> name) =>
        TryFindKey(queue, JobIds.KeyNumberOf(entry.HashKey, queue.Number, name), out var key)
        && PeekOrder(key.Number).IsBlocked;

    /// <summary>Whether a run would block its key by finishing in this state.</summary>
    public bool WouldBlock(long seq, RunState state) =>
        state.IsFinalFailure() && TryFindHead(seq, out var slot) && _orders.Peek(slot).HasStarted
        && queues[_orders.Peek(slot).Queue].Ordering == KeyOrdering.Block;

    /// <summary>Records that a run was leased, or that a finished run was requeued.</summary>
    public void RecordStart(long seq)
    {
        if (TryFindHead(seq, out var slot))
        {
            _orders[slot].HasStarted = true;
            SetBlocked(ref _orders[slot], isBlocked: false);
        }
    }

    /// <summary>Records a run's outcome, which either blocks its key or lets the next run go.</summary>
    public void RecordOutcome(long seq, RunState state)
    {
        if (WouldBlock(seq, state) && TryFindHead(seq, out var slot))
        {
            SetBlocked(ref _orders[slot], isBlocked: true);
        }
        else
        {
            ReleaseHead(seq, isForced: true);
        }
    }

    /// <summary>
    /// Removes a head or a passing follow-up from its place, and lets the next run go. The run must not be in a
    /// subqueue.
    /// </summary>
    /// <param name="seq">The run.</param>
    /// <param name="isForced">Whether a follow-up, or a head that was leased, gives up its place, too.</param>
    public void ReleaseHead(long seq, bool isForced)
    {
        if (_orders.Count == 0 || !_heads.TryGet(seq, out var slot)
            || (!isForced && (_orders.Peek(slot).Head != seq || _orders.Peek(slot).HasStarted)))
        {
            return;
        }

        ref var order = ref _orders[slot];
        var wasFirst = order.First == seq;
        _heads.Remove(seq);
        if (order.Head == seq)
        {
            SetBlocked(ref order, isBlocked: false);
            (order.Head, order.HasStarted) = (0, false);
        }
        else
        {
            (order.FollowUp, order.NextFollowUp) = (wasFirst ? order.NextFollowUp : order.FollowUp, 0);
        }

        if (order is { First: 0, Behind: 0 })
        {
            RemoveOrder(slot);
            return;
        }

        if (order.First == 0)
        {
            while (order.Tickets.First() is var next && (next.Seq == seq || !runs.IsReadyFor(in next)))
            {
                entry.Spend(1);
                order.Tickets.RemoveFirst(pool);
            }

            order.Head = order.Tickets.First().Seq;
            _heads.Add(order.Head, slot);
        }

        if (wasFirst)
        {
            UnblockFirst(ref order);
        }
    }

    /// <summary>Takes a ready run out of the counters if it waits behind a head. Its ticket becomes stale.</summary>
    public bool TryLeaveOrder(QueueState queue, in Ticket ticket)
    {
        if (!IsBehindHead(in ticket))
        {
            return false;
        }

        ref var order = ref OrderOf(ticket.Seq);
        CountBehind(queue, ref order, -1);

        // Without compaction, jobs that are replaced behind a blocked head would grow the list without limit.
        var isWasteful = order.Tickets.Count > (2 * order.Behind) + StaleTicketsMin;
        for (var left = isWasteful ? order.Tickets.Count : 0; left > 0; left--)
        {
            var kept = order.Tickets.RemoveFirst(pool);
            if (runs.IsReadyFor(in kept))
            {
                order.Tickets.Append(pool, in kept);
            }
        }

        return true;
    }

    /// <summary>Removes the tickets of all runs that wait behind a head. Counters are unchanged.</summary>
    public void DrainOrdered(TicketList into)
    {
        for (var slot = _orders.Next(0); slot >= 0; slot = _orders.Next(slot + 1))
        {
            into.TakeAll(ref _orders[slot].Tickets);
        }
    }

    private bool MayStart(in OrderedKeyRow order, long seq) => order.First == seq && !runs.KeyTakeovers.MustWait(seq);

    // Moves the first run from the key's list to its subqueue, if it is ready.
    private void UnblockFirst(ref OrderedKeyRow order)
    {
        if (order.Behind > 0 && runs.Live[order.First] && MayStart(in order, order.First)
            && TakeFirstTicket(ref order) is { } ticket)
        {
            CountBehind(queues[order.Queue], ref order, -1);
            Add(queues[order.Queue], in ticket);
        }
    }

    // A requeued head and a second follow-up can be anywhere in the list, so the whole list is rotated to find them.
    private Ticket? TakeFirstTicket(ref OrderedKeyRow order)
    {
        if (order.Tickets.First() is var front && front.Seq == order.First && runs.IsReadyFor(in front))
        {
            return order.Tickets.RemoveFirst(pool);
        }

        Ticket? found = null;
        for (var left = order.Tickets.Count; left > 0; left--)
        {
            var ticket = order.Tickets.RemoveFirst(pool);
            if (ticket.Seq != order.First)
            {
                order.Tickets.Append(pool, in ticket);
            }
            else if (runs.IsReadyFor(in ticket))
            {
                found = ticket;
            }
        }

        return found;
    }

    private void RemoveOrder(int slot)
    {
        ref var order = ref _orders[slot];
        var queue = queues[order.Queue];
        var isKnown = _keySlots.TryGet(order.Number, out var key);
        Invariant.Holds(isKnown);
        order.Tickets.Clear(pool);
        _orderSlots.Remove(order.Number);
        _orders.Remove(slot);
        RemoveIfIdle(queue, key);
    }

    // Adds a ready run to its key's line. Returns true if it must wait in the key's list.
    private bool TryWaitBehindHead(QueueState queue, int key, in Ticket ticket)
    {
        var number = _keys.Peek(key).Number;
        if (!_orderSlots.TryGet(number, out var slot))
        {
            slot = _orders.Add();
            _orders[slot] = new OrderedKeyRow { Number = number, Head = ticket.Seq, Queue = queue.Number };
            IndexOrder(slot);
        }

        if (MayStart(in _orders.Peek(slot), ticket.Seq))
        {
            return false;
        }

        _orders[slot].Tickets.Append(pool, in ticket);
        CountBehind(queue, ref _orders[slot], 1);
        return true;
    }

    // A stale ticket in a subqueue can match a run that has lost its place and has become ready again.
    private bool IsInSubqueue(in Ticket ticket) => runs.IsReadyFor(in ticket) && !IsBehindHead(in ticket);

    private bool TryFindHead(long seq, out int slot)
    {
        slot = -1;
        return _orders.Count > 0 && _heads.TryGet(seq, out slot) && _orders.Peek(slot).Head == seq;
    }

    // Returns an empty row if the key has no line.
    private OrderedKeyRow PeekOrder(long number) =>
        _orders.Count > 0 && number != 0 && _orderSlots.TryGet(number, out var slot) ? _orders.Peek(slot) : default;

    private ref OrderedKeyRow OrderOf(long seq)
    {
        var isKnown = _orderSlots.TryGet(KeyNumberOf(seq), out var slot);
        Invariant.Holds(isKnown);
        return ref _orders[slot];
    }

    private static void CountBehind(QueueState queue, ref OrderedKeyRow order, int change)
    {
        order.Behind += change;
        queue.Throttled += change;
        queue.Count(RunState.Ready, change);
    }

    private void SetBlocked(ref OrderedKeyRow order, bool isBlocked)
    {
        if (order.IsBlocked != isBlocked)
        {
            order.IsBlocked = isBlocked;
            queues[order.Queue].BlockedKeys += isBlocked ? 1 : -1;
        }
    }

    private void IndexOrder(int slot)
    {
        ref readonly var order = ref _orders.Peek(slot);
        _orderSlots.Add(order.Number, slot);
        foreach (var seq in (ReadOnlySpan<long>)[order.Head, order.FollowUp, order.NextFollowUp])
        {
            if (seq != 0)
            {
                _heads.Add(seq, slot);
            }
        }
    }
}
