namespace Sched.Sdk;

/// <summary>A queue with its policy and counters.</summary>
/// <param name="message">The response message. Do not modify it afterwards.</param>
/// <param name="revision">The revision of the cluster's state that was read.</param>
public sealed class QueueInfo(V1.Queue message, long revision)
{
    /// <summary>The raw protobuf message, including fields unknown to this version.</summary>
    public V1.Queue Proto { get; } = message;

    /// <summary>The queue's name.</summary>
    public string Name => Proto.Name;

    /// <summary>The number of jobs that are not due yet.</summary>
    public long Scheduled => Proto.Scheduled;

    /// <summary>The number of jobs that are due and waiting for a worker.</summary>
    public long Ready => Proto.Ready;

    /// <summary>
    /// The number of ready jobs whose fairness key is paused, has reached its concurrency or rate limit, or has an
    /// earlier job in an ordered queue. They are included in <see cref="Ready"/>.
    /// </summary>
    public long Throttled => Proto.Throttled;

    /// <summary>The number of leased jobs, including <see cref="Running"/> and <see cref="Prefetched"/>.</summary>
    public long Leased => Proto.Leased;

    /// <summary>The number of leased jobs whose handlers are running.</summary>
    public long Running => Proto.Running;

    /// <summary>The number of leased jobs that are buffered on a worker, waiting for a free slot.</summary>
    public long Prefetched => Proto.Prefetched;

    /// <summary>The number of jobs that have succeeded since the queue was created.</summary>
    public long Succeeded => Proto.Succeeded;

    /// <summary>The number of jobs that are currently dead.</summary>
    public long Dead => Proto.Dead;

    /// <summary>The number of jobs currently in the <see cref="JobState.Unknown"/> state.</summary>
    public long Unknown => Proto.Unknown;

    /// <summary>
    /// The number of jobs whose last attempt failed: those that are <see cref="JobState.Dead"/>,
    /// <see cref="JobState.Unknown"/> or retrying.
    /// </summary>
    public long Failed => Proto.Failed;

    /// <summary>The number of unfinished jobs whose last attempt failed.</summary>
    public long Retrying => Failed - Dead - Unknown;

    /// <summary>The number of jobs that have missed their start deadline since the queue was created.</summary>
    public long Expired => Proto.Expired;

    /// <summary>The number of jobs that have been cancelled since the queue was created.</summary>
    public long Cancelled => Proto.Cancelled;

    /// <summary>The number of connected workers that are subscribed to this queue.</summary>
    public int Workers => Proto.Workers;

    /// <summary>The default retry policy for jobs; null for the defaults of <see cref="RetryPolicy"/>.</summary>
    public RetryPolicy? Retry => Messages.ToRule(Proto.Retry);

    /// <summary>
    /// The approximate time from a job's due time to its last attempt, if every attempt fails immediately.
    /// </summary>
    public TimeSpan? RetryWindow => Proto.RetryWindow?.ToTimeSpan();

    /// <summary>The default run timeout for jobs; <see cref="Timeout.InfiniteTimeSpan"/> for none.</summary>
    public TimeSpan? RunTimeout => Proto.RunTimeout?.ToTimeSpan();

    /// <summary>The concurrency and rate limits; null for none.</summary>
    public QueueLimits? Limits => Proto.Limits is null ? null : Messages.ToLimits(Proto.Limits);

    /// <summary>The part of <see cref="Limits"/> that an application has declared in code; null for none.</summary>
    public QueueLimits? DeclaredLimits => Proto.DeclaredLimits is { } limits ? Messages.ToLimits(limits) : null;

    /// <summary>How long succeeded jobs are retained.</summary>
    public TimeSpan? SucceededRetention => Proto.Retention?.Succeeded?.ToTimeSpan();

    /// <summary>
    /// How long finished jobs that did not succeed are retained. Dead jobs can be requeued during this time.
    /// </summary>
    public TimeSpan? FailedRetention => Proto.Retention?.Failed?.ToTimeSpan();

    /// <summary>How long a job waits before it is promoted by one priority level; null for no aging.</summary>
    public TimeSpan? Aging => Proto.Aging?.ToTimeSpan();

