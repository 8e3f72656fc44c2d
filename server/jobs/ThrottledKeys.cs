using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>Sums up the fairness keys of one queue whose ready jobs wait for a per-key limit or their turn.</summary>
internal sealed class ThrottledKeys
{
    private const int NamesMax = 3;

    private readonly List<KeyView> _largest = [];

    /// <summary>The number of keys.</summary>
    public long Count { get; private set; }

    /// <summary>The number of ready jobs that have these keys.</summary>
    public long Jobs { get; private set; }

    /// <summary>Whether any of the keys is at the concurrency limit.</summary>
    public bool HasConcurrencyLimit { get; private set; }

    /// <summary>Whether any of the keys is at the rate limit.</summary>
    public bool HasRateLimit { get; private set; }

    /// <summary>Whether the queue has strict order per key.</summary>
    public bool IsOrdered { get; private set; }

    /// <summary>True if not all keys were examined, so that <see cref="Count"/> is a lower bound.</summary>
    public bool IsSample { get; set; }

    /// <summary>The few keys with the largest backlog, largest first.</summary>
    public IReadOnlyList<KeyView> Largest => _largest;

    /// <summary>The names of the <see cref="Largest"/> keys; empty if the caller may not see them.</summary>
    public IReadOnlyList<string> Names { get; set; } = [];

    public void Add(KeyView key)
    {
        Count++;
        Jobs += key.Ready;
        HasConcurrencyLimit |= key.Limit == BlockReason.MaxConcurrencyPerKey;
        HasRateLimit |= key.Limit == BlockReason.KeyRate;
        var place = _largest.Count;
        while (place > 0 && _largest[place - 1].Ready < key.Ready)
        {
            place--;
        }

        _largest.Insert(place, key);
        if (_largest.Count > NamesMax)
        {
            _largest.RemoveAt(NamesMax);
        }
    }

    /// <summary>
    /// Makes the totals consistent with the queue's counters. The counters were read at a slightly different time, and
    /// also cover the keys that a sample has missed.
    /// </summary>
    public void Reconcile(in QueueView queue)
    {
        var limit = queue.Limits.PerKey;
        Jobs = Math.Min(queue.Ready, Math.Max(Jobs, queue.Throttled));
        IsOrdered = queue.Ordering != KeyOrdering.None;
        if (Count == 0 && !IsOrdered)
        {
            (HasConcurrencyLimit, HasRateLimit) = (limit.MaxConcurrency > 0, limit.Rate.IsSet);
        }
    }
}
