namespace Sched.Engine;

/// <summary>
/// Removes stale tickets. A cancelled, moved or rescheduled job leaves a stale ticket in its subqueue. Granting leases
/// normally drops such tickets, but no leases are granted from paused queues or queues without workers. A subqueue is
/// therefore compacted once more than half of its tickets are stale, at amortized constant cost per ticket.
/// </summary>
internal sealed partial class ReadyRuns
{
    // The minimum number of stale tickets that makes a subqueue worth compacting.
    private const int StaleTicketsMin = 256;

    /// <summary>
    /// Like <see cref="Leave"/>, but for a job that is removed without being leased. May trigger compaction.
    /// </summary>
    public void Withdraw(QueueState queue, int key)
    {
        for (var subqueue = key == NoKey ? -1 : _keys[key].FirstSubqueue;
            subqueue >= 0;
            subqueue = _subqueues[subqueue].NextOfKey)
        {
            CompactIfWasteful(subqueue, _keys[key].Ready);
        }

        foreach (ref readonly var band in queue.ReadOnlyRow.Bands[..])
        {
            if (band.IsCreated)
            {
                CompactIfWasteful(band.Returned, queue.ReadOnlyRow.Ready);
                CompactIfWasteful(band.Plain, queue.ReadOnlyRow.Ready);
            }
        }

        Leave(queue, key);
    }

    private void CompactIfWasteful(int subqueue, long readyMax)
    {
        if (_subqueues.Peek(subqueue).Tickets.Count > (2 * readyMax) + StaleTicketsMin)
        {
            Compact(subqueue);
        }
    }

    // Removes a subqueue's stale and duplicate tickets. This does not count against the log entry's work budget,
    // because it can be called while the timing wheel is firing tickets and tracking that budget itself.
    private void Compact(int subqueue)
    {
        using var duplicates = new DuplicateTickets();
        ref var tickets = ref _subqueues[subqueue].Tickets;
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
