using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Keeps the place of a returned run whose key is paused, or which was rate limited. Such runs go to the front of their
/// key's subqueue. They return in any order, so they are sorted, oldest first, before the key is served again.
/// </summary>
internal sealed partial class ReadyRuns
{
    /// <summary>Returns false if the run has no place to keep, or if its key is not throttled.</summary>
    private bool TryReturnToFrontOfKey(QueueState queue, int key, in Ticket ticket)
    {
        if (key == NoKey || !_keyRows.GetReadOnly(key).IsThrottled)
        {
            return false;
        }

        var isPaused = queue.GetKeySettings(_keyRows.GetReadOnly(key).KeyHash).IsPaused;
        if (!(isPaused || runs.RateLimitedRuns.Contains(ticket.Seq)) || !IsReturned(ticket.Seq, out _))
        {
            return false;
        }

        var subqueue = GetOrAddSubqueue(key, ticket.Priority);
        PrependTickets(subqueue, [ticket]);
        if (!isPaused)
        {
            SortReturnedRuns(subqueue);
        }

        return true;
    }

    // This ignores the work budget, because the order must be right before the next grant. It is bounded by the number
    // of leases that the key had, and by the stale tickets that it drops.
    private void SortReturnedRuns(int subqueue)
    {
        var returned = new List<(long FirstDueMs, Ticket Ticket)>();
        ref var tickets = ref _subqueues[subqueue].Tickets;
        while (tickets.Count > 0)
        {
            var ticket = tickets.First();
            if (IsInSubqueue(in ticket))
            {
                if (!IsReturned(ticket.Seq, out var firstDueMs))
                {
                    break;
                }

                returned.Add((firstDueMs, ticket));
            }

            tickets.RemoveFirst(pool);
            entry.SpendWorkUnits(1);
        }

        PrependTickets(
            subqueue,
            [.. returned.OrderBy(static run => (run.FirstDueMs, run.Ticket.Seq)).Select(static run => run.Ticket)]);
    }

    // Whether a ready run became ready when its lease ended. A requeue or a new due time resets the first due time.
    private bool IsReturned(long seq, out long firstDueMs)
    {
        firstDueMs = 0;
        if (!runs.TryGetSlot(seq, out var slot))
        {
            return false;
        }

        ref readonly var row = ref runs.PeekRow(slot);
        firstDueMs = row.FirstDueMs;
        return row.LastAttemptToken != 0 && row.DueClockEra == RunRow.ImmediateDueEraMarker
            && row.LeasedAtMs >= row.FirstDueMs;
    }

    private void PrependTickets(int subqueue, ReadOnlySpan<Ticket> tickets)
    {
        var joined = new TicketList(pool);
        foreach (ref readonly var ticket in tickets)
        {
            joined.Append(in ticket);
        }

        joined.TakeAll(ref _subqueues[subqueue].Tickets);
        _subqueues[subqueue].Tickets.TakeAll(joined);
    }
}
