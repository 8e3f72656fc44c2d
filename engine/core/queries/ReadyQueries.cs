using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Queries the ready runs of queues without reading the store.</summary>
public sealed class ReadyQueries
{
    // How many round-robin turns to look ahead. Runs further back in a subqueue will not be leased soon.
    private const int LookaheadTurns = 4;

    private readonly RunTable _runs;
    private readonly QueueTable _queues;
    private readonly ReadyRuns _ready;

    internal ReadyQueries(RunTable runs, QueueTable queues, ReadyRuns ready) =>
        (_runs, _queues, _ready) = (runs, queues, ready);

    /// <summary>
    /// Lists a queue's first ready runs, roughly in lease order, as many as fit in <paramref name="seqs"/> and
    /// <paramref name="bytes"/>.
    /// </summary>
    /// <returns>The number of runs listed.</returns>
    public int PeekReadyRuns(uint queueId, Span<long> seqs, long bytes)
    {
        var queue = _queues[queueId];
        var window = new RunWindow(seqs, bytes);
        foreach (var subqueue in _ready.Subqueues.ListFrom(queue.ReadOnlyRow.FirstSkippedSubqueueSlot))
        {
            _ready.Subqueues.Peek(subqueue).Tickets.AddFirst(_runs.LiveSeqs, ref window);
        }

        for (var priority = 0; priority < Limits.PriorityCount && !window.IsFull; priority++)
        {
            ref readonly var band = ref queue.ReadOnlyRow.BandsByPriority[priority];
            if (band.IsCreated)
            {
                _ready.Subqueues.Peek(band.RequeuedSubqueueSlot).Tickets.AddFirst(_runs.LiveSeqs, ref window);
                AddBandToWindow(queue, priority, seqs.Length - window.Count, ref window);
            }
        }

        return FilterOutMovedRuns(queue, seqs[..window.Count]);
    }

    /// <summary>
    /// Returns the due time of the queue's oldest ready run, or 0 if there is none. Ignores runs that are blocked by a
    /// per-key limit or pause.
    /// </summary>
    public long GetOldestReadyDueMs(uint queueId)
    {
        var (queue, oldestMs) = (_queues[queueId], long.MaxValue);
        for (var priority = 0; priority < Limits.PriorityCount && queue.ReadOnlyRow.ReadyCount > 0; priority++)
        {
            ref readonly var band = ref queue.ReadOnlyRow.BandsByPriority[priority];
            if (!band.IsCreated)
            {
                continue;
            }

            oldestMs = Math.Min(oldestMs, _ready.Subqueues.GetFirstReadyMs(band.RequeuedSubqueueSlot));
            oldestMs = Math.Min(
                oldestMs, _ready.RoundRobin.GetOldestHeadMs(queue, priority, dropsStaleTickets: false));
        }

        foreach (var subqueue in _ready.Subqueues.ListFrom(queue.ReadOnlyRow.FirstSkippedSubqueueSlot))
        {
            oldestMs = Math.Min(oldestMs, _ready.Subqueues.GetFirstReadyMs(subqueue));
        }

        return oldestMs == long.MaxValue ? 0 : oldestMs;
    }

    /// <summary>Lists ready runs without reading the store: see <see cref="TicketScan"/>.</summary>
    /// <param name="ns">The namespace.</param>
    /// <param name="queue">The queue; 0 for all queues of the namespace.</param>
    /// <param name="afterSeq">Lists only runs with a higher sequence number.</param>
    /// <param name="maxScanned">How many tickets to scan.</param>
    /// <returns>Null if there are too many tickets.</returns>
    public IReadOnlyList<long>? ListReadyRuns(uint ns, uint queue, long afterSeq, long maxScanned)
    {
        var scan = new TicketScan(afterSeq, queue, maxScanned);
        bool IsWanted(uint other) => queue == 0 ? _queues[other].NamespaceNumber == ns : other == queue;
        AddTicketsToScan(scan, _ready.Subqueues.Rows, IsWanted);
        AddTicketsToScan(scan, _ready.Lines.Rows, IsWanted);
        return scan.IsOverLimit ? null : scan.Seqs;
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

    // Filters out runs whose ready-list entry is stale because they are no longer ready in this queue. Returns the
    // number of runs that remain.
    private int FilterOutMovedRuns(QueueState queue, Span<long> seqs)
    {
        var count = 0;
        foreach (var seq in seqs)
        {
            if (!_runs.TryGetSlot(seq, out var slot)
                || (_runs[slot].State == RunState.Ready && _runs[slot].QueueId == queue.Number))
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
        for (var index = 0; index < RoundRobin.CountRings(queue, priority); index++)
        {
            var ring = RoundRobin.GetRing(queue, priority, index);
            var endCount = window.Count + (queue.FindWeightedBand(priority)?.GetShare(index, runsLeft) ?? runsLeft);
            for (var subqueue = ring.CurrentSlot; subqueue >= 0 && !window.IsFull && window.Count < endCount;
                subqueue = ring.GetNext(_ready.Subqueues.Rows, subqueue))
            {
                var maxRuns = Math.Min(endCount - window.Count, ring.Count == 1 ? int.MaxValue : maxRunsPerKey);
                _ready.Subqueues.Peek(subqueue).Tickets.AddFirst(_runs.LiveSeqs, ref window, maxRuns);
            }
        }
    }
}
