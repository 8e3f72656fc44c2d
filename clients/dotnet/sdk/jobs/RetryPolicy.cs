namespace Sched.Sdk;

/// <summary>
/// How often and when a failed job is retried. A job gets what its policy omits from its queue: the attempts, the
/// delays or backoff, and the maximum age. By default, a job has 12 attempts over about 22 hours, with delays of 10 s,
/// 30 s, 2, 5, 15 and 30 min, 1, 2, 4, 6 and 8 h, each with up to 20% jitter.
/// </summary>
public sealed record RetryPolicy
{
    /// <summary>
    /// The number of attempts, including the first, 1 to 1,000. If you do not set it, it reads as 12, but a job gets
    /// its queue's attempts.
    /// </summary>
    public int MaxAttempts
    {
        get => RequestedMaxAttempts ?? 12;
        init => RequestedMaxAttempts = value;
    }

    /// <summary>
    /// The maximum delay before the first retry, 1 ms to 30 days in whole milliseconds. This maximum doubles with each
    /// attempt, and the actual delay is a random fraction of it (exponential backoff with full jitter). Default: 1 s if
    /// <see cref="BackoffMax"/> is set; otherwise the policy's default retry delays apply.
    /// </summary>
    public TimeSpan? Backoff { get; init; }

    /// <summary>
    /// The upper limit of the backoff, from <see cref="Backoff"/> to 30 days in whole milliseconds. Default: 1 h if
    /// <see cref="Backoff"/> is set.
    /// </summary>
    public TimeSpan? BackoffMax { get; init; }

    /// <summary>
    /// The exact retry delay after each failure: up to 16 delays, each 1 ms to 30 days in whole milliseconds. The last
    /// delay repeats. Using a policy that also has <see cref="Backoff"/> or <see cref="BackoffMax"/> throws
    /// <see cref="ArgumentException"/>. Default: none.
    /// </summary>
    public IReadOnlyList<TimeSpan> Delays { get; init; } = [];

    /// <summary>
    /// How long after its due time a job may start another attempt, 1 s to 1 year. After that the job is dead. Default:
    /// no limit.
    /// </summary>
    public TimeSpan? MaxAge { get; init; }

    /// <summary>Null if <see cref="MaxAttempts"/> was not set.</summary>
    internal int? RequestedMaxAttempts { get; init; }
}
