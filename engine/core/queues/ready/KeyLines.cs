using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Strict order per key. Only a key's first run enters a subqueue. The other ready runs wait in the key's own list,
/// and count as throttled. So does the first run while it waits for an older run with its unique key.
/// </summary>
internal sealed class KeyLines(
    ApplyContext entry, ChunkPool pool, RunTable runs, QueueTable queues, SavedStateTable savedStates,
    FairnessKeys keys) : IDisposable
{
    // Map a key's number, and the sequence number of a head or a passing follow-up, to the slot in Rows.
    private readonly SeqIndex _slotByKeyHash = new();
    private readonly SeqIndex _slotByHeadSeq = new();

    public PagedTable<OrderedKeyRow> Rows { get; } = new();

    public bool HasOrderedKeys => Rows.Count > 0;

    /// <summary>A key's line; an empty row if it has none.</summary>
    public OrderedKeyRow Peek(long keyHash) =>
        Rows.Count > 0 && keyHash != 0 && _slotByKeyHash.TryGetSlot(keyHash, out var slot)
            ? Rows.GetReadOnly(slot)
            : default;

    /// <summary>Whether a ready run waits in the list of its key.</summary>
    public bool IsWaitingBehindHead(in Ticket ticket) => Rows.Count > 0 && HasOrderedKey(in ticket)
        && !(_slotByHeadSeq.TryGetSlot(ticket.Seq, out var slot)
            && CanStartInOrder(in Rows.GetReadOnly(slot), ticket.Seq));

    /// <summary>Whether a live run has a key in an ordered queue.</summary>
    public bool HasOrderedKey(in Ticket ticket) =>
        !ticket.IsPlain && queues[ticket.Queue].Ordering != KeyOrdering.None && keys.GetHash(ticket.Seq) != 0;

    /// <summary>
    /// Whether a run has an ordered key, and even waits in its line for an older run with its unique key. It must not
    /// get ahead of that run, or of its children, because they could then never start.
    /// </summary>
    public bool JoinsLineWhenDue(in Ticket ticket) => HasOrderedKey(in ticket)
        && !(runs.KeyTakeovers.TryFindByNewerRun(ticket.Seq, out var takeover) && takeover.NewerMustWait
            && savedStates.HasBegun(takeover.OlderRunSeq)
            && !(Peek(keys.GetHash(ticket.Seq)) is { HasHeadStarted: true } line
                && line.HeadSeq == takeover.OlderRunSeq));

    /// <summary>Whether a live run cannot start, because this finished run blocks its key.</summary>
    public bool IsBlockedBy(long seq, long blocking) =>
        Peek(keys.GetHash(seq)) is { IsBlocked: true } line && line.HeadSeq == blocking
        && !_slotByHeadSeq.TryGetSlot(seq, out _);

    /// <summary>The run that blocks the key of a live run; 0 if there is none.</summary>
    public long FindBlockingRun(QueueState queue, long seq) =>
        keys.TryFind(queue, keys.GetHash(seq), out var key) && Peek(key.KeyHash) is { IsBlocked: true } order
            ? order.HeadSeq
            : 0;

    /// <summary>The run that is first in line for a key of an ordered queue; 0 if there is none.</summary>
    public long FindFirstInLine(QueueState queue, long keyHash) =>
        keys.TryFind(queue, keyHash, out var key) ? Peek(key.KeyHash).LeasableSeq : 0;

    /// <summary>The run that is first in line for the key of a live run; 0 if there is none.</summary>
    public long FindFirstInLine(long seq) => Peek(keys.GetHash(seq)).LeasableSeq;

    /// <summary>Puts a new follow-up before the run that blocks its key.</summary>
    public void LetFollowUpBypass(long followUp, long blocking)
    {
        var isKnown = TryFindHead(blocking, out var slot);
        Invariant.Holds(isKnown && Rows.GetReadOnly(slot).NextBypassingFollowUpSeq == 0);
        ref var order = ref Rows[slot];
        (order.BypassingFollowUpSeq == 0 ? ref order.BypassingFollowUpSeq : ref order.NextBypassingFollowUpSeq) =
            followUp;
        _slotByHeadSeq.Add(followUp, slot);
    }

    /// <summary>Takes a ready run out of its key's list, if it is first in line and may start.</summary>
    public Ticket? TakeIfFirstInLine(long seq) =>
        _slotByHeadSeq.TryGetSlot(seq, out var slot) && Rows.GetReadOnly(slot).LeasableSeq == seq
            ? TakeHead(ref Rows[slot])
            : null;

    /// <summary>Whether a dead or unknown run blocks its key.</summary>
    public bool IsBlockingKey(long seq) => TryFindHead(seq, out var slot) && Rows.GetReadOnly(slot).IsBlocked;

    /// <summary>Whether a run would block its key by finishing in this state.</summary>
    public bool WouldBlockKey(long seq, RunState state) =>
        state.IsFinalFailure() && TryFindHead(seq, out var slot) && Rows.GetReadOnly(slot).HasHeadStarted
        && queues[Rows.GetReadOnly(slot).QueueId].Ordering == KeyOrdering.Block;

    /// <summary>Records that a run was leased, or that a finished run was requeued.</summary>
    public void MarkHeadStarted(long seq)
    {
        if (TryFindHead(seq, out var slot))
        {
            Rows[slot].HasHeadStarted = true;
            SetKeyBlocked(ref Rows[slot], isBlocked: false);
        }
    }

    /// <summary>Blocks a run's key if its outcome requires that.</summary>
    public bool TryBlockKey(long seq, RunState state)
    {
        if (!WouldBlockKey(seq, state) || !TryFindHead(seq, out var slot))
        {
            return false;
        }

        SetKeyBlocked(ref Rows[slot], isBlocked: true);
        return true;
    }

    /// <summary>See <see cref="ReadyRuns.ReleaseKeyHead"/>. Returns the run that may start now, if any.</summary>
    public Ticket? ReleaseHead(long seq, bool isForced, out int emptiedKey)
    {
        emptiedKey = FairnessKeys.NoKey;
        if (Rows.Count == 0 || !_slotByHeadSeq.TryGetSlot(seq, out var slot)
            || (!isForced && (Rows.GetReadOnly(slot).HeadSeq != seq || Rows.GetReadOnly(slot).HasHeadStarted)))
        {
            return null;
        }

        ref var order = ref Rows[slot];
        var wasFirst = order.LeasableSeq == seq;
        _slotByHeadSeq.Remove(seq);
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
            var isKnown = keys.TryGetSlot(order.KeyHash, out emptiedKey);
            Invariant.Holds(isKnown);
            order.WaitingTickets.Clear(pool);
            _slotByKeyHash.Remove(order.KeyHash);
            Rows.Remove(slot);
            return null;
        }

        if (order.LeasableSeq == 0)
        {
            while (order.WaitingTickets.First() is var next && (next.Seq == seq || !runs.IsReadyTicketValid(in next)))
            {
                entry.SpendWorkUnits(1);
                order.WaitingTickets.RemoveFirst(pool);
            }

            order.HeadSeq = order.WaitingTickets.First().Seq;
            _slotByHeadSeq.Add(order.HeadSeq, slot);
        }

        return wasFirst ? TakeHead(ref order) : null;
    }

    /// <summary>Adds a ready run to its key's line. Returns true if it must wait in the key's list.</summary>
    public bool TryWaitBehindHead(QueueState queue, int key, in Ticket ticket)
    {
        var keyHash = keys.Peek(key).KeyHash;
        if (!_slotByKeyHash.TryGetSlot(keyHash, out var slot))
        {
            slot = Rows.Add();
            Rows[slot] = new OrderedKeyRow { KeyHash = keyHash, HeadSeq = ticket.Seq, QueueId = queue.Number };
            IndexOrderedKey(slot);
        }

        if (CanStartInOrder(in Rows.GetReadOnly(slot), ticket.Seq))
        {
            return false;
        }

        Rows[slot].WaitingTickets.Append(pool, in ticket);
        AdjustWaitingCount(queue, ref Rows[slot], 1);
        return true;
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
        var isWasteful = Subqueues.IsWasteful(in order.WaitingTickets, order.WaitingCount);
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
    public void DrainTickets(TicketList into)
    {
        for (var slot = Rows.FindNextUsedSlot(0); slot >= 0; slot = Rows.FindNextUsedSlot(slot + 1))
        {
            into.TakeAll(ref Rows[slot].WaitingTickets);
        }
    }

    /// <summary>Returns a waiting run to its key's list after <see cref="DrainTickets"/>.</summary>
    public void ReinsertTicket(in Ticket ticket) => GetOrderedKey(ticket.Seq).WaitingTickets.Append(pool, in ticket);

    public void SerializeFields(ref SnapshotFields fields) => fields.Serialize(Rows, pool, IndexOrderedKey);

    public void Dispose()
    {
        Rows.Dispose();
        _slotByKeyHash.Dispose();
        _slotByHeadSeq.Dispose();
    }

    private bool CanStartInOrder(in OrderedKeyRow order, long seq) =>
        order.LeasableSeq == seq && !runs.KeyTakeovers.MustWaitForOlderRun(seq);

    private Ticket? TakeHead(ref OrderedKeyRow order)
    {
        if (order.WaitingCount == 0 || !runs.LiveSeqs[order.LeasableSeq]
            || !CanStartInOrder(in order, order.LeasableSeq) || TakeFirstTicket(ref order) is not { } ticket)
        {
            return null;
        }

        AdjustWaitingCount(queues[order.QueueId], ref order, -1);
        return ticket;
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

    private bool TryFindHead(long seq, out int slot)
    {
        slot = -1;
        return Rows.Count > 0 && _slotByHeadSeq.TryGetSlot(seq, out slot)
            && Rows.GetReadOnly(slot).HeadSeq == seq;
    }

    private ref OrderedKeyRow GetOrderedKey(long seq)
    {
        var isKnown = _slotByKeyHash.TryGetSlot(keys.GetHash(seq), out var slot);
        Invariant.Holds(isKnown);
        return ref Rows[slot];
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
        ref readonly var order = ref Rows.GetReadOnly(slot);
        _slotByKeyHash.Add(order.KeyHash, slot);
        foreach (var seq in
            (ReadOnlySpan<long>)[order.HeadSeq, order.BypassingFollowUpSeq, order.NextBypassingFollowUpSeq])
        {
            if (seq != 0)
            {
                _slotByHeadSeq.Add(seq, slot);
            }
        }
    }
}
