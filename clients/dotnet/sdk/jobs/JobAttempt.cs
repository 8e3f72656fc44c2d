namespace Sched.Sdk;

/// <summary>A past attempt of a job: a lease that ended without finishing the job.</summary>
/// <param name="message">The response message. Do not modify it afterwards.</param>
public sealed class JobAttempt(V1.Attempt message)
{
    /// <summary>The raw protobuf message, including fields unknown to this version.</summary>
    public V1.Attempt Proto { get; } = message;

    /// <summary>The lease's fencing token, which increases with each lease.</summary>
    public long FencingToken => Proto.FencingToken;

    /// <summary>When the lease started.</summary>
    public DateTimeOffset? LeasedAt => Messages.ToTime(Proto.LeasedAt);

    /// <summary>When the lease ended.</summary>
    public DateTimeOffset? FinishedAt => Messages.ToTime(Proto.FinishedAt);

    /// <summary>How the lease ended.</summary>
    public AttemptOutcome Outcome => (AttemptOutcome)Proto.Outcome;

    /// <summary>
    /// Whether the lease ended in a way that does not count as an attempt, such as a snooze. Some of these are free
    /// only a limited number of times, as <see cref="AttemptOutcome"/> states; this property ignores those limits.
    /// </summary>
    public bool IsFreeReturn => Proto.NoStartReported || Outcome is AttemptOutcome.Snoozed or AttemptOutcome.Unsupported
        or AttemptOutcome.Released or AttemptOutcome.WorkerLostBeforeStart or AttemptOutcome.RateLimited
        or AttemptOutcome.Suspended;

    /// <summary>The handler's error text, up to 5 KiB; empty if there was none.</summary>
    public string Error => Proto.Error;

    /// <summary>The worker's name; empty if it is no longer available.</summary>
    public string Worker => Proto.Worker;
}

/// <summary>The outcome of a lease that did not finish its job.</summary>
public enum AttemptOutcome
{
    /// <summary>An outcome unknown to this version of the SDK.</summary>
    Unspecified = 0,

    /// <summary>The handler failed.</summary>
    Failed = 1,

    /// <summary>The handler snoozed the job. This does not count as an attempt.</summary>
    Snoozed = 2,

    /// <summary>The worker had no handler for the job's type. This does not count as an attempt.</summary>
    Unsupported = 3,

    /// <summary>The worker released the job. A job's first ten releases do not count as attempts.</summary>
    Released = 4,

    /// <summary>Reported only by version 0.1. Later versions report <see cref="WorkerLost"/>.</summary>
    WorkerLostBeforeStart = 5,

    /// <summary>
    /// The worker was lost, and the handler may have run. If the worker had not reported a start, the first ten such
    /// losses do not count as attempts.
    /// </summary>
    WorkerLost = 6,

    /// <summary>The handler exceeded the run timeout.</summary>
    TimedOut = 7,

    /// <summary>The handler reported a rate limit. A job's first 100 such reports do not count as attempts.</summary>
    RateLimited = 8,

    /// <summary>The handler saved its state and waited for other jobs. This does not count as an attempt.</summary>
    Suspended = 9,

    /// <summary>The job was cancelled without waiting for its handler.</summary>
    ForceCancelled = 10,
}
