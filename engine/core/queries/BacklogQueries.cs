using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Queries the backlog of fairness keys, and what blocks ready runs from being leased.</summary>
public sealed class BacklogQueries
{
    // How many tickets of one subqueue to examine in the search for a key's oldest run. It is under a millisecond of
    // work, and covers the jobs that many workers release at once.
    private const int MaxTicketsPerKeyScan = 16_384;

    private readonly ApplyContext _entry;
    private readonly RunTable _runs;
    private readonly QueueTable _queues;
    private readonly ReadyRuns _ready;

    internal BacklogQueries(ApplyContext entry, RunTable runs, QueueTable queues, ReadyRuns ready) =>
        (_entry, _runs, _queues, _ready) = (entry, runs, queues, ready);

    /// <summary>Which queue setting blocks a ready run from being leased.</summary>
    public BlockedRun GetRunBlocker(long seq, uint queue) => _ready.Lines.Peek(_ready.Keys.GetHash(seq)) switch
    {
        { NextBypassingFollowUpSeq: > 0 } order when order.NextBypassingFollowUpSeq == seq =>
            new BlockedRun(BlockReason.KeyOrder) { BlockingRunSeq = order.BypassingFollowUpSeq },
        { LeasableSeq: > 0 } order when order.LeasableSeq != seq => GetBlockReason(in order),
        _ when _runs.KeyTakeovers.TryFindByNewerRun(seq, out var takeover) && takeover.NewerMustWait =>
            new BlockedRun(BlockReason.KeyOrder) { BlockingRunSeq = takeover.OlderRunSeq },
        _ => GetKeyBlockReason(_queues[queue], _ready.Keys.GetHash(seq)),
    };

    /// <summary>Which queue setting blocks the ready runs of a fairness key from being leased.</summary>
    public BlockedRun GetKeyBlocker(in KeyBacklogView key) => GetKeyBlockReason(_queues[key.QueueId], key.KeyHash);

    /// <summary>Whether a dead or unknown run blocks its key in an ordered queue.</summary>
    public bool IsRunBlockingKey(long seq) => _ready.Lines.IsBlockingKey(seq);

    /// <summary>Whether a dead or unknown run blocks this fairness key.</summary>
    public bool IsKeyBlocked(uint queue, ReadOnlySpan<byte> name) =>
        _ready.Keys.TryFind(_queues[queue], name, out var key) && _ready.Lines.Peek(key.KeyHash).IsBlocked;

    /// <inheritdoc cref="FairnessKeys.GetHash"/>
    public long GetFairnessKeyNumber(long seq) => _ready.Keys.GetHash(seq);

    /// <summary>Lists the fairness keys of a namespace that have ready runs.</summary>
    /// <param name="ns">The namespace.</param>
    /// <param name="from">The position to start at; 0 for the first page.</param>
    /// <param name="maxKeys">How many keys to examine, including those of other namespaces.</param>
    /// <param name="into">Receives the keys.</param>
    /// <returns>The position to continue at; -1 at the end.</returns>
    public int ListFairnessKeys(uint ns, int from, int maxKeys, List<KeyBacklogView> into)
    {
        var slot = _ready.Keys.FindNextUsedSlot(from);
        for (var i = 0; i < maxKeys && slot >= 0; i++, slot = _ready.Keys.FindNextUsedSlot(slot + 1))
        {
            ref readonly var key = ref _ready.Keys.Peek(slot);
            if (CountReadyRunsOfKey(in key) > 0 && _queues[key.QueueId] is var queue && queue.NamespaceNumber == ns)
            {
                into.Add(CreateKeyView(queue, in key));
            }
        }

        return slot;
    }

    /// <summary>Finds a fairness key that has ready or leased runs in a queue.</summary>
    public KeyBacklogView? FindFairnessKey(uint queue, ReadOnlySpan<byte> name) =>
        _queues[queue].ReadOnlyRow.ReadyCount + _queues[queue].ReadOnlyRow.LeasedCount > 0
        && _ready.Keys.TryFind(_queues[queue], name, out var key) && CountReadyRunsOfKey(in key) + key.LeasedCount > 0
            ? CreateKeyView(_queues[queue], in key)
            : null;

