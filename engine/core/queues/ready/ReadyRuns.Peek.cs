using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Peeks at the next runs to be leased, so that their payloads can be prefetched.</summary>
internal sealed partial class ReadyRuns
{
    // How many round-robin turns to look ahead. Runs further back in a subqueue will not be leased soon.
    private const int LookaheadTurns = 4;

    // The maximum number of entries to scan in a subqueue when skipping stale ones.
    private const int MaxTicketsPerScan = 64;

    /// <summary>
    /// Lists a queue's first ready runs, roughly in lease order, as many as fit in <paramref name="seqs"/> and
    /// <paramref name="bytes"/>.
    /// </summary>
    /// <returns>The number of runs listed.</returns>
    public int PeekNextRuns(QueueState queue, Span<long> seqs, long bytes)
    {
        var window = new RunWindow(seqs, bytes);
        for (var subqueue = queue.ReadOnlyRow.FirstSkippedSubqueueSlot;
            subqueue > 0;
            subqueue = _subqueues.GetReadOnly(subqueue).NextSlotOfKey)
        {
            _subqueues.GetReadOnly(subqueue).Tickets.AddFirst(runs.LiveSeqs, ref window);
        }

        for (var priority = 0; priority < Limits.PriorityCount && !window.IsFull; priority++)
        {
            ref readonly var band = ref queue.ReadOnlyRow.BandsByPriority[priority];
            if (band.IsCreated)
            {
                _subqueues.GetReadOnly(band.RequeuedSubqueueSlot).Tickets.AddFirst(runs.LiveSeqs, ref window);
                AddBandToWindow(queue, priority, seqs.Length - window.Count, ref window);
            }
        }

        return FilterOutMovedRuns(queue, seqs[..window.Count]);
    }

    /// <summary>See <see cref="QueueQueries.GetOldestReadyDueMs"/>. Checks only the head of each subqueue.</summary>
    public long GetOldestReadyMs(QueueState queue)
    {
        var oldestMs = long.MaxValue;
        for (var priority = 0; priority < Limits.PriorityCount && queue.ReadOnlyRow.ReadyCount > 0; priority++)
        {
            ref readonly var band = ref queue.ReadOnlyRow.BandsByPriority[priority];
            if (!band.IsCreated)
            {
                continue;
            }

            oldestMs = Math.Min(oldestMs, GetFirstReadyMs(band.RequeuedSubqueueSlot));
            oldestMs = Math.Min(oldestMs, GetOldestHeadMs(queue, priority, dropsStaleTickets: false));
        }

        for (var subqueue = queue.ReadOnlyRow.FirstSkippedSubqueueSlot;
            subqueue > 0;
            subqueue = _subqueues.GetReadOnly(subqueue).NextSlotOfKey)
        {
            oldestMs = Math.Min(oldestMs, GetFirstReadyMs(subqueue));
        }

        return oldestMs == long.MaxValue ? 0 : oldestMs;
    }

    /// <summary>Adds the tickets of the wanted queues to a scan, including those that are throttled.</summary>
    public void AddTicketsToScan(TicketScan scan, Func<uint, bool> isWanted)
    {
        AddTicketsToScan(scan, _subqueues, isWanted);
        AddTicketsToScan(scan, _orderedKeys, isWanted);
    }

    private static void AddTicketsToScan<TRow>(TicketScan scan, PagedTable<TRow> lists, Func<uint, bool> isWanted)
        where TRow : unmanaged, ITicketListRow
    {
        foreach (var slot in lists.EnumerateUsedSlots(0, lists.SlotCount).TakeWhile(_ => !scan.IsOverLimit))
        {
            var tickets = lists.GetReadOnly(slot).Tickets;
            var first = tickets.GetEnumerator();
            if (first.MoveNext() && isWanted(first.Current.Queue))
            {
                scan.Add(in tickets);
            }
            else
            {
                scan.Skip();
            }
        }
    }

    private long GetFirstReadyMs(int subqueue)
    {
        var scanned = 0;
        foreach (var ticket in _subqueues.GetReadOnly(subqueue).Tickets)
        {
            if (runs.IsReadyTicketValid(in ticket) || ++scanned == MaxTicketsPerScan)
            {
                return ticket.Due;
            }
        }

        return long.MaxValue;
    }

    // Filters out runs whose ready-list entry is stale because they are no longer ready in this queue. Returns the
    // number of runs that remain.
    private int FilterOutMovedRuns(QueueState queue, Span<long> seqs)
    {
        var count = 0;
        foreach (var seq in seqs)
        {
            if (!runs.TryGetSlot(seq, out var slot)
                || (runs[slot].State == RunState.Ready && runs[slot].QueueId == queue.Number))
            {
                seqs[count++] = seq;
            }
        }

        return count;
    }

    // Each ring gets its share of the window, because the rings are served in parallel.
    private void AddBandToWindow(QueueState queue, int priority, int runsLeft, ref RunWindow window)
    {
        var maxRunsPerKey = LookaheadTurns * queue.RunsPerFairnessTurn;
        for (var index = 0; index < CountRings(queue, priority); index++)
        {
            var ring = GetRing(queue, priority, index);
            var endCount = window.Count + (queue.FindWeightedBand(priority)?.GetShare(index, runsLeft) ?? runsLeft);
            for (var subqueue = ring.CurrentSlot; subqueue >= 0 && !window.IsFull && window.Count < endCount;
                subqueue = ring.GetNext(_subqueues, subqueue))
            {
                var maxRuns = Math.Min(endCount - window.Count, ring.Count == 1 ? int.MaxValue : maxRunsPerKey);
                _subqueues.GetReadOnly(subqueue).Tickets.AddFirst(runs.LiveSeqs, ref window, maxRuns);
            }
        }
    }
}
