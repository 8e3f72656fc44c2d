using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Due runs waiting for a worker. A queue has one subqueue per fairness key, one for runs without a key, and one for
/// released runs. Subqueues are served round-robin.
/// </summary>
internal sealed partial class ReadyRuns(
    ApplyContext entry, ChunkPool pool, RunTable runs, QueueTable queues) : IDisposable
{
    public const int NoKey = -1;

    // With priority aging, each grant checks the heads of at most this many subqueues.
    private const int SubqueuesPerScan = 64;

    private readonly PagedTable<KeyRow> _keys = new();

    // Maps a hash of the queue and the key to the key's slot.
    private readonly SeqIndex _keySlots = new();
    private readonly PagedTable<SubqueueRow> _subqueues = new();

    public void Add(QueueState queue, in Ticket ticket, bool isReturned = false)
    {
        Invariant.Holds(ticket.Queue == queue.Number);
        if (!ticket.IsPlain && runs.KeyTakeovers.MustWait(ticket.Seq) && !IsOrdered(in ticket))
        {
            Park(queue, in ticket);
            return;
        }

        var wasGrantable = queue.Grantable > 0;
        var key = ticket.IsPlain ? NoKey : KeyOf(queue, ticket.Seq);
        if (key != NoKey && queue.Ordering != KeyOrdering.None && TryWaitBehindHead(queue, key, in ticket))
        {
            return;
        }

        queue.Count(RunState.Ready, 1);
        if (key != NoKey)
        {
            _keys[key].Ready++;
            queue.Throttled += _keys[key].IsThrottled ? 1 : 0;
        }

        ref var band = ref queue.BandOf(ticket.Priority, _subqueues);
        if (isReturned)
        {
            _subqueues[band.Returned].Tickets.Append(pool, in ticket);
        }
        else
        {
            Append(ref band, key, in ticket);
        }

        NotifyIfGrantable(queue, wasGrantable);
    }

    /// <summary>
    /// Whether a due run is waiting for an older run with the same unique key to finish. Such a run is parked in the
    /// timing wheel with the maximum due time, unless it has a place in the line of an ordered key.
    /// </summary>
    public static bool IsParked(in RunRow run) => run.State == RunState.Scheduled && run.DueMs == Ticket.DueMax;

    /// <summary>
    /// Adds a list of plain jobs that were due in the same minute. The list is appended in constant time, because plain
    /// jobs have no row or fairness key to update.
    /// </summary>
    /// <param name="live">How many of the tickets belong to live runs.</param>
    public void AddAll(QueueState queue, int priority, TicketList tickets, long live)
    {
        Invariant.Holds(live <= tickets.Count);
        var wasGrantable = queue.Grantable > 0;
        queue.Ready += live;
        ref var band = ref queue.BandOf(priority, _subqueues);
        CompactIfWasteful(band.Plain, queue.Ready);
        _subqueues[band.Plain].Tickets.TakeAll(tickets);
        band.Join(_subqueues, band.Plain);
        NotifyIfGrantable(queue, wasGrantable);
    }

    /// <summary>Removes the tickets of all ready runs from their subqueues. Counters are unchanged.</summary>
    public void Drain(TicketList into)
    {
        for (var subqueue = _subqueues.Next(0); subqueue >= 0; subqueue = _subqueues.Next(subqueue + 1))
        {
            into.TakeAll(ref _subqueues[subqueue].Tickets);
        }
    }

    /// <summary>Re-enqueues a ready run after <see cref="Drain"/>.</summary>
    public void PutBack(QueueState queue, in Ticket ticket)
    {
        if (IsBehindHead(in ticket))
        {
            OrderOf(ticket.Seq).Tickets.Append(pool, in ticket);
            return;
        }

        ref var band = ref queue.BandOf(ticket.Priority, _subqueues);
        Append(ref band, ticket.IsPlain ? NoKey : KeyOf(queue, ticket.Seq), in ticket);
    }

    /// <summary>
    /// Removes a run from the counters. Its ticket is dropped lazily when it reaches the head of its subqueue.
    /// </summary>
    public void Leave(QueueState queue, int key)
    {
        queue.Count(RunState.Ready, -1);
        if (key != NoKey)
        {
            _keys[key].Ready--;
            queue.Throttled -= _keys[key].IsThrottled ? 1 : 0;
            Invariant.Holds(_keys[key].Ready >= 0);
            RemoveIfIdle(queue, key);
        }

        if (queue.Ready == 0)
        {
            queue.DropTickets(_subqueues, pool);
            DropSkipped(queue);
        }
    }

    /// <summary>Notifies the leader if the queue now has runs to lease and had none before.</summary>
    public void NotifyIfGrantable(QueueState queue, bool wasGrantable)
    {
        if (!wasGrantable && queue.Grantable > 0)
        {
            entry.Effects.Activated.Add(queue.Number);
        }
    }

    public int KeyOf(QueueState queue, in RunRow row) => row.IsPlain ? NoKey : KeyOf(queue, row.Seq);

    public int KeyOf(QueueState queue, long seq)
    {
        if (!runs.TryGetOptionSlot(seq, out var optionSlot) || runs.OptionRows.Peek(optionSlot).Options.Key == 0)
        {
            return NoKey;
        }

        // Key hashes from different queues can collide. On a collision, probe for the next free hash value and store it
        // in the run, so that later lookups find the same key row.
        var number = runs.OptionRows.Peek(optionSlot).Options.Key;
        while (_keySlots.TryGet(number, out var known))
        {
            if (_keys.Peek(known).Queue == queue.Number)
            {
                return known;
            }

            number = runs.OptionRows[optionSlot].Options.Key = (number + 2) & long.MaxValue;
        }

        var key = _keys.Add();
        _keys[key] = new KeyRow { Number = number, Queue = queue.Number, FirstSubqueue = -1 };
        _keySlots.Add(number, key);
        return key;
    }

    /// <summary>
    /// Finds a queue's next run: the first run with the highest priority. With priority aging
    /// (<see cref="QueueView.AgingMs"/>), a lower-priority run that has waited long enough goes first.
    /// </summary>
    /// <returns>False if there is none, or if this log entry's work budget ran out during the search.</returns>
    public bool TryFindNext(QueueState queue, out NextRun next)
    {
        var best = long.MaxValue;
        next = default;

        // Without aging, use a step larger than any possible wait, so that priority always wins.
        var stepMs = queue.AgingMs > 0 ? queue.AgingMs : Ticket.DueMax + 1;
        for (var priority = 0; priority < Limits.Priorities && priority * stepMs < best; priority++)
        {
            if (queue[priority].IsCreated && TryFindNext(queue, ref queue[priority], out var candidate))
            {
                var readyMs = queue.AgingMs > 0 ? OldestMs(in queue[priority], in candidate) : candidate.Ticket.Due;
                if (readyMs + (priority * stepMs) < best)
                {
                    best = readyMs + (priority * stepMs);
                    next = candidate;
                }
            }
        }

        return best < long.MaxValue && entry.UnitsLeft > 0;
    }

    /// <summary>Removes a run from its subqueue, after <see cref="TryFindNext(QueueState, out NextRun)"/>.</summary>
    public void Take(QueueState queue, in NextRun next)
    {
        Invariant.Holds(_subqueues[next.Subqueue].Tickets.First() == next.Ticket);
        _subqueues[next.Subqueue].Tickets.RemoveFirst(pool);
        ref var band = ref queue[next.Ticket.Priority];
        if (next.Subqueue != band.Returned)
        {
            band.Charge(_subqueues, queue.RunsPerTurn);
        }
    }

    public void Dispose()
    {
        _keys.Dispose();
        _keySlots.Dispose();
        _subqueues.Dispose();
        _orders.Dispose();
        _orderSlots.Dispose();
        _heads.Dispose();
    }

    private void Park(QueueState queue, in Ticket ticket)
    {
        var slot = runs.FindOrAddRow(in ticket);
        ref var changed = ref runs.Change(slot);
        changed.State = RunState.Scheduled;
        changed.DueMs = Ticket.DueMax;
        queues.CountScheduled(queue, changed.DueMs, 1);
        runs.Wheel.Insert(changed.Ticket);
    }

    private void Append(ref PriorityBand band, int key, in Ticket ticket)
    {
        var subqueue = key == NoKey ? band.Plain : SubqueueOf(key, ticket.Priority);
        _subqueues[subqueue].Tickets.Append(pool, in ticket);
        if (key == NoKey || !_keys[key].IsThrottled)
        {
            band.Join(_subqueues, subqueue);
        }
    }

    /// <summary>The earliest ready time among the subqueue heads.</summary>
    private long OldestMs(in PriorityBand band, in NextRun next)
    {
        var oldestMs = next.Ticket.Due;
        var subqueue = band.Current;
        for (var i = 0; i < SubqueuesPerScan && subqueue >= 0; i++)
        {
            oldestMs = TryPeek(subqueue, out var head) ? Math.Min(oldestMs, head.Due) : oldestMs;
            subqueue = _subqueues[subqueue].Next == band.Current ? -1 : _subqueues[subqueue].Next;
        }

        return oldestMs;
    }

    private int SubqueueOf(int key, int priority)
    {
        var first = _keys[key].FirstSubqueue;
        for (var subqueue = first; subqueue >= 0; subqueue = _subqueues[subqueue].NextOfKey)
        {
            if (_subqueues[subqueue].Priority == priority)
            {
                return subqueue;
            }
        }

        var added = SubqueueRow.AddTo(_subqueues, key, priority);
        _subqueues[added].NextOfKey = first;
        return _keys[key].FirstSubqueue = added;
    }

    private bool TryFindNext(QueueState queue, ref PriorityBand band, out NextRun next)
    {
        while (TryPeek(band.Returned, out var head))
        {
            var key = head.IsPlain ? NoKey : KeyOf(queue, head.Seq);
            if (MayGrant(queue, key))
            {
                next = new NextRun(band.Returned, head);
                return true;
            }

            // The key is throttled, so the run waits in its key's subqueue.
            _subqueues[band.Returned].Tickets.RemoveFirst(pool);
            entry.Spend(1);
            Append(ref band, key, in head);
        }

        while (entry.UnitsLeft > 0 && band.Current >= 0)
        {
            var subqueue = band.Current;
            if (!MayGrant(queue, _subqueues[subqueue].Key))
            {
                entry.Spend(1);
            }
            else if (TryPeek(subqueue, out var head))
            {
                next = new NextRun(subqueue, head);
                return true;
            }
            else if (_subqueues[subqueue].Tickets.Count == 0)
            {
                band.Leave(_subqueues, subqueue);
            }
        }

        next = default;
        return false;
    }

    /// <summary>Finds a subqueue's first valid ticket, dropping stale tickets.</summary>
    private bool TryPeek(int subqueue, out Ticket head)
    {
        ref var tickets = ref _subqueues[subqueue].Tickets;
        while (entry.UnitsLeft > 0 && tickets.Count > 0)
        {
            head = tickets.First();
            if (IsInSubqueue(in head))
            {
                return true;
            }

            tickets.RemoveFirst(pool);
            entry.Spend(1);
        }

        head = default;
        return false;
    }
}

/// <summary>A run that can be leased now, and its subqueue.</summary>
internal readonly record struct NextRun(int Subqueue, Ticket Ticket);