    /// <summary>Whether the jobs of each fairness key run in strict order.</summary>
    public QueueOrdering Ordering => (QueueOrdering)Math.Max(0, (int)Proto.Ordering - 1);

    /// <summary>The number of keys that a dead or unknown job blocks; see <see cref="QueueOrdering.Block"/>.</summary>
    public int BlockedKeys => Proto.BlockedKeys;

    /// <summary>See <see cref="QueuePolicy.MaxHandlerPause"/>; null for the default.</summary>
    public TimeSpan? MaxHandlerPause => Proto.MaxHandlerPause?.ToTimeSpan();

    /// <summary>
    /// The queue's policy, which you can modify and pass to PutQueueAsync. A property that you set to null is reset. It
    /// omits <see cref="DeclaredLimits"/>, so that they stay the application's. It sets no ordering if the queue has
    /// none, so that a put keeps an ordering that is declared meanwhile.
    /// </summary>
    public QueuePolicy Policy => new()
    {
        ResetOmitted = true,
        Retry = Retry,
        RunTimeout = RunTimeout,
        Limits = OperatorLimits,
        SucceededRetention = SucceededRetention,
        FailedRetention = FailedRetention,
        Aging = Aging,
        RequestedOrdering = Ordering == QueueOrdering.None ? null : Ordering,
        MaxHandlerPause = MaxHandlerPause,
    };

    /// <summary>True if any source has paused the queue: it accepts jobs but does not dispatch them.</summary>
    public bool IsPaused => Proto.Paused;

    /// <summary>The pauses of the whole queue, at most one per source.</summary>
    public IReadOnlyList<PauseInfo> Pauses => Messages.ToPauses(Proto.Pauses);

    /// <summary>Why the queue is paused; empty if no note was given.</summary>
    public string PauseNote => Proto.PauseNote;

    /// <summary>A human-readable explanation of why ready jobs are waiting; empty if no job has waited long.</summary>
    public string WaitReason => Proto.WaitReason;

    /// <summary>How many attempts have failed since the last success.</summary>
    public long ConsecutiveFailures => Proto.ConsecutiveFailures;

    /// <summary>
    /// The summary line of the last error, if <see cref="ConsecutiveFailures"/> is nonzero; empty if unavailable.
    /// </summary>
    public string LastError => Proto.LastError;

    /// <summary>When the queue last recovered from five or more consecutive failures; null if it never has.</summary>
    public DateTimeOffset? RecoveredAt => Messages.ToTime(Proto.RecoveredAt);

    /// <summary>The mean run time of recent successful jobs; null if there are none.</summary>
    public TimeSpan? TypicalDuration => Proto.TypicalDuration?.ToTimeSpan();

    /// <summary>
    /// The job types that workers handed back in the last few minutes because they had no handler for them.
    /// </summary>
    public IReadOnlyList<string> UnsupportedTypes => Proto.UnsupportedTypes;

    /// <summary>
    /// The due time of the longest-waiting ready job; null if none. Excludes jobs whose fairness key is at its limit.
    /// </summary>
    public DateTimeOffset? OldestReady => Messages.ToTime(Proto.OldestReady);

    /// <summary>When a job last succeeded; null for never.</summary>
    public DateTimeOffset? LastSuccess => Messages.ToTime(Proto.LastSuccess);

    /// <summary>Job stats since the queue was created.</summary>
    public JobStats Total => Messages.ToStats(Proto.Total);

    /// <summary>Job stats for the current and previous hour.</summary>
    public JobStats Recent => Messages.ToStats(Proto.Recent);

    /// <summary>The cluster revision that was read. It increases with every change.</summary>
    public long Revision => revision;

    private QueueLimits? OperatorLimits => (Limits, DeclaredLimits) is ({ } all, { } declared)
        ? new QueueLimits
        {
            MaxConcurrency = declared.MaxConcurrency is null ? all.MaxConcurrency : null,
            Rate = declared.Rate is null ? all.Rate : null,
            MaxConcurrencyPerKey = declared.MaxConcurrencyPerKey is null ? all.MaxConcurrencyPerKey : null,
            KeyRate = declared.KeyRate is null ? all.KeyRate : null,
        }
        : Limits;
}
