using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Strict order per key. Only a key's first run enters a subqueue. The other ready runs wait in the key's own list,
/// and count as throttled. So does the first run while it waits for an older run with its unique key.
/// </summary>
internal sealed partial class ReadyRuns
{
    private readonly PagedTable<OrderedKeyRow> _orderedKeys = new();

    // Map a key's number, and the sequence number of a head or a passing follow-up, to the slot in _orders.
    private readonly SeqIndex _orderedSlotByKeyHash = new();
    private readonly SeqIndex _orderedSlotByHeadSeq = new();

    public bool HasOrderedKeys => _orderedKeys.Count > 0;

    /// <summary>Whether a ready run waits in the list of its key.</summary>
    public bool IsWaitingBehindHead(in Ticket ticket) => _orderedKeys.Count > 0 && HasOrderedKey(in ticket)
        && !(_orderedSlotByHeadSeq.TryGetSlot(ticket.Seq, out var slot)
            && CanStartInOrder(in _orderedKeys.GetReadOnly(slot), ticket.Seq));

    /// <summary>Whether a live run has a key in an ordered queue.</summary>
    public bool HasOrderedKey(in Ticket ticket) =>
        !ticket.IsPlain && queues[ticket.Queue].Ordering != KeyOrdering.None && GetKeyHash(ticket.Seq) != 0;

    /// <summary>
    /// Whether a run has an ordered key, and even waits in its line for an older run with its unique key. It must not
    /// get ahead of that run, or of its children, because they could then never start.
    /// </summary>
    public bool JoinsLineWhenDue(in Ticket ticket) => HasOrderedKey(in ticket)
        && !(runs.KeyTakeovers.TryFindByNewerRun(ticket.Seq, out var takeover) && takeover.NewerMustWait
            && savedStates.HasBegun(takeover.OlderRunSeq)
            && !(PeekOrderedKey(GetKeyHash(ticket.Seq)) is { HasHeadStarted: true } line
                && line.HeadSeq == takeover.OlderRunSeq));

    /// <summary>Whether a live run cannot start, because this finished run blocks its key.</summary>
    public bool IsBlockedBy(long seq, long blocking) =>
        PeekOrderedKey(GetKeyHash(seq)) is { IsBlocked: true } line && line.HeadSeq == blocking
        && !_orderedSlotByHeadSeq.TryGetSlot(seq, out _);

    /// <summary>The run that blocks the key of a live run; 0 if there is none.</summary>
    public long FindBlockingRun(QueueState queue, long seq) =>
        TryFindKey(queue, GetKeyHash(seq), out var key) && PeekOrderedKey(key.KeyHash) is { IsBlocked: true } order
            ? order.HeadSeq
            : 0;

    /// <summary>The run that is first in line for a key of an ordered queue; 0 if there is none.</summary>
    public long FindFirstInLine(QueueState queue, long keyHash) =>
        TryFindKey(queue, keyHash, out var key) ? PeekOrderedKey(key.KeyHash).LeasableSeq : 0;

    /// <summary>The run that is first in line for the key of a live run; 0 if there is none.</summary>
    public long FindFirstInLine(long seq) => PeekOrderedKey(GetKeyHash(seq)).LeasableSeq;

    /// <summary>Puts a new follow-up before the run that blocks its key.</summary>
    public void LetFollowUpBypass(long followUp, long blocking)
    {
        var isKnown = TryFindHead(blocking, out var slot);
        Invariant.Holds(isKnown && _orderedKeys.GetReadOnly(slot).NextBypassingFollowUpSeq == 0);
        ref var order = ref _orderedKeys[slot];
        (order.BypassingFollowUpSeq == 0 ? ref order.BypassingFollowUpSeq : ref order.NextBypassingFollowUpSeq) =
            followUp;
        _orderedSlotByHeadSeq.Add(followUp, slot);
    }

    /// <summary>Unblocks a run that has waited for an older run with its unique key, if it is first in line.</summary>
    public void UnblockRunIfFirstInLine(long seq)
    {
        if (_orderedSlotByHeadSeq.TryGetSlot(seq, out var slot) && _orderedKeys.GetReadOnly(slot).LeasableSeq == seq)
        {
            MoveHeadToSubqueue(ref _orderedKeys[slot]);
        }
    }

    /// <inheritdoc cref="QueueQueries.IsRunBlockingKey"/>
    public bool IsBlockingKey(long seq) => TryFindHead(seq, out var slot) && _orderedKeys.GetReadOnly(slot).IsBlocked;

    /// <inheritdoc cref="QueueQueries.IsKeyBlocked"/>
    public bool IsKeyBlocked(QueueState queue, ReadOnlySpan<byte> name) =>
        TryFindKey(queue, JobIds.ComputeKeyHash(entry.HashKey, queue.Number, name), out var key)
        && PeekOrderedKey(key.KeyHash).IsBlocked;

