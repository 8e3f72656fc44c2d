using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Peeks at the next runs to be leased, so that their payloads can be prefetched.</summary>
internal sealed partial class ReadyRuns
{
    // How many round-robin turns to look ahead. Runs further back in a subqueue will not be leased soon.
    private const int TurnsAhead = 4;

    // The maximum number of entries to scan in a subqueue when skipping stale ones.
    private const int TicketsPerScan = 64;

    /// <summary>
    /// Lists a queue's first ready runs, roughly in lease order, as many as fit in <paramref name="seqs"/> and
    /// <paramref name="bytes"/>.
    /// </summary>
    /// <returns>The number of runs listed.</returns>
    public int FirstRuns(QueueState queue, Span<long> seqs, long bytes)
    {
        var window = new RunWindow(seqs, bytes);
        for (var subqueue = queue.ReadOnlyRow.FirstSkipped;
            subqueue > 0;
            subqueue = _subqueues.Peek(subqueue).NextOfKey)
        {
            _subqueues.Peek(subqueue).Tickets.AddFirst(runs.Live, ref window);
        }

        for (var priority = 0; priority < Limits.Priorities && !window.IsFull; priority++)
        {
            ref readonly var band = ref queue.ReadOnlyRow.Bands[priority];
            if (band.IsCreated)
            {
                _subqueues.Peek(band.Returned).Tickets.AddFirst(runs.Live, ref window);
                AddFirst(in band, TurnsAhead * queue.RunsPerTurn, ref window);
            }
        }

        return RemoveMoved(queue, seqs[..window.Count]);
    }

    /// <summary>See <see cref="QueueQueries.OldestReadyMs"/>. Checks only the head of each subqueue.</summary>
    public long OldestReadyMs(QueueState queue)
    {
        var oldestMs = long.MaxValue;
        for (var priority = 0; priority < Limits.Priorities && queue.ReadOnlyRow.Ready > 0; priority++)
        {
            ref readonly var band = ref queue.ReadOnlyRow.Bands[priority];
            if (!band.IsCreated)
            {
                continue;
            }

            oldestMs = Math.Min(oldestMs, FirstReadyMs(band.Returned));
            var subqueue = band.Current;
            for (var i = 0; i < SubqueuesPerScan && subqueue >= 0; i++)
            {
                oldestMs = Math.Min(oldestMs, FirstReadyMs(subqueue));
                subqueue = _subqueues.Peek(subqueue).Next == band.Current ? -1 : _subqueues.Peek(subqueue).Next;
            }
        }

        for (var subqueue = queue.ReadOnlyRow.FirstSkipped;
            subqueue > 0;
            subqueue = _subqueues.Peek(subqueue).NextOfKey)
        {
            oldestMs = Math.Min(oldestMs, FirstReadyMs(subqueue));
        }

        return oldestMs == long.MaxValue ? 0 : oldestMs;
    }

    /// <summary>Adds the tickets of the wanted queues to a scan, including those that are throttled.</summary>
    public void AddTo(TicketScan scan, Func<uint, bool> isWanted)
    {
        AddTo(scan, _subqueues, isWanted);
        AddTo(scan, _orders, isWanted);
    }

    private static void AddTo<TRow>(TicketScan scan, PagedTable<TRow> lists, Func<uint, bool> isWanted)
        where TRow : unmanaged, IListRow
    {
        foreach (var slot in lists.Between(0, lists.SlotCount).TakeWhile(_ => !scan.IsOverLimit))
        {
            var tickets = lists.Peek(slot).Tickets;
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

    private long FirstReadyMs(int subqueue)
    {
        var scanned = 0;
        foreach (var ticket in _subqueues.Peek(subqueue).Tickets)
        {
            if (runs.IsReadyFor(in ticket) || ++scanned == TicketsPerScan)
            {
                return ticket.Due;
            }
        }

        return long.MaxValue;
    }

    // Filters out runs whose ready-list entry is stale because they are no longer ready in this queue. Returns the
    // number of runs that remain.
    private int RemoveMoved(QueueState queue, Span<long> seqs)
    {
        var count = 0;
        foreach (var seq in seqs)
        {
            if (!runs.TryGetSlot(seq, out var slot)
                || (runs[slot].State == RunState.Ready && runs[slot].Queue == queue.Number))
            {
                seqs[count++] = seq;
            }
        }

        return count;
    }

    private void AddFirst(in PriorityBand band, int runsMax, ref RunWindow window)
    {
        var subqueue = band.Current;
        while (subqueue >= 0 && !window.IsFull)
        {
            ref readonly var row = ref _subqueues.Peek(subqueue);
            var isAlone = row.Next == subqueue;
            row.Tickets.AddFirst(runs.Live, ref window, isAlone ? int.MaxValue : runsMax);
            subqueue = row.Next == band.Current ? -1 : row.Next;
        }
    }
}
