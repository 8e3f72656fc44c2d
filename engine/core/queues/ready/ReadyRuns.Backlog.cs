using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Reports the backlog of fairness keys. Nothing here changes the state.</summary>
internal sealed partial class ReadyRuns
{
    // How many tickets of one subqueue to examine in the search for a key's oldest run. It is under a millisecond of
    // work, and covers the jobs that many workers release at once.
    private const int TicketsPerKeyScan = 16_384;

    /// <inheritdoc cref="QueueQueries.ListKeys"/>
    public int ListKeys(uint space, int from, int keysMax, List<KeyView> into)
    {
        var slot = _keys.Next(from);
        for (var i = 0; i < keysMax && slot >= 0; i++, slot = _keys.Next(slot + 1))
        {
            ref readonly var key = ref _keys.Peek(slot);
            if (ReadyOf(in key) > 0 && queues[key.Queue] is var queue && queue.Namespace == space)
            {
                into.Add(ViewOf(queue, in key));
            }
        }

        return slot;
    }

    public KeyView? FindKey(QueueState queue, ReadOnlySpan<byte> name) =>
        queue.ReadOnlyRow.Ready + queue.ReadOnlyRow.Leased > 0
        && TryFindKey(queue, JobIds.KeyNumberOf(entry.HashKey, queue.Number, name), out var key)
        && ReadyOf(in key) + key.Leased > 0
            ? ViewOf(queue, in key)
            : null;

    /// <inheritdoc cref="QueueQueries.OldestOfKey"/>
    public KeyHead OldestOfKey(QueueState queue, long number)
    {
        var oldest = default(KeyHead);
        if (!TryFindKey(queue, number, out var key) || ReadyOf(in key) == 0)
        {
            return oldest;
        }

        for (var subqueue = key.FirstSubqueue; subqueue >= 0; subqueue = _subqueues.Peek(subqueue).NextOfKey)
        {
            FindOlder(subqueue, key.Number, ref oldest);
        }

        FindOlder(PeekOrder(key.Number).Tickets, isShared: false, key.Number, ref oldest);

        // Released and skipped runs wait in subqueues that all keys share.
        foreach (ref readonly var band in queue.ReadOnlyRow.Bands[..])
        {
            if (band.IsCreated)
            {
                FindOlder(band.Returned, key.Number, ref oldest);
            }
        }

        for (var subqueue = queue.ReadOnlyRow.FirstSkipped;
            subqueue > 0;
            subqueue = _subqueues.Peek(subqueue).NextOfKey)
        {
            FindOlder(subqueue, key.Number, ref oldest);
        }

        return oldest with { IsBeyondScan = oldest.Seq == 0 };
    }

    private void FindOlder(int subqueue, long number, ref KeyHead oldest) =>
        FindOlder(
            _subqueues.Peek(subqueue).Tickets, isShared: _subqueues.Peek(subqueue).Key == NoKey, number, ref oldest);

    private void FindOlder(in ChunkList tickets, bool isShared, long number, ref KeyHead oldest)
    {
        var scanned = 0;
        foreach (var ticket in tickets)
        {
            if (runs.IsReadyFor(in ticket) && KeyNumberOf(ticket.Seq) == number)
            {
                oldest = oldest.IsReady && oldest.DueMs <= ticket.Due
                    ? oldest
                    : new KeyHead(ticket.Seq, ticket.Due, IsReady: true);
                return;
            }

            if (!isShared && !oldest.IsReady)
            {
                oldest = new KeyHead(ticket.Seq, ticket.Due, IsReady: false);
            }

            if (++scanned == TicketsPerKeyScan)
            {
                return;
            }
        }
    }

    // The limits are evaluated here, because a key is marked as throttled only when a grant reaches it. That does not
    // happen while all workers are busy.
    private KeyView ViewOf(QueueState queue, in KeyRow key) =>
        new(key.Queue, key.Number, ReadyOf(in key), key.Leased, BlockerOf(queue.Limits.PerKey, in key).Kind);

    private long ReadyOf(in KeyRow key) => key.Ready + PeekOrder(key.Number).Behind;
}

/// <summary>The due runs of one fairness key in one queue.</summary>
/// <param name="Queue">The queue.</param>
/// <param name="Number">The key's hash. The key's name is stored only in its jobs.</param>
/// <param name="Ready">The number of ready runs.</param>
/// <param name="Leased">The number of leased runs.</param>
/// <param name="Limit">The per-key limit that the key has reached, if any.</param>
public readonly record struct KeyView(uint Queue, long Number, long Ready, long Leased, BlockReason Limit);

/// <summary>The run at the head of a fairness key's backlog.</summary>
/// <param name="Seq">The run; 0 if none was found.</param>
/// <param name="DueMs">The run's due time.</param>
/// <param name="IsReady">False if the search found only runs that have left the backlog.</param>
/// <param name="IsBeyondScan">True if the key has ready runs, but the bounded search found none.</param>
public readonly record struct KeyHead(long Seq, long DueMs, bool IsReady, bool IsBeyondScan = false);
