using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Strict order per key. Only a key's head enters a subqueue. The other ready runs wait in the key's own list, and
/// count as throttled.
/// </summary>
internal sealed partial class ReadyRuns
{
    private readonly PagedTable<OrderedKeyRow> _orders = new();

    // Map a key's number, and a head's sequence number, to the slot in _orders.
    private readonly SeqIndex _orderSlots = new();
    private readonly SeqIndex _heads = new();

    /// <summary>Whether a ready run waits behind the head of its key.</summary>
    public bool IsBehindHead(in Ticket ticket) =>
        !ticket.IsPlain && _orders.Count > 0 && queues[ticket.Queue].Ordering != KeyOrdering.None
        && KeyNumberOf(ticket.Seq) != 0 && !_heads.TryGet(ticket.Seq, out _);

    /// <inheritdoc cref="QueueQueries.IsBlocking"/>
    public bool IsBlocking(long seq) => TryFindHead(seq, out var slot) && _orders.Peek(slot).IsBlocked;

    /// <inheritdoc cref="QueueQueries.IsKeyBlocked"/>
    public bool IsKeyBlocked(QueueState queue, ReadOnlySpan<byte> name) =>
        TryFindKey(queue, JobIds.KeyNumberOf(entry.HashKey, queue.Number, name), out var key)
        && PeekOrder(key.Number).IsBlocked;

    /// <summary>Whether a run would block its key by finishing in this state.</summary>
    public bool WouldBlock(long seq, RunState state) =>
        state is RunState.Dead or RunState.Unknown && TryFindHead(seq, out var slot) && _orders.Peek(slot).HasStarted
        && queues[_orders.Peek(slot).Queue].Ordering == KeyOrdering.Block;

    /// <summary>Records that a run was leased, or that a finished run was requeued.</summary>
    public void NoteStart(long seq)
    {
        if (TryFindHead(seq, out var slot))
        {
            _orders[slot].HasStarted = true;
            SetBlocked(ref _orders[slot], isBlocked: false);
        }
    }

    /// <summary>Records a run's outcome, which either blocks its key or lets the next run go.</summary>
    public void NoteEnd(long seq, RunState state)
    {
        if (WouldBlock(seq, state) && TryFindHead(seq, out var slot))
        {
            SetBlocked(ref _orders[slot], isBlocked: true);
        }
        else
        {
            GiveUpPlace(seq, isForced: true);
        }
    }

    /// <summary>Lets the next run of a key go if this run is its head. The run must not be in a subqueue.</summary>
    /// <param name="seq">The run.</param>
    /// <param name="isForced">Whether a head that was leased gives up its place, too.</param>
    public void GiveUpPlace(long seq, bool isForced)
    {
        if (!TryFindHead(seq, out var slot) || (_orders.Peek(slot).HasStarted && !isForced))
        {
            return;
        }

        ref var order = ref _orders[slot];
        var queue = queues[order.Queue];
        SetBlocked(ref order, isBlocked: false);
        _heads.Remove(seq);
        if (order.Behind == 0)
        {
            var isKnown = _keySlots.TryGet(order.Number, out var key);
            Invariant.Holds(isKnown);
            order.Tickets.Clear(pool);
            _orderSlots.Remove(order.Number);
            _orders.Remove(slot);
            ForgetIfIdle(queue, key);
            return;
        }

        var next = order.Tickets.RemoveFirst(pool);
        while (next.Seq == seq || !runs.IsReadyFor(in next))
        {
            entry.Spend(1);
            next = order.Tickets.RemoveFirst(pool);
        }

        (order.Head, order.HasStarted) = (next.Seq, false);
        _heads.Add(next.Seq, slot);
        CountBehind(queue, ref order, -1);
        Add(queue, in next);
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
    public void TakeOutOrdered(TicketList into)
    {
        for (var slot = _orders.Next(0); slot >= 0; slot = _orders.Next(slot + 1))
        {
            into.TakeAll(ref _orders[slot].Tickets);
        }
    }

    // Makes a ready run its key's head, or else puts it at the end of the key's list and returns true.
    private bool TryWaitBehindHead(QueueState queue, int key, in Ticket ticket)
    {
        var number = _keys.Peek(key).Number;
        if (!_orderSlots.TryGet(number, out var slot))
        {
            slot = _orders.Add();
            _orders[slot] = new OrderedKeyRow { Number = number, Head = ticket.Seq, Queue = queue.Number };
            IndexOrder(slot);
        }

        if (_orders.Peek(slot).Head == ticket.Seq)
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
        return _orders.Count > 0 && _heads.TryGet(seq, out slot);
    }

    // Returns an empty row if the key has no head.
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
        _orderSlots.Add(_orders.Peek(slot).Number, slot);
        _heads.Add(_orders.Peek(slot).Head, slot);
    }
}
