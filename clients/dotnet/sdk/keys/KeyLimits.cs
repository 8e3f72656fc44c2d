namespace Sched.Sdk;

/// <summary>
/// The limits and weight of one fairness key. In an override, each set property replaces the queue's per-key limit,
/// upward or downward, and an unset property keeps it. The limits of the whole queue still apply.
/// </summary>
public sealed record KeyLimits
{
    /// <summary>The maximum number of leased jobs, at least 1. An ordered key still runs one job at a time.</summary>
    public int? MaxConcurrency { get; init; }

    /// <summary>The rate limit on dispatching the key's jobs.</summary>
    public RateLimit? Rate { get; init; }

    /// <summary>
    /// The key's share of starts within a priority, relative to the other keys that have jobs and are below their
    /// limits. 1 to 100. Default: 1.
    /// </summary>
    public int? Weight { get; init; }
}
