using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>Sums up the fairness keys of one queue whose ready jobs wait for a limit, a pause or their turn.</summary>
internal sealed class ThrottledKeys
{
    private const int MaxListedKeys = 3;

    private readonly List<KeyBacklogView> _mostBackloggedKeys = [];

    /// <summary>The number of keys.</summary>
    public long KeyCount { get; private set; }

    /// <summary>The number of ready jobs that have these keys.</summary>
    public long ReadyJobCount { get; private set; }

    /// <summary>Whether any of the keys is at the concurrency limit.</summary>
    public bool IsAnyAtConcurrencyLimit { get; private set; }

    /// <summary>Whether any of the keys is at the rate limit.</summary>
    public bool IsAnyAtRateLimit { get; private set; }

    /// <summary>Whether any of the keys is paused.</summary>
    public bool IsAnyPaused { get; private set; }

    /// <summary>Whether any key of the queue has an override or a pause.</summary>
    public bool HasKeySettings { get; private set; }

    /// <summary>Whether the queue has strict order per key.</summary>
    public bool HasStrictKeyOrder { get; private set; }

    /// <summary>True if not all keys were examined, so that <see cref="KeyCount"/> is a lower bound.</summary>
    public bool IsPartialScan { get; set; }

    /// <summary>The few keys with the largest backlog, largest first.</summary>
    public IReadOnlyList<KeyBacklogView> MostBackloggedKeys => _mostBackloggedKeys;

    /// <summary>The names of the <see cref="MostBackloggedKeys"/> keys; empty if the caller may not see them.</summary>
    public IReadOnlyList<string> MostBackloggedKeyNames { get; set; } = [];

    public void AddKey(KeyBacklogView key)
    {
        KeyCount++;
        ReadyJobCount += key.ReadyCount;
        IsAnyAtConcurrencyLimit |= key.ReachedLimit == BlockReason.MaxConcurrencyPerKey;
        IsAnyAtRateLimit |= key.ReachedLimit == BlockReason.KeyRate;
        IsAnyPaused |= key.ReachedLimit == BlockReason.KeyPaused;
        var index = _mostBackloggedKeys.Count;
        while (index > 0 && _mostBackloggedKeys[index - 1].ReadyCount < key.ReadyCount)
        {
            index--;
        }

        _mostBackloggedKeys.Insert(index, key);
        if (_mostBackloggedKeys.Count > MaxListedKeys)
        {
            _mostBackloggedKeys.RemoveAt(MaxListedKeys);
        }
    }

    /// <summary>
    /// Makes the totals consistent with the queue's counters. The counters were read at a slightly different time, and
    /// also cover the keys that a sample has missed.
    /// </summary>
    public void ReconcileWithQueueCounters(in QueueView queue, bool hasKeySettings)
    {
        HasKeySettings = hasKeySettings || IsAnyPaused;
        var limit = queue.Limits.PerKey;
        ReadyJobCount = Math.Min(queue.ReadyCount, Math.Max(ReadyJobCount, queue.KeyThrottledRunCount));
        HasStrictKeyOrder = queue.Ordering != KeyOrdering.None;
        if (KeyCount == 0 && !HasStrictKeyOrder && !HasKeySettings)
        {
            (IsAnyAtConcurrencyLimit, IsAnyAtRateLimit) = (limit.MaxConcurrency > 0, limit.Rate.IsSet);
        }
    }
}
