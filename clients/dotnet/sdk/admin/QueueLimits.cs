namespace Sched.Sdk;

/// <summary>A queue's concurrency and rate limits, enforced across the whole cluster.</summary>
public sealed record QueueLimits
{
    /// <summary>The maximum number of leased jobs, at least 1. Default: no limit.</summary>
    public int? MaxConcurrency { get; init; }

    /// <summary>The rate limit on dispatching jobs. Default: no limit.</summary>
    public RateLimit? Rate { get; init; }

    /// <summary>
    /// The maximum number of leased jobs per <see cref="JobRequest.Key"/>, at least 1. Default: no limit.
    /// </summary>
    public int? MaxConcurrencyPerKey { get; init; }

    /// <summary>The rate limit per <see cref="JobRequest.Key"/>. Default: no limit.</summary>
    public RateLimit? KeyRate { get; init; }

    /// <summary>Converts the limits for a request through <see cref="SchedClient.Invoker"/>.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A limit is less than 1.</exception>
    public V1.QueueLimits ToMessage() => Messages.ToLimits(this);
}

/// <summary>
/// At most <see cref="Count"/> jobs per <see cref="Period"/>, spread evenly: 60 jobs per minute are one per second.
/// </summary>
public sealed record RateLimit
{
    /// <summary>The number of jobs per period, 1 to 1,000,000.</summary>
    public required int Count { get; init; }

    /// <summary>The period, 1 ms to 1 day. Default: 1 s.</summary>
    public TimeSpan Period { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The maximum number of jobs that may be dispatched together after a period below the rate limit, 1 to 1,000,000.
    /// Default: 1.
    /// </summary>
    public int Burst { get; init; } = 1;
}
