namespace Sched.Sdk;

/// <summary>The outcome of an attempt, as the worker reports it to the cluster.</summary>
public enum JobResultKind
{
    /// <summary>The job succeeded.</summary>
    Success,

    /// <summary>The attempt failed. The job is retried after a delay if attempts remain.</summary>
    Retry,

    /// <summary>The attempt failed, and a retry would not help. The job is dead.</summary>
    Fail,

    /// <summary>The handler released the job without doing anything. This does not count as an attempt.</summary>
    Release,

    /// <summary>The job runs again later. This does not count as an attempt.</summary>
    Snooze,

    /// <summary>
    /// The worker cannot run the job, usually because it has no handler for the type. The job waits for another worker.
    /// </summary>
    UnsupportedType,

    /// <summary>The job is no longer needed. It is cancelled.</summary>
    Cancel,

    /// <summary>The job waits while its fairness key or queue is paused. This does not count as an attempt.</summary>
    RateLimited,
}
