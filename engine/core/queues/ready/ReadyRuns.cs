using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Due runs waiting for a worker. A queue has one subqueue per fairness key, one for runs without a key, and one for
/// released runs. Subqueues are served round-robin. Each part depends only on the parts that are created before it.
/// </summary>
internal sealed class ReadyRuns : ISnapshotPart, IDisposable
{
    private const int NoKey = FairnessKeys.NoKey;

    private readonly ApplyContext _entry;
    private readonly ChunkPool _pool;
    private readonly RunTable _runs;
    private readonly QueueTable _queues;
    private readonly WaitTable _waits;

    public ReadyRuns(
        ApplyContext entry, ChunkPool pool, RunTable runs, QueueTable queues, KeySettingsTable keySettings,
        WaitTable waits, SavedStateTable savedStates)
    {
        (_entry, _pool, _runs, _queues, _waits) = (entry, pool, runs, queues, waits);
        Keys = new FairnessKeys(entry, runs);
        Lines = new KeyLines(entry, pool, runs, queues, savedStates, Keys);
        Subqueues = new Subqueues(entry, pool, runs, Keys, Lines);
        RoundRobin = new RoundRobin(queues, Keys, Subqueues);
        Throttles = new Throttles(entry, runs, queues, Keys, Lines, Subqueues, RoundRobin);
        LimitUpdater = new LimitUpdater(entry, queues, keySettings, Keys, RoundRobin, Throttles);
    }

    public FairnessKeys Keys { get; }
    public KeyLines Lines { get; }
    public Subqueues Subqueues { get; }
    public RoundRobin RoundRobin { get; }
    public Throttles Throttles { get; }
    public LimitUpdater LimitUpdater { get; }

    /// <summary>
    /// Whether a due run is parked in the timing wheel with the maximum due time. It waits for its dependencies, its
    /// children, capacity, or an older run with the same unique key. For the last case, see
    /// <see cref="KeyLines.JoinsLineWhenDue"/>.
    /// </summary>
    public static bool IsParked(in RunRow run) => run.State == RunState.Scheduled && run.DueMs == Ticket.MaxDue;

    public void AddRun(QueueState queue, in Ticket ticket, bool isReturned = false)
    {
        Invariant.Holds(ticket.Queue == queue.Number);
        if (_waits.HoldsDueRun(ticket.Seq)
            || (!ticket.IsPlain && _runs.KeyTakeovers.MustWaitForOlderRun(ticket.Seq)
                && !Lines.JoinsLineWhenDue(in ticket)))
        {
            Park(queue, in ticket);
            return;
        }

        var wasGrantable = queue.LeasableCount > 0;
        var key = Keys.GetOrAddSlot(queue, in ticket);
        if (key != NoKey && queue.Ordering != KeyOrdering.None && Lines.TryWaitBehindHead(queue, key, in ticket))
        {
            return;
        }

        queue.AdjustRunCount(RunState.Ready, 1);
        if (key != NoKey)
        {
            Keys[key].ReadyCount++;
            queue.KeyThrottledRunCount += Keys[key].IsThrottled ? 1 : 0;
        }

        ref var band = ref queue.GetOrCreateBand(ticket.Priority, Subqueues.Rows);
        var keepsOrder = key != NoKey && _entry.Rules.KeepsOrderOfReturnedRuns;
        if (!isReturned || (keepsOrder && Keys.Peek(key).IsThrottled))
        {
            Enqueue(queue, key, in ticket, atFront: isReturned);
        }
        else if (keepsOrder)
        {
            Subqueues.PrependTickets(band.RequeuedSubqueueSlot, [ticket], ReturnMark.Unsorted);
        }
        else
        {
            Subqueues[band.RequeuedSubqueueSlot].Tickets.Append(_pool, in ticket);
        }

        Throttles.NotifyIfGrantable(queue, wasGrantable);
    }

    /// <summary>
    /// Adds a list of plain jobs that were due in the same minute. The list is appended in constant time, because plain
    /// jobs have no row or fairness key to update.
    /// </summary>
    /// <param name="liveCount">How many of the tickets belong to live runs.</param>
    public void AddPlainRuns(QueueState queue, int priority, TicketList tickets, long liveCount)
    {
        Invariant.Holds(liveCount <= tickets.Count);
        var wasGrantable = queue.LeasableCount > 0;
        queue.ReadyCount += liveCount;
        ref var band = ref queue.GetOrCreateBand(priority, Subqueues.Rows);
        Subqueues.CompactIfWasteful(band.UnkeyedSubqueueSlot, queue.ReadyCount);
        Subqueues[band.UnkeyedSubqueueSlot].Tickets.TakeAll(tickets);
        RoundRobin.Add(queue, band.UnkeyedSubqueueSlot);
        Throttles.NotifyIfGrantable(queue, wasGrantable);
    }

