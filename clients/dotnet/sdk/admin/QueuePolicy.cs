namespace Sched.Sdk;

/// <summary>
/// A queue's policy. <see cref="SchedAdmin.PutQueueAsync"/> changes only the properties that are set, also within
/// <see cref="Retry"/> and <see cref="Limits"/>, unless <see cref="ResetOmitted"/> is true.
/// </summary>
public sealed record QueuePolicy
{
    /// <summary>The retry settings that jobs omit. Default: the defaults of <see cref="RetryPolicy"/>.</summary>
    public RetryPolicy? Retry { get; init; }

    /// <summary>The run timeout for jobs that set none, 1 s to 7 days. Default: no timeout.</summary>
    public TimeSpan? RunTimeout { get; init; }

    /// <summary>
    /// The concurrency and rate limits. Each overrides the limit that an application declares. Default: the declared
    /// limit, or no limit.
    /// </summary>
    public QueueLimits? Limits { get; init; }

    /// <summary>
    /// The settings that return to their defaults unless this policy sets them, by their names in the HTTP API, such as
    /// <c>run_timeout</c>, <c>limits</c> or <c>limits.rate</c>.
    /// </summary>
    public IReadOnlyList<string> Reset { get; init; } = [];

    /// <summary>
    /// Whether the properties that are not set return to their defaults, except for <see cref="Ordering"/>.
    /// </summary>
    public bool ResetOmitted { get; init; }

    /// <summary>
    /// Like <see cref="ResetOmitted"/>, but also removes the limits that an application has declared. Any application
    /// may then declare limits again.
    /// </summary>
    public bool ResetDeclaredLimits { get; init; }

    /// <summary>
    /// How long succeeded jobs are retained, in whole hours, 1 hour to 366 days. Their IDs stay reserved for that time.
    /// Default: 1 day.
    /// </summary>
    public TimeSpan? SucceededRetention { get; init; }

    /// <summary>
    /// How long finished jobs that did not succeed are retained, in whole hours, 1 hour to 366 days. They keep their
    /// payloads, so dead jobs can be requeued. Default: 14 days.
    /// </summary>
    public TimeSpan? FailedRetention { get; init; }

    /// <summary>
    /// The priority aging interval, 1 s to 7 days. A job that has waited this long is treated like a new job of the
    /// next higher priority, which prevents starvation. If null, higher priorities always go first.
    /// </summary>
    public TimeSpan? Aging { get; init; }

    /// <summary>
    /// Strict order per fairness key. It cannot be turned on or off while the queue has unfinished jobs, or changed
    /// while a key is blocked. If you do not set it, it reads as <see cref="QueueOrdering.None"/>, but an existing
    /// queue keeps its ordering. To turn ordering off, set it to <see cref="QueueOrdering.None"/>.
    /// </summary>
    public QueueOrdering Ordering
    {
        get => RequestedOrdering ?? QueueOrdering.None;
        init => RequestedOrdering = value;
    }

    /// <summary>
    /// The longest pause that a handler can cause by reporting a rate limit, 1 s to 7 days. Setting it requires feature
    /// level 2. Default: 1 hour.
    /// </summary>
    public TimeSpan? MaxHandlerPause { get; init; }

    /// <summary>Null if <see cref="Ordering"/> was not set.</summary>
    internal QueueOrdering? RequestedOrdering { get; init; }
}