    /// <summary>Finds the oldest ready run of a fairness key. Checks only the front of each subqueue.</summary>
    public OldestKeyRun FindOldestRunOfKey(in KeyBacklogView view)
    {
        var (queue, oldest) = (_queues[view.QueueId], default(OldestKeyRun));
        if (!_ready.Keys.TryFind(queue, view.KeyHash, out var key) || CountReadyRunsOfKey(in key) == 0)
        {
            return oldest;
        }

        foreach (var subqueue in _ready.Subqueues.ListFrom(key.FirstSubqueueSlot))
        {
            FindOlderRun(subqueue, key.KeyHash, ref oldest);
        }

        FindOlderRun(_ready.Lines.Peek(key.KeyHash).WaitingTickets, isShared: false, key.KeyHash, ref oldest);

        // Released and skipped runs wait in subqueues that all keys share.
        foreach (ref readonly var band in queue.ReadOnlyRow.BandsByPriority[..])
        {
            if (band.IsCreated)
            {
                FindOlderRun(band.RequeuedSubqueueSlot, key.KeyHash, ref oldest);
            }
        }

        foreach (var subqueue in _ready.Subqueues.ListFrom(queue.ReadOnlyRow.FirstSkippedSubqueueSlot))
        {
            FindOlderRun(subqueue, key.KeyHash, ref oldest);
        }

        return oldest with { IsBeyondScanLimit = oldest.Seq == 0 };
    }

    private BlockedRun GetKeyBlockReason(QueueState queue, long keyHash)
    {
        if (_entry.MaintenancePause is { } pause)
        {
            return new BlockedRun(BlockReason.MaintenancePause) { MaintenanceNote = pause.Note };
        }

        if (queue.IsPaused)
        {
            return new BlockedRun(BlockReason.Paused);
        }

        // A pause comes before the queue's limits, because the key's runs would not start when those allow it.
        if (queue.GetKeySettings(keyHash).IsPaused)
        {
            return new BlockedRun(BlockReason.KeyPaused);
        }

        if (!queue.Limits.WholeQueue.HasCapacityFor(queue.LeasedCount))
        {
            return new BlockedRun(BlockReason.QueueConcurrency) { LeasedCount = queue.LeasedCount };
        }

        if (queue.ThrottledUntilMs > 0)
        {
            return new BlockedRun(BlockReason.QueueRate)
            {
                RateLimitedUntilMs = queue.ThrottledUntilMs + _entry.ClockCorrectionMs,
            };
        }

        return _ready.Keys.TryFind(queue, keyHash, out var key) ? GetBlockReason(queue, in key) : default;
    }

    private static BlockedRun GetBlockReason(in OrderedKeyRow order) => order.IsBlocked
        ? new BlockedRun(BlockReason.KeyBlocked) { BlockingRunSeq = order.HeadSeq }
        : new BlockedRun(BlockReason.KeyOrder) { BlockingRunSeq = order.LeasableSeq };

    private BlockedRun GetBlockReason(QueueState queue, in FairnessKeyRow key) =>
        queue.GetKeySettings(key.KeyHash).IsPaused
            ? new BlockedRun(BlockReason.KeyPaused)
            : GetBlockReason(queue.GetKeyLimit(key.KeyHash), in key);

    private BlockedRun GetBlockReason(RunLimit limit, in FairnessKeyRow key) =>
        key.ReadyCount == 0 && _ready.Lines.Peek(key.KeyHash) is { WaitingCount: > 0 } order ? GetBlockReason(in order)
        : !limit.HasCapacityFor(key.LeasedCount)
            ? new BlockedRun(BlockReason.MaxConcurrencyPerKey) { LeasedCount = key.LeasedCount }
        : !key.LeaseRateLimiter.CanAcquire(limit.Rate, _entry.SteadyMs)
            ? new BlockedRun(BlockReason.KeyRate)
            {
                RateLimitedUntilMs = key.LeaseRateLimiter.GetNextAllowedMs(limit.Rate) + _entry.ClockCorrectionMs,
            }
        : default;

    private void FindOlderRun(int subqueue, long keyHash, ref OldestKeyRun oldest) =>
        FindOlderRun(
            _ready.Subqueues.Peek(subqueue).Tickets,
            isShared: _ready.Subqueues.Peek(subqueue).KeySlot == FairnessKeys.NoKey, keyHash, ref oldest);

    private void FindOlderRun(in ChunkList tickets, bool isShared, long keyHash, ref OldestKeyRun oldest)
    {
        var scanned = 0;
        foreach (var ticket in tickets)
        {
            if (_runs.IsReadyTicketValid(in ticket) && _ready.Keys.GetHash(ticket.Seq) == keyHash)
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
        key.ReadyCount + _ready.Lines.Peek(key.KeyHash).WaitingCount;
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