    /// <summary>Whether a run would block its key by finishing in this state.</summary>
    public bool WouldBlockKey(long seq, RunState state) =>
        state.IsFinalFailure() && TryFindHead(seq, out var slot) && _orderedKeys.GetReadOnly(slot).HasHeadStarted
        && queues[_orderedKeys.GetReadOnly(slot).QueueId].Ordering == KeyOrdering.Block;

    /// <summary>Records that a run was leased, or that a finished run was requeued.</summary>
    public void MarkHeadStarted(long seq)
    {
        if (TryFindHead(seq, out var slot))
        {
            _orderedKeys[slot].HasHeadStarted = true;
            SetKeyBlocked(ref _orderedKeys[slot], isBlocked: false);
        }
    }

    /// <summary>Records a run's outcome, which either blocks its key or lets the next run go.</summary>
    public void BlockOrReleaseKey(long seq, RunState state)
    {
        if (WouldBlockKey(seq, state) && TryFindHead(seq, out var slot))
        {
            SetKeyBlocked(ref _orderedKeys[slot], isBlocked: true);
        }
        else
        {
            ReleaseKeyHead(seq, isForced: true);
        }
    }

    /// <summary>
    /// Removes a head or a passing follow-up from its place, and lets the next run go. The run must not be in a
    /// subqueue.
    /// </summary>
    /// <param name="seq">The run.</param>
    /// <param name="isForced">Whether a follow-up, or a head that was leased, gives up its place, too.</param>
    public void ReleaseKeyHead(long seq, bool isForced)
    {
        if (_orderedKeys.Count == 0 || !_orderedSlotByHeadSeq.TryGetSlot(seq, out var slot)
            || (!isForced
                && (_orderedKeys.GetReadOnly(slot).HeadSeq != seq || _orderedKeys.GetReadOnly(slot).HasHeadStarted)))
        {
            return;
        }

        ref var order = ref _orderedKeys[slot];
        var wasFirst = order.LeasableSeq == seq;
        _orderedSlotByHeadSeq.Remove(seq);
        if (order.HeadSeq == seq)
        {
            SetKeyBlocked(ref order, isBlocked: false);
            (order.HeadSeq, order.HasHeadStarted) = (0, false);
        }
        else
        {
            (order.BypassingFollowUpSeq, order.NextBypassingFollowUpSeq) =
                (wasFirst ? order.NextBypassingFollowUpSeq : order.BypassingFollowUpSeq, 0);
        }

        if (order is { LeasableSeq: 0, WaitingCount: 0 })
        {
            RemoveOrderedKey(slot);
            return;
        }

        if (order.LeasableSeq == 0)
        {
            while (order.WaitingTickets.First() is var next && (next.Seq == seq || !runs.IsReadyTicketValid(in next)))
            {
                entry.SpendWorkUnits(1);
                order.WaitingTickets.RemoveFirst(pool);
            }

            order.HeadSeq = order.WaitingTickets.First().Seq;
            _orderedSlotByHeadSeq.Add(order.HeadSeq, slot);
        }

        if (wasFirst)
        {
            MoveHeadToSubqueue(ref order);
        }
    }

    /// <summary>Takes a ready run out of the counters if it waits behind a head. Its ticket becomes stale.</summary>
    public bool TryRemoveWaitingRun(QueueState queue, in Ticket ticket)
    {
        if (!IsWaitingBehindHead(in ticket))
        {
            return false;
        }

        ref var order = ref GetOrderedKey(ticket.Seq);
        AdjustWaitingCount(queue, ref order, -1);

        // Without compaction, jobs that are replaced behind a blocked head would grow the list without limit.
        var isWasteful = order.WaitingTickets.Count > (2 * order.WaitingCount) + MinStaleTicketsToCompact;
        for (var left = isWasteful ? order.WaitingTickets.Count : 0; left > 0; left--)
        {
            var kept = order.WaitingTickets.RemoveFirst(pool);
            if (runs.IsReadyTicketValid(in kept))
            {
                order.WaitingTickets.Append(pool, in kept);
            }
        }

        return true;
    }

    /// <summary>Removes the tickets of all runs that wait behind a head. Counters are unchanged.</summary>
    public void DrainOrderedTickets(TicketList into)
    {
        for (var slot = _orderedKeys.FindNextUsedSlot(0); slot >= 0; slot = _orderedKeys.FindNextUsedSlot(slot + 1))
        {
            into.TakeAll(ref _orderedKeys[slot].WaitingTickets);
        }
    }

    private bool CanStartInOrder(in OrderedKeyRow order, long seq) =>
        order.LeasableSeq == seq && !runs.KeyTakeovers.MustWaitForOlderRun(seq);