    /// <summary>Re-enqueues a ready run after <see cref="Subqueues.DrainTickets"/>.</summary>
    public void ReinsertTicket(QueueState queue, in Ticket ticket)
    {
        if (Lines.IsWaitingBehindHead(in ticket))
        {
            Lines.ReinsertTicket(ticket.With(ReturnMark.None));
            return;
        }

        Enqueue(queue, Keys.GetOrAddSlot(queue, in ticket), ticket.With(ReturnMark.None));
    }

    /// <summary>
    /// Removes a run from the counters. Its ticket is dropped lazily when it reaches the head of its subqueue.
    /// </summary>
    public void DecrementReadyCounts(QueueState queue, int key)
    {
        queue.AdjustRunCount(RunState.Ready, -1);
        if (key != NoKey)
        {
            Keys[key].ReadyCount--;
            queue.KeyThrottledRunCount -= Keys[key].IsThrottled ? 1 : 0;
            Invariant.Holds(Keys[key].ReadyCount >= 0);
            Throttles.RemoveKeyIfIdle(queue, key);
        }

        if (queue.ReadyCount == 0)
        {
            DropStaleTickets(queue);
        }
    }

    /// <summary>Like <see cref="DecrementReadyCounts"/>, for a run that is removed without a lease.</summary>
    public void RemoveRunAndCompact(QueueState queue, int key)
    {
        foreach (var subqueue in Subqueues.ListFrom(key == NoKey ? -1 : Keys[key].FirstSubqueueSlot))
        {
            Subqueues.CompactIfWasteful(subqueue, Keys[key].ReadyCount);
        }

        foreach (ref readonly var band in queue.ReadOnlyRow.BandsByPriority[..])
        {
            if (band.IsCreated)
            {
                Subqueues.CompactIfWasteful(band.RequeuedSubqueueSlot, queue.ReadOnlyRow.ReadyCount);
                Subqueues.CompactIfWasteful(band.UnkeyedSubqueueSlot, queue.ReadOnlyRow.ReadyCount);
            }
        }

        DecrementReadyCounts(queue, key);
    }

    /// <summary>Unblocks a run that has waited for an older run with its unique key, if it is first in line.</summary>
    public void UnblockRunIfFirstInLine(long seq) => AddHead(Lines.TakeIfFirstInLine(seq));

    /// <summary>Records a run's outcome, which either blocks its key or lets the next run go.</summary>
    public void BlockOrReleaseKey(long seq, RunState state)
    {
        if (!Lines.TryBlockKey(seq, state))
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
        AddHead(Lines.ReleaseHead(seq, isForced, out var key));
        if (key != NoKey)
        {
            Throttles.RemoveKeyIfIdle(_queues[Keys.Peek(key).QueueId], key);
        }
    }

    /// <summary>
    /// Finds a queue's next run: the first run with the highest priority. With priority aging
    /// (<see cref="QueueView.PriorityAgingMs"/>), a lower-priority run that has waited long enough goes first.
    /// </summary>
    /// <returns>False if there is none, or if this log entry's work budget ran out during the search.</returns>
    public bool TryFindNextRun(QueueState queue, out NextRun next)
    {
        var bestRank = long.MaxValue;
        next = default;

        // Without aging, use a step larger than any possible wait, so that priority always wins.
        var stepMs = queue.PriorityAgingMs > 0 ? queue.PriorityAgingMs : Ticket.MaxDue + 1;
        for (var priority = 0; priority < Limits.PriorityCount && priority * stepMs < bestRank; priority++)
        {
            if (queue[priority].IsCreated && TryFindNextRunInBand(queue, priority, out var candidate))
            {
                var readyMs = Math.Min(candidate.Ticket.Due, queue.PriorityAgingMs > 0
                    ? RoundRobin.GetOldestHeadMs(queue, priority, dropsStaleTickets: true)
                    : long.MaxValue);
                if (readyMs + (priority * stepMs) < bestRank)
                {
                    bestRank = readyMs + (priority * stepMs);
                    next = candidate;
                }
            }
        }

        return bestRank < long.MaxValue && _entry.WorkUnitsLeft > 0;
    }

    /// <summary>Removes a run from its subqueue, after <see cref="TryFindNextRun"/>.</summary>
    public void DequeueRun(QueueState queue, in NextRun next)
    {
        Invariant.Holds(Subqueues[next.SubqueueSlot].Tickets.First() == next.Ticket);
        Subqueues[next.SubqueueSlot].Tickets.RemoveFirst(_pool);
        if (next.SubqueueSlot != queue[next.Ticket.Priority].RequeuedSubqueueSlot)
        {
            RoundRobin.ChargeRunToTurn(queue, next.Ticket.Priority, next.SubqueueSlot);
        }
    }

