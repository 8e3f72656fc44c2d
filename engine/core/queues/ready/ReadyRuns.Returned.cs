using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Keeps a key's returned runs in their original order, before the key's other runs. From feature level 2, such a run
/// goes to the front of the requeued subqueue, or of its key's subqueue if the key is throttled. Runs return in any
/// order, so their tickets are marked, and are sorted when their subqueue is served next.
/// </summary>
internal sealed partial class ReadyRuns
{
    /// <summary>The most tickets that one sort visits. A subqueue with more returned runs is sorted in parts.</summary>
    public const int MaxTicketsPerSort = 4 * Limits.MaxLeasesPerSession;

    // The largest sort takes a quarter of a log entry's work budget, which leaves enough for grants.
    private const int SortedTicketsPerWorkUnit = 4;

    private void ReturnKeyedRun(QueueState queue, int key, in Ticket ticket)
    {
        if (_keyRows.GetReadOnly(key).IsThrottled)
        {
            ReturnToFrontOfKey(queue, key, in ticket);
        }
        else
        {
            PrependTickets(queue[ticket.Priority].RequeuedSubqueueSlot, [ticket], ReturnMark.Unsorted);
        }
    }

    private void ReturnToFrontOfKey(QueueState queue, int key, in Ticket ticket)
    {
        var subqueue = GetOrAddSubqueue(key, ticket.Priority);
        PrependTickets(subqueue, [ticket], ReturnMark.Unsorted);
        if (!_keyRows.GetReadOnly(key).IsThrottled)
        {
            AddToRoundRobin(queue, subqueue);
        }
    }

    // Whether a run in the requeued subqueue could overtake returned runs that wait in its key's subqueue.
    private bool MustJoinReturnedRuns(int key, in Ticket ticket) =>
        ticket.ReturnMark != ReturnMark.None
        && TryPeekValidTicket(GetOrAddSubqueue(key, ticket.Priority), out var first)
        && first.ReturnMark != ReturnMark.None;

    /// <summary>Like <see cref="TryPeekValidTicket"/>, for a subqueue that is about to be served.</summary>
    private bool TryPeekNextTicket(int subqueue, out Ticket head)
    {
        if (entry.WorkUnitsLeft > 0)
        {
            entry.SpendWorkUnits(SortReturnedRuns(subqueue) / SortedTicketsPerWorkUnit);
        }

        return TryPeekValidTicket(subqueue, out head);
    }

    // Merges the unsorted tickets into the sorted tickets behind them, oldest first. Returns how many it visited.
    private int SortReturnedRuns(int subqueue)
    {
        ref var tickets = ref _subqueues[subqueue].Tickets;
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
            if (IsInSubqueue(in ticket))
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

    private void PrependTickets(int subqueue, ReadOnlySpan<Ticket> tickets, ReturnMark mark)
    {
        var joined = new TicketList(pool);
        foreach (ref readonly var ticket in tickets)
        {
            joined.Append(ticket.With(mark));
        }

        joined.TakeAll(ref _subqueues[subqueue].Tickets);
        _subqueues[subqueue].Tickets.TakeAll(joined);
    }
}
