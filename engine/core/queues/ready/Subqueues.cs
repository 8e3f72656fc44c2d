using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// The lists of ready tickets. A cancelled, moved or rescheduled job leaves a stale ticket in its list. Grants drop
/// such tickets, but a paused queue or a queue without workers has no grants. A list is therefore compacted once more
/// than half of its tickets are stale, at amortized constant cost per ticket.
/// </summary>
internal sealed class Subqueues(ApplyContext entry, ChunkPool pool, RunTable runs, FairnessKeys keys, KeyLines lines)
{
    /// <summary>The most tickets that one sort visits. A subqueue with more returned runs is sorted in parts.</summary>
    public const int MaxTicketsPerSort = 4 * Limits.MaxLeasesPerSession;

    // The largest sort takes a quarter of a log entry's work budget, which leaves enough for grants.
    private const int SortedTicketsPerWorkUnit = 4;

    // The minimum number of stale tickets that makes a subqueue worth compacting.
    private const int MinStaleTicketsToCompact = 256;

    // The maximum number of entries to scan in a subqueue when skipping stale ones.
    private const int MaxTicketsPerScan = 64;

    public PagedTable<SubqueueRow> Rows { get; } = new();

    public ref SubqueueRow this[int subqueue] => ref Rows[subqueue];

    public ref readonly SubqueueRow Peek(int subqueue) => ref Rows.GetReadOnly(subqueue);

    /// <summary>Lists the subqueues of a key, or a queue's subqueues of skipped runs.</summary>
    public Chain ListFrom(int first) => new(Rows, first);

    public int GetOrAdd(int key, int priority)
    {
        var first = keys[key].FirstSubqueueSlot;
        foreach (var subqueue in ListFrom(first))
        {
            if (Rows[subqueue].Priority == priority)
            {
                return subqueue;
            }
        }

        var added = SubqueueRow.CreateInTable(Rows, key, priority);
        Rows[added].NextSlotOfKey = first;
        return keys[key].FirstSubqueueSlot = added;
    }

    /// <summary>Frees a subqueue with its tickets, and returns the next subqueue of its chain.</summary>
    public int Remove(int subqueue)
    {
        var next = Rows[subqueue].NextSlotOfKey;
        Rows[subqueue].Tickets.Clear(pool);
        Rows.Remove(subqueue);
        return next;
    }

    // A stale ticket in a subqueue can match a run that has lost its place and has become ready again.
    public bool IsValid(in Ticket ticket) =>
        runs.IsReadyTicketValid(in ticket) && !lines.IsWaitingBehindHead(in ticket);

    /// <summary>Finds a subqueue's first valid ticket, dropping stale tickets.</summary>
    public bool TryPeekValidTicket(int subqueue, out Ticket head)
    {
        ref var tickets = ref Rows[subqueue].Tickets;
        while (entry.WorkUnitsLeft > 0 && tickets.Count > 0)
        {
            head = tickets.First();
            if (IsValid(in head))
            {
                return true;
            }

            tickets.RemoveFirst(pool);
            entry.SpendWorkUnits(1);
        }

        head = default;
        return false;
    }

    /// <summary>Like <see cref="TryPeekValidTicket"/>, for a subqueue that is about to be served.</summary>
    public bool TryPeekNextTicket(int subqueue, out Ticket head)
    {
        if (entry.WorkUnitsLeft > 0)
        {
            entry.SpendWorkUnits(SortReturnedRuns(subqueue) / SortedTicketsPerWorkUnit);
        }

        return TryPeekValidTicket(subqueue, out head);
    }

    public long GetFirstReadyMs(int subqueue)
    {
        var scanned = 0;
        foreach (var ticket in Peek(subqueue).Tickets)
        {
            if (runs.IsReadyTicketValid(in ticket) || ++scanned == MaxTicketsPerScan)
            {
                return ticket.Due;
            }
        }

        return long.MaxValue;
    }