    /// <summary>Queues must be read first: the timers of throttled queues are derived from their rows.</summary>
    public void SerializeFields(ref SnapshotFields fields)
    {
        Keys.SerializeFields(ref fields);
        LimitUpdater.SerializeFields(ref fields);
        fields.Serialize(Subqueues.Rows, _pool);
        Lines.SerializeFields(ref fields);
        RoundRobin.SerializeFields(ref fields);
        if (fields.IsReading)
        {
            Throttles.RestoreTimers();
        }
    }

    public void Dispose()
    {
        Keys.Dispose();
        Subqueues.Rows.Dispose();
        Lines.Dispose();
    }

    private void AddHead(Ticket? head)
    {
        if (head is { } ticket)
        {
            AddRun(_queues[ticket.Queue], in ticket);
        }
    }

    private void Park(QueueState queue, in Ticket ticket)
    {
        var slot = _runs.FindOrAddRow(in ticket);
        ref var changed = ref _runs.EditRow(slot);
        changed.State = RunState.Scheduled;
        changed.DueMs = Ticket.MaxDue;
        _queues.AdjustScheduledCount(queue, changed.DueMs, 1);
        _runs.TimingWheel.Insert(changed.Ticket);
    }

    // A key's returned runs go to the front, so that they keep their original order, before the key's other runs.
    private void Enqueue(QueueState queue, int key, in Ticket ticket, bool atFront = false)
    {
        ref var band = ref queue.GetOrCreateBand(ticket.Priority, Subqueues.Rows);
        var subqueue = key == NoKey ? band.UnkeyedSubqueueSlot : Subqueues.GetOrAdd(key, ticket.Priority);
        if (atFront)
        {
            Subqueues.PrependTickets(subqueue, [ticket], ReturnMark.Unsorted);
        }
        else
        {
            Subqueues[subqueue].Tickets.Append(_pool, in ticket);
        }

        if (key == NoKey || !Keys.Peek(key).IsThrottled)
        {
            RoundRobin.Add(queue, subqueue);
        }
    }

    // Whether a run in the requeued subqueue could overtake returned runs that wait in its key's subqueue.
    private bool MustJoinReturnedRuns(int key, in Ticket ticket) =>
        ticket.ReturnMark != ReturnMark.None
        && Subqueues.TryPeekValidTicket(Subqueues.GetOrAdd(key, ticket.Priority), out var first)
        && first.ReturnMark != ReturnMark.None;

    /// <summary>
    /// Frees all tickets of a queue that has no ready runs. Any tickets still in such a queue are stale, left behind by
    /// runs that finished or moved.
    /// </summary>
    private void DropStaleTickets(QueueState queue)
    {
        Invariant.Holds(queue.KeyThrottledRunCount == 0);
        foreach (ref readonly var band in queue.ReadOnlyRow.BandsByPriority[..])
        {
            if (band.IsCreated)
            {
                Subqueues[band.RequeuedSubqueueSlot].Tickets.Clear(_pool);
                Subqueues[band.UnkeyedSubqueueSlot].Tickets.Clear(_pool);
                RoundRobin.Remove(queue, band.UnkeyedSubqueueSlot);
            }
        }

        while (queue.FirstSkippedSubqueueSlot > 0)
        {
            queue.FirstSkippedSubqueueSlot = Subqueues.Remove(queue.FirstSkippedSubqueueSlot);
        }
    }

    private bool TryFindNextRunInBand(QueueState queue, int priority, out NextRun next)
    {
        ref var band = ref queue[priority];
        while (Subqueues.TryPeekNextTicket(band.RequeuedSubqueueSlot, out var head))
        {
            var key = Keys.GetOrAddSlot(queue, in head);
            if (Throttles.TryPassKeyLimits(queue, key) && !MustJoinReturnedRuns(key, in head))
            {
                next = new NextRun(band.RequeuedSubqueueSlot, head);
                return true;
            }

            // The run cannot go first, so it waits in its key's subqueue.
            Subqueues[band.RequeuedSubqueueSlot].Tickets.RemoveFirst(_pool);
            _entry.SpendWorkUnits(1);
            Enqueue(queue, key, in head, atFront: head.ReturnMark != ReturnMark.None);
        }

        while (_entry.WorkUnitsLeft > 0 && RoundRobin.GetCurrentSubqueue(queue, priority) is >= 0 and var subqueue)
        {
            if (!Throttles.TryPassKeyLimits(queue, Subqueues[subqueue].KeySlot))
            {
                _entry.SpendWorkUnits(1);
            }
            else if (Subqueues.TryPeekNextTicket(subqueue, out var head))
            {
                next = new NextRun(subqueue, head);
                return true;
            }
            else if (Subqueues[subqueue].Tickets.Count == 0)
            {
                RoundRobin.Remove(queue, subqueue);
            }
        }

        next = default;
        return false;
    }
}

/// <summary>A run that can be leased now, and its subqueue.</summary>
internal readonly record struct NextRun(int SubqueueSlot, Ticket Ticket);