    // Moves the first run from the key's list to its subqueue, if it is ready.
    private void MoveHeadToSubqueue(ref OrderedKeyRow order)
    {
        if (order.WaitingCount > 0 && runs.LiveSeqs[order.LeasableSeq] && CanStartInOrder(in order, order.LeasableSeq)
            && TakeFirstTicket(ref order) is { } ticket)
        {
            AdjustWaitingCount(queues[order.QueueId], ref order, -1);
            AddRun(queues[order.QueueId], in ticket);
        }
    }

    // A requeued head and a second follow-up can be anywhere in the list, so the whole list is rotated to find them.
    private Ticket? TakeFirstTicket(ref OrderedKeyRow order)
    {
        if (order.WaitingTickets.First() is var front && front.Seq == order.LeasableSeq
            && runs.IsReadyTicketValid(in front))
        {
            return order.WaitingTickets.RemoveFirst(pool);
        }

        Ticket? found = null;
        for (var left = order.WaitingTickets.Count; left > 0; left--)
        {
            var ticket = order.WaitingTickets.RemoveFirst(pool);
            if (ticket.Seq != order.LeasableSeq)
            {
                order.WaitingTickets.Append(pool, in ticket);
            }
            else if (runs.IsReadyTicketValid(in ticket))
            {
                found = ticket;
            }
        }

        return found;
    }

    private void RemoveOrderedKey(int slot)
    {
        ref var order = ref _orderedKeys[slot];
        var queue = queues[order.QueueId];
        var isKnown = _keySlotByHash.TryGetSlot(order.KeyHash, out var key);
        Invariant.Holds(isKnown);
        order.WaitingTickets.Clear(pool);
        _orderedSlotByKeyHash.Remove(order.KeyHash);
        _orderedKeys.Remove(slot);
        RemoveKeyIfIdle(queue, key);
    }

    // Adds a ready run to its key's line. Returns true if it must wait in the key's list.
    private bool TryWaitBehindHead(QueueState queue, int key, in Ticket ticket)
    {
        var keyHash = _keyRows.GetReadOnly(key).KeyHash;
        if (!_orderedSlotByKeyHash.TryGetSlot(keyHash, out var slot))
        {
            slot = _orderedKeys.Add();
            _orderedKeys[slot] = new OrderedKeyRow { KeyHash = keyHash, HeadSeq = ticket.Seq, QueueId = queue.Number };
            IndexOrderedKey(slot);
        }

        if (CanStartInOrder(in _orderedKeys.GetReadOnly(slot), ticket.Seq))
        {
            return false;
        }

        _orderedKeys[slot].WaitingTickets.Append(pool, in ticket);
        AdjustWaitingCount(queue, ref _orderedKeys[slot], 1);
        return true;
    }

    // A stale ticket in a subqueue can match a run that has lost its place and has become ready again.
    private bool IsInSubqueue(in Ticket ticket) =>
        runs.IsReadyTicketValid(in ticket) && !IsWaitingBehindHead(in ticket);

    private bool TryFindHead(long seq, out int slot)
    {
        slot = -1;
        return _orderedKeys.Count > 0 && _orderedSlotByHeadSeq.TryGetSlot(seq, out slot)
            && _orderedKeys.GetReadOnly(slot).HeadSeq == seq;
    }

    // Returns an empty row if the key has no line.
    private OrderedKeyRow PeekOrderedKey(long keyHash) =>
        _orderedKeys.Count > 0 && keyHash != 0 && _orderedSlotByKeyHash.TryGetSlot(keyHash, out var slot)
            ? _orderedKeys.GetReadOnly(slot)
            : default;

    private ref OrderedKeyRow GetOrderedKey(long seq)
    {
        var isKnown = _orderedSlotByKeyHash.TryGetSlot(GetKeyHash(seq), out var slot);
        Invariant.Holds(isKnown);
        return ref _orderedKeys[slot];
    }

    private static void AdjustWaitingCount(QueueState queue, ref OrderedKeyRow order, int delta)
    {
        order.WaitingCount += delta;
        queue.KeyThrottledRunCount += delta;
        queue.AdjustRunCount(RunState.Ready, delta);
    }

    private void SetKeyBlocked(ref OrderedKeyRow order, bool isBlocked)
    {
        if (order.IsBlocked != isBlocked)
        {
            order.IsBlocked = isBlocked;
            queues[order.QueueId].BlockedKeyCount += isBlocked ? 1 : -1;
        }
    }

    private void IndexOrderedKey(int slot)
    {
        ref readonly var order = ref _orderedKeys.GetReadOnly(slot);
        _orderedSlotByKeyHash.Add(order.KeyHash, slot);
        foreach (var seq in
            (ReadOnlySpan<long>)[order.HeadSeq, order.BypassingFollowUpSeq, order.NextBypassingFollowUpSeq])
        {
            if (seq != 0)
            {
                _orderedSlotByHeadSeq.Add(seq, slot);
            }
        }
    }
}
