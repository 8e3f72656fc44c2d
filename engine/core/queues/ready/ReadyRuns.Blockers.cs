namespace Sched.Engine;

/// <summary>Explains which queue setting blocks a ready run from being leased.</summary>
internal sealed partial class ReadyRuns
{
    public BlockedRun BlockerOf(QueueState queue, long seq) => PeekOrder(KeyNumberOf(seq)) switch
    {
        var order when order.NextFollowUp == seq => new BlockedRun(BlockReason.KeyOrder) { Head = order.FollowUp },
        { First: > 0 } order when order.First != seq => BlockerOf(in order),
        _ when runs.KeyTakeovers.TryFindOlder(seq, out var takeover) && takeover.MustWait =>
            new BlockedRun(BlockReason.KeyOrder) { Head = takeover.Older },
        _ => BlockerOfKey(queue, KeyNumberOf(seq)),
    };

    /// <summary>The number of a live run's fairness key; 0 if it has no key.</summary>
    public long KeyNumberOf(long seq) =>
        runs.TryGetOptionSlot(seq, out var optionSlot) ? runs.OptionRows.Peek(optionSlot).Options.Key : 0;

    public BlockedRun BlockerOfKey(QueueState queue, long number)
    {
        var limits = queue.Limits;
        if (queue.IsPaused)
        {
            return new BlockedRun(BlockReason.Paused);
        }

        if (!limits.All.HasCapacityFor(queue.Leased))
        {
            return new BlockedRun(BlockReason.QueueConcurrency) { Leased = queue.Leased };
        }

        if (queue.ThrottledUntilMs > 0)
        {
            return new BlockedRun(BlockReason.QueueRate) { UntilMs = queue.ThrottledUntilMs + entry.SteppedMs };
        }

        return TryFindKey(queue, number, out var key) ? BlockerOf(limits.PerKey, in key) : default;
    }

    private static BlockedRun BlockerOf(in OrderedKeyRow order) => order.IsBlocked
        ? new BlockedRun(BlockReason.KeyBlocked) { Head = order.Head }
        : new BlockedRun(BlockReason.KeyOrder) { Head = order.First };

    private BlockedRun BlockerOf(RunLimit limit, in KeyRow key) =>
        key.Ready == 0 && PeekOrder(key.Number) is { Behind: > 0 } order ? BlockerOf(in order)
        : !limit.HasCapacityFor(key.Leased) ? new BlockedRun(BlockReason.MaxConcurrencyPerKey) { Leased = key.Leased }
        : !key.Limiter.Allows(limit.Rate, entry.SteadyMs)
            ? new BlockedRun(BlockReason.KeyRate) { UntilMs = key.Limiter.NextAllowedMs(limit.Rate) + entry.SteppedMs }
        : default;

    // Finds the row of a fairness key. Unlike KeyOf, it never creates the row or modifies a run.
    private bool TryFindKey(QueueState queue, long number, out KeyRow key)
    {
        key = default;
        while (number != 0 && _keySlots.TryGet(number, out var slot))
        {
            key = _keys.Peek(slot);
            if (key.Queue == queue.Number)
            {
                return true;
            }

            number = (number + 2) & long.MaxValue;
        }

        return false;
    }
}

/// <summary>Why a ready run cannot be leased.</summary>
public enum BlockReason
{
    None,
    Paused,

    /// <summary>The queue is at its concurrency limit.</summary>
    QueueConcurrency,

    QueueRate,

    /// <summary>The run's key is at its concurrency limit.</summary>
    MaxConcurrencyPerKey,

    KeyRate,

    /// <summary>The queue is ordered, and an earlier run of the key has not finished.</summary>
    KeyOrder,

    /// <summary>The queue is ordered, and an earlier run of the key is dead or unknown.</summary>
    KeyBlocked,
}

/// <summary>Details of why a ready run cannot be leased.</summary>
/// <param name="Kind">The first reason that applies.</param>
public readonly record struct BlockedRun(BlockReason Kind)
{
    /// <summary>How many leases count towards the limit.</summary>
    public long Leased { get; init; }

    /// <summary>The time when the rate limit allows the next lease.</summary>
    public long UntilMs { get; init; }

    /// <summary>In an ordered queue, the run that is first in line for the key.</summary>
    public long Head { get; init; }
}