    public void PrependTickets(int subqueue, ReadOnlySpan<Ticket> tickets, ReturnMark mark)
    {
        var joined = new TicketList(pool);
        foreach (ref readonly var ticket in tickets)
        {
            joined.Append(ticket.With(mark));
        }

        joined.TakeAll(ref Rows[subqueue].Tickets);
        Rows[subqueue].Tickets.TakeAll(joined);
    }

    /// <summary>Removes the tickets of all ready runs from their subqueues. Counters are unchanged.</summary>
    public void DrainTickets(TicketList into)
    {
        foreach (var subqueue in Rows.EnumerateUsedSlots(0, Rows.SlotCount))
        {
            SortReturnedRuns(subqueue);
            into.TakeAll(ref Rows[subqueue].Tickets);
        }
    }

    public static bool IsWasteful(in ChunkList tickets, long maxReady) =>
        tickets.Count > (2 * maxReady) + MinStaleTicketsToCompact;

    public void CompactIfWasteful(int subqueue, long maxReady)
    {
        if (IsWasteful(in Peek(subqueue).Tickets, maxReady))
        {
            RemoveStaleTickets(subqueue);
        }
    }

    // Removes a subqueue's stale and duplicate tickets. This does not count against the log entry's work budget,
    // because it can be called while the timing wheel is firing tickets and tracking that budget itself.
    public void RemoveStaleTickets(int subqueue)
    {
        using var duplicates = new DuplicateTickets();
        ref var tickets = ref Rows[subqueue].Tickets;
        for (var left = tickets.Count; left > 0; left--)
        {
            var ticket = tickets.RemoveFirst(pool);
            if (runs.IsReadyTicketValid(in ticket)
                && (!runs.TryGetSlot(ticket.Seq, out _) || duplicates.TryAdd(in ticket)))
            {
                tickets.Append(pool, in ticket);
            }
        }
    }

    // Workers return runs in any order, so their tickets are marked, and are sorted when their subqueue is served next.
    // Merges the unsorted tickets into the sorted tickets behind them, oldest first. Returns how many it visited.
    private int SortReturnedRuns(int subqueue)
    {
        ref var tickets = ref Rows[subqueue].Tickets;
        if (tickets.Count == 0 || tickets.First().ReturnMark != ReturnMark.Unsorted)
        {
            return 0;
        }

        var returned = new List<((long, long) Place, Ticket Ticket)>();
        var lastPlace = (0L, 0L);
        var visited = 0;
        while (visited < MaxTicketsPerSort && tickets.Count > 0
            && tickets.First() is { ReturnMark: not ReturnMark.None } ticket)
        {
            if (IsValid(in ticket))
            {
                var place = GetOriginalPlace(in ticket);
                var isLast = place.CompareTo(lastPlace) > 0;
                if (isLast && ticket.ReturnMark == ReturnMark.Sorted)
                {
                    break;
                }

                lastPlace = isLast ? place : lastPlace;
                returned.Add((place, ticket));
            }

            tickets.RemoveFirst(pool);
            visited++;
        }

        PrependTickets(
            subqueue, [.. returned.OrderBy(static run => run.Place).Select(static run => run.Ticket)],
            ReturnMark.Sorted);
        return visited;
    }

    private (long FirstDueMs, long Seq) GetOriginalPlace(in Ticket ticket) =>
        (runs.TryGetSlot(ticket.Seq, out var slot) ? runs.PeekRow(slot).FirstDueMs : ticket.Due, ticket.Seq);

    /// <summary>Subqueues that are linked through <see cref="SubqueueRow.NextSlotOfKey"/>.</summary>
    public struct Chain(PagedTable<SubqueueRow> rows, int first)
    {
        public int Current { get; private set; }

        public readonly Chain GetEnumerator() => this;

        // Slot 0 belongs to the first band that was created, so it is in no chain.
        public bool MoveNext() => (Current = Current == 0 ? first : rows.GetReadOnly(Current).NextSlotOfKey) > 0;
    }
}
