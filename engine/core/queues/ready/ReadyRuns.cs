using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Due runs waiting for a worker. A queue has one subqueue per fairness key, one for runs without a key, and one for
/// released runs. Subqueues are served round-robin.
/// </summary>
internal sealed partial class ReadyRuns(
    ApplyContext entry,
    ChunkPool pool,
    RunTable runs,
    QueueTable queues,
    KeySettingsTable keySettings,
    WaitTable waits,
    SavedStateTable savedStates,
    FamilyTable families,
    BulkMarks marks) : IDisposable
{
    public const int NoKey = -1;

    // With priority aging, each grant checks the heads of at most this many subqueues.
    private const int MaxSubqueuesPerScan = 64;

    private readonly PagedTable<FairnessKeyRow> _keyRows = new();

    // Maps a hash of the queue and the key to the key's slot.
    private readonly SeqIndex _keySlotByHash = new();
    private readonly PagedTable<SubqueueRow> _subqueues = new();

    public void AddRun(QueueState queue, in Ticket ticket, bool isReturned = false)
    {
        Invariant.Holds(ticket.Queue == queue.Number);
        if (waits.HoldsDueRun(ticket.Seq))
        {
            Park(queue, in ticket);
            return;
        }

        if (!ticket.IsPlain && runs.KeyTakeovers.MustWaitForOlderRun(ticket.Seq) && !JoinsLineWhenDue(in ticket))
        {
            Park(queue, in ticket);
            return;
        }

        var wasGrantable = queue.LeasableCount > 0;
        var key = ticket.IsPlain ? NoKey : GetOrAddKeySlot(queue, ticket.Seq);
        if (key != NoKey && queue.Ordering != KeyOrdering.None && TryWaitBehindHead(queue, key, in ticket))
        {
            return;
        }

        queue.AdjustRunCount(RunState.Ready, 1);
        if (key != NoKey)
        {
            _keyRows[key].ReadyCount++;
            queue.KeyThrottledRunCount += _keyRows[key].IsThrottled ? 1 : 0;
        }

        ref var band = ref queue.GetOrCreateBand(ticket.Priority, _subqueues);
        if (!isReturned)
        {
            AppendToSubqueue(queue, key, in ticket);
        }
        else if (key != NoKey && entry.Rules.KeepsOrderOfReturnedRuns)
        {
            ReturnKeyedRun(queue, key, in ticket);
        }
        else
        {
            _subqueues[band.RequeuedSubqueueSlot].Tickets.Append(pool, in ticket);
        }

        NotifyIfGrantable(queue, wasGrantable);
    }

    /// <summary>
    /// Whether a due run is parked in the timing wheel with the maximum due time. It waits for its dependencies, its
    /// children, capacity, or an older run with the same unique key. For the last case, see
    /// <see cref="JoinsLineWhenDue"/>.
    /// </summary>
    public static bool IsParked(in RunRow run) => run.State == RunState.Scheduled && run.DueMs == Ticket.MaxDue;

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
        ref var band = ref queue.GetOrCreateBand(priority, _subqueues);
        CompactIfWasteful(band.UnkeyedSubqueueSlot, queue.ReadyCount);
        _subqueues[band.UnkeyedSubqueueSlot].Tickets.TakeAll(tickets);
        AddToRoundRobin(queue, band.UnkeyedSubqueueSlot);
        NotifyIfGrantable(queue, wasGrantable);
    }

    /// <summary>Removes the tickets of all ready runs from their subqueues. Counters are unchanged.</summary>
    public void DrainTickets(TicketList into)
    {
        for (var subqueue = _subqueues.FindNextUsedSlot(0); subqueue >= 0;
            subqueue = _subqueues.FindNextUsedSlot(subqueue + 1))
        {
            SortReturnedRuns(subqueue);
            into.TakeAll(ref _subqueues[subqueue].Tickets);
        }
    }

    /// <summary>Re-enqueues a ready run after <see cref="DrainTickets"/>.</summary>
    public void ReinsertTicket(QueueState queue, in Ticket ticket)
    {
        if (IsWaitingBehindHead(in ticket))
        {
            GetOrderedKey(ticket.Seq).WaitingTickets.Append(pool, ticket.With(ReturnMark.None));
            return;
        }

        var key = ticket.IsPlain ? NoKey : GetOrAddKeySlot(queue, ticket.Seq);
        AppendToSubqueue(queue, key, ticket.With(ReturnMark.None));
    }

    /// <summary>
    /// Removes a run from the counters. Its ticket is dropped lazily when it reaches the head of its subqueue.
    /// </summary>
    public void DecrementReadyCounts(QueueState queue, int key)
    {
        queue.AdjustRunCount(RunState.Ready, -1);
        if (key != NoKey)
        {
            _keyRows[key].ReadyCount--;
            queue.KeyThrottledRunCount -= _keyRows[key].IsThrottled ? 1 : 0;
            Invariant.Holds(_keyRows[key].ReadyCount >= 0);
            RemoveKeyIfIdle(queue, key);
        }

        if (queue.ReadyCount == 0)
        {
            DropStaleTickets(queue);
            DropSkippedSubqueues(queue);
        }
    }

    /// <summary>Notifies the leader if the queue now has runs to lease and had none before.</summary>
    public void NotifyIfGrantable(QueueState queue, bool wasGrantable)
    {
        if (!wasGrantable && queue.LeasableCount > 0)
        {
            entry.Effects.NewlyLeasableQueues.Add(queue.Number);
        }
    }

    public int GetOrAddKeySlot(QueueState queue, in RunRow row) =>
        row.HasDefaultOptions ? NoKey : GetOrAddKeySlot(queue, row.Seq);

    public int GetOrAddKeySlot(QueueState queue, long seq)
    {
        if (!runs.TryGetOptionSlot(seq, out var optionSlot)
            || runs.OptionRows.GetReadOnly(optionSlot).Options.FairnessKeyHash == 0)
        {
            return NoKey;
        }

        // Key hashes from different queues can collide. On a collision, probe for the next free hash value and store it
        // in the run, so that later lookups find the same key row.
        var keyHash = runs.OptionRows.GetReadOnly(optionSlot).Options.FairnessKeyHash;
        while (_keySlotByHash.TryGetSlot(keyHash, out var existingSlot))
        {
            if (_keyRows.GetReadOnly(existingSlot).QueueId == queue.Number)
            {
                return existingSlot;
            }

            keyHash = runs.OptionRows[optionSlot].Options.FairnessKeyHash = JobIds.GetNextKeyHash(keyHash);
        }

        var key = _keyRows.Add();
        _keyRows[key] = new FairnessKeyRow
        {
            KeyHash = keyHash,
            QueueId = queue.Number,
            FirstSubqueueSlot = -1,
            IsThrottled = queue.GetKeySettings(keyHash).IsPaused,
        };
        _keySlotByHash.Add(keyHash, key);
        return key;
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
                var readyMs = queue.PriorityAgingMs > 0
                    ? Math.Min(candidate.Ticket.Due, GetOldestHeadMs(queue, priority, dropsStaleTickets: true))
                    : candidate.Ticket.Due;
                if (readyMs + (priority * stepMs) < bestRank)
                {
                    bestRank = readyMs + (priority * stepMs);
                    next = candidate;
                }
            }
        }

        return bestRank < long.MaxValue && entry.WorkUnitsLeft > 0;
    }

    /// <summary>Removes a run from its subqueue, after <see cref="TryFindNextRun(QueueState, out NextRun)"/>.</summary>
    public void DequeueRun(QueueState queue, in NextRun next)
    {
        Invariant.Holds(_subqueues[next.SubqueueSlot].Tickets.First() == next.Ticket);
        _subqueues[next.SubqueueSlot].Tickets.RemoveFirst(pool);
        if (next.SubqueueSlot != queue[next.Ticket.Priority].RequeuedSubqueueSlot)
        {
            ChargeRunToTurn(queue, next.Ticket.Priority, next.SubqueueSlot);
        }
    }

    public void Dispose()
    {
        _keyRows.Dispose();
        _keySlotByHash.Dispose();
        _subqueues.Dispose();
        _orderedKeys.Dispose();
        _orderedSlotByKeyHash.Dispose();
        _orderedSlotByHeadSeq.Dispose();
    }

    private void Park(QueueState queue, in Ticket ticket)
    {
        var slot = runs.FindOrAddRow(in ticket);
        ref var changed = ref runs.EditRow(slot);
        changed.State = RunState.Scheduled;
        changed.DueMs = Ticket.MaxDue;
        queues.AdjustScheduledCount(queue, changed.DueMs, 1);
        runs.TimingWheel.Insert(changed.Ticket);
    }

    private void AppendToSubqueue(QueueState queue, int key, in Ticket ticket)
    {
        ref var band = ref queue.GetOrCreateBand(ticket.Priority, _subqueues);
        var subqueue = key == NoKey ? band.UnkeyedSubqueueSlot : GetOrAddSubqueue(key, ticket.Priority);
        _subqueues[subqueue].Tickets.Append(pool, in ticket);
        if (key == NoKey || !_keyRows[key].IsThrottled)
        {
            AddToRoundRobin(queue, subqueue);
        }
    }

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
                _subqueues[band.RequeuedSubqueueSlot].Tickets.Clear(pool);
                _subqueues[band.UnkeyedSubqueueSlot].Tickets.Clear(pool);
                RemoveFromRoundRobin(queue, band.UnkeyedSubqueueSlot);
            }
        }
    }

    private int GetOrAddSubqueue(int key, int priority)
    {
        var first = _keyRows[key].FirstSubqueueSlot;
        for (var subqueue = first; subqueue >= 0; subqueue = _subqueues[subqueue].NextSlotOfKey)
        {
            if (_subqueues[subqueue].Priority == priority)
            {
                return subqueue;
            }
        }

        var added = SubqueueRow.CreateInTable(_subqueues, key, priority);
        _subqueues[added].NextSlotOfKey = first;
        return _keyRows[key].FirstSubqueueSlot = added;
    }

    private bool TryFindNextRunInBand(QueueState queue, int priority, out NextRun next)
    {
        ref var band = ref queue[priority];
        while (TryPeekNextTicket(band.RequeuedSubqueueSlot, out var head))
        {
            var key = head.IsPlain ? NoKey : GetOrAddKeySlot(queue, head.Seq);
            if (TryPassKeyLimits(queue, key) && !MustJoinReturnedRuns(key, in head))
            {
                next = new NextRun(band.RequeuedSubqueueSlot, head);
                return true;
            }

            // The run cannot go first, so it waits in its key's subqueue.
            _subqueues[band.RequeuedSubqueueSlot].Tickets.RemoveFirst(pool);
            entry.SpendWorkUnits(1);
            if (head.ReturnMark == ReturnMark.None)
            {
                AppendToSubqueue(queue, key, in head);
            }
            else
            {
                ReturnToFrontOfKey(queue, key, in head);
            }
        }

        while (entry.WorkUnitsLeft > 0 && GetCurrentSubqueue(queue, priority) is >= 0 and var subqueue)
        {
            if (!TryPassKeyLimits(queue, _subqueues[subqueue].KeySlot))
            {
                entry.SpendWorkUnits(1);
            }
            else if (TryPeekNextTicket(subqueue, out var head))
            {
                next = new NextRun(subqueue, head);
                return true;
            }
            else if (_subqueues[subqueue].Tickets.Count == 0)
            {
                RemoveFromRoundRobin(queue, subqueue);
            }
        }

        next = default;
        return false;
    }

    /// <summary>Finds a subqueue's first valid ticket, dropping stale tickets.</summary>
    private bool TryPeekValidTicket(int subqueue, out Ticket head)
    {
        ref var tickets = ref _subqueues[subqueue].Tickets;
        while (entry.WorkUnitsLeft > 0 && tickets.Count > 0)
        {
            head = tickets.First();
            if (IsInSubqueue(in head))
            {
                return true;
            }

            tickets.RemoveFirst(pool);
            entry.SpendWorkUnits(1);
        }

        head = default;
        return false;
    }
}

/// <summary>A run that can be leased now, and its subqueue.</summary>
internal readonly record struct NextRun(int SubqueueSlot, Ticket Ticket);
