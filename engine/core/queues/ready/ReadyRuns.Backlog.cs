using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Reports the backlog of fairness keys. Nothing here changes the state.</summary>
internal sealed partial class ReadyRuns
{
    // How many tickets of one subqueue to examine in the search for a key's oldest run. It is under a millisecond of
    // work, and covers the jobs that many workers release at once.
    private const int MaxTicketsPerKeyScan = 16_384;

    /// <inheritdoc cref="QueueQueries.ListFairnessKeys"/>
    public int ListFairnessKeys(uint ns, int from, int maxKeys, List<KeyBacklogView> into)
    {
        var slot = _keyRows.FindNextUsedSlot(from);
        for (var i = 0; i < maxKeys && slot >= 0; i++, slot = _keyRows.FindNextUsedSlot(slot + 1))
        {
            ref readonly var key = ref _keyRows.GetReadOnly(slot);
            if (CountReadyRunsOfKey(in key) > 0 && queues[key.QueueId] is var queue && queue.NamespaceNumber == ns)
            {
                into.Add(CreateKeyView(queue, in key));
            }
        }

        return slot;
    }

    public KeyBacklogView? FindKeyView(QueueState queue, ReadOnlySpan<byte> name) =>
        queue.ReadOnlyRow.ReadyCount + queue.ReadOnlyRow.LeasedCount > 0
        && TryFindKey(queue, JobIds.ComputeKeyHash(entry.HashKey, queue.Number, name), out var key)
        && CountReadyRunsOfKey(in key) + key.LeasedCount > 0
            ? CreateKeyView(queue, in key)
            : null;

    /// <inheritdoc cref="QueueQueries.FindOldestRunOfKey"/>
    public OldestKeyRun FindOldestRunOfKey(QueueState queue, long keyHash)
    {
        var oldest = default(OldestKeyRun);
        if (!TryFindKey(queue, keyHash, out var key) || CountReadyRunsOfKey(in key) == 0)
        {
            return oldest;
        }

        for (var subqueue = key.FirstSubqueueSlot; subqueue >= 0;
            subqueue = _subqueues.GetReadOnly(subqueue).NextSlotOfKey)
        {
            FindOlderRun(subqueue, key.KeyHash, ref oldest);
        }

        FindOlderRun(PeekOrderedKey(key.KeyHash).WaitingTickets, isShared: false, key.KeyHash, ref oldest);

        // Released and skipped runs wait in subqueues that all keys share.
        foreach (ref readonly var band in queue.ReadOnlyRow.BandsByPriority[..])
        {
            if (band.IsCreated)
            {
                FindOlderRun(band.RequeuedSubqueueSlot, key.KeyHash, ref oldest);
            }
        }

        for (var subqueue = queue.ReadOnlyRow.FirstSkippedSubqueueSlot;
            subqueue > 0;
            subqueue = _subqueues.GetReadOnly(subqueue).NextSlotOfKey)
        {
            FindOlderRun(subqueue, key.KeyHash, ref oldest);
        }

        return oldest with { IsBeyondScanLimit = oldest.Seq == 0 };
    }

    private void FindOlderRun(int subqueue, long keyHash, ref OldestKeyRun oldest) =>
        FindOlderRun(
            _subqueues.GetReadOnly(subqueue).Tickets, isShared: _subqueues.GetReadOnly(subqueue).KeySlot == NoKey,
            keyHash, ref oldest);

    private void FindOlderRun(in ChunkList tickets, bool isShared, long keyHash, ref OldestKeyRun oldest)
    {
        var scanned = 0;
        foreach (var ticket in tickets)
        {
            if (runs.IsReadyTicketValid(in ticket) && GetKeyHash(ticket.Seq) == keyHash)
            {
                oldest = oldest.IsReady && oldest.DueMs <= ticket.Due
                    ? oldest
                    : new OldestKeyRun(ticket.Seq, ticket.Due, IsReady: true);
                return;
            }

            if (!isShared && !oldest.IsReady)
            {
                oldest = new OldestKeyRun(ticket.Seq, ticket.Due, IsReady: false);
            }

            if (++scanned == MaxTicketsPerKeyScan)
            {
                return;
            }
        }
    }

    // The limits are evaluated here, because a key is marked as throttled only when a grant reaches it. That does not
    // happen while all workers are busy.
    private KeyBacklogView CreateKeyView(QueueState queue, in FairnessKeyRow key) =>
        new(
            key.QueueId, key.KeyHash, CountReadyRunsOfKey(in key), key.LeasedCount,
            GetBlockReason(queue, in key).Reason);

    private long CountReadyRunsOfKey(in FairnessKeyRow key) =>
        key.ReadyCount + PeekOrderedKey(key.KeyHash).WaitingCount;
}

/// <summary>The due runs of one fairness key in one queue.</summary>
/// <param name="QueueId">The queue.</param>
/// <param name="KeyHash">The key's hash. The key's name is stored only in its jobs.</param>
/// <param name="ReadyCount">The number of ready runs.</param>
/// <param name="LeasedCount">The number of leased runs.</param>
/// <param name="ReachedLimit">The key's pause, or the per-key limit that it has reached, if any.</param>
public readonly record struct KeyBacklogView(
    uint QueueId, long KeyHash, long ReadyCount, long LeasedCount, BlockReason ReachedLimit);

/// <summary>The run at the head of a fairness key's backlog.</summary>
/// <param name="Seq">The run; 0 if none was found.</param>
/// <param name="DueMs">The run's due time.</param>
/// <param name="IsReady">False if the search found only runs that have left the backlog.</param>
/// <param name="IsBeyondScanLimit">True if the key has ready runs, but the bounded search found none.</param>
public readonly record struct OldestKeyRun(long Seq, long DueMs, bool IsReady, bool IsBeyondScanLimit = false);
