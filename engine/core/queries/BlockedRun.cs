namespace Sched.Engine;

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

    KeyPaused,
    MaintenancePause,
}

/// <summary>Details of why a ready run cannot be leased.</summary>
/// <param name="Reason">The first reason that applies.</param>
public readonly record struct BlockedRun(BlockReason Reason)
{
    /// <summary>How many leases count towards the limit.</summary>
    public long LeasedCount { get; init; }

    /// <summary>The time when the rate limit allows the next lease.</summary>
    public long RateLimitedUntilMs { get; init; }

    /// <summary>In an ordered queue, the run that is first in line for the key.</summary>
    public long BlockingRunSeq { get; init; }

    /// <summary>The reason for the maintenance pause; null for other reasons.</summary>
    public string? MaintenanceNote { get; init; }
}
