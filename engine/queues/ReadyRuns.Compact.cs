namespace Sched.Engine;

/// <summary>
/// Stale tickets. A job that is cancelled, moved or rescheduled leaves its ticket in its line. Grants drop these
/// tickets, but a paused queue or a queue without workers has no grants. So a line is compacted when more than half of
/// it must be stale, which takes amortized constant time per ticket.
/// </summary>
internal sealed partial class ReadyRuns
{
    // Shorter lines are not worth a pass.
    private const int StaleTicketsMin = 256;

    /// <summary>Like <see cref="Leave"/>, for a job that leaves without a lease.</summary>
    public void Withdraw(QueueState queue, int key)
    {
        for (var line = key == NoKey ? -1 : _keys[key].FirstLine; line >= 0; line = _lines[line].NextOfKey)
        {
            CompactIfWasteful(line, _keys[key].Ready);
        }

        foreach (ref readonly var band in queue.Look.Bands[..])
        {
            if (band.IsMade)
            {
                CompactIfWasteful(band.Returned, queue.Look.Ready);
                CompactIfWasteful(band.Plain, queue.Look.Ready);
            }
        }

        Leave(queue, key);
    }

    private void CompactIfWasteful(int line, long readyMax)
    {
        if (_lines.Peek(line).Tickets.Count > (2 * readyMax) + StaleTicketsMin)
        {
            Compact(line);
        }
    }

    // Spends no units: the wheel owns the entry's budget while it hands over a list.
    private void Compact(int line)
    {
        using var duplicates = new DuplicateTickets();
        ref var tickets = ref _lines[line].Tickets;
        for (var left = tickets.Count; left > 0; left--)
        {
            var ticket = tickets.RemoveFirst(pool);
            if (runs.IsReadyFor(in ticket) && (!runs.TryGetSlot(ticket.Seq, out _) || duplicates.TryAdd(in ticket)))
            {
                tickets.Append(pool, in ticket);
            }
        }
    }
}
