namespace Sched.Engine;

/// <summary>
/// Removes stale tickets. A cancelled, moved or rescheduled job leaves a stale ticket in its subqueue. Granting leases
/// normally drops such tickets, but no leases are granted from paused queues or queues without workers. A subqueue is
/// therefore compacted once more than half of its tickets are stale, at amortized constant cost per ticket.
/// </summary>
internal sealed partial class ReadyRuns
{
    // The minimum number of stale tickets that makes a subqueue worth compacting.
    private const int MinStaleTicketsToCompact = 256;

    /// <summary>
    /// Like <see cref="DecrementReadyCounts"/>, but for a job that is removed without being leased. May trigger
    /// compaction.
    /// </summary>
    public void RemoveRunAndCompact(QueueState queue, int key)
    {
        for (var subqueue = key == NoKey ? -1 : _keyRows[key].FirstSubqueueSlot;
            subqueue >= 0;
            subqueue = _subqueues[subqueue].NextSlotOfKey)
        {
            CompactIfWasteful(subqueue, _keyRows[key].ReadyCount);
        }

        foreach (ref readonly var band in queue.ReadOnlyRow.BandsByPriority[..])
        {
            if (band.IsCreated)
            {
                CompactIfWasteful(band.RequeuedSubqueueSlot, queue.ReadOnlyRow.ReadyCount);
                CompactIfWasteful(band.UnkeyedSubqueueSlot, queue.ReadOnlyRow.ReadyCount);
            }
        }

        DecrementReadyCounts(queue, key);
    }

    private void CompactIfWasteful(int subqueue, long maxReady)
    {
        if (_subqueues.GetReadOnly(subqueue).Tickets.Count > (2 * maxReady) + MinStaleTicketsToCompact)
        {
            RemoveStaleTickets(subqueue);
        }
    }

    // Removes a subqueue's stale and duplicate tickets. This does not count against the log entry's work budget,
    // because it can be called while the timing wheel is firing tickets and tracking that budget itself.
    private void RemoveStaleTickets(int subqueue)
    {
        using var duplicates = new DuplicateTickets();
        ref var tickets = ref _subqueues[subqueue].Tickets;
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
}
