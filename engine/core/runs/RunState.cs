namespace Sched.Engine;

/// <summary>
/// The states of a run. The first three are live; the rest are final. See docs/reference/state-machine.md.
/// The values are persisted.
/// </summary>
public enum RunState : byte
{
    None = 0,
    Scheduled = 1,
    Ready = 2,
    Leased = 3,
    Succeeded = 4,
    Dead = 5,
    Cancelled = 6,
    Expired = 7,
    Unknown = 8,
}

/// <summary>What a worker reports about an attempt.</summary>
public enum AckType : byte
{
    None = 0,
    Success = 1,

    /// <summary>The attempt failed. Retry after a delay, if attempts remain.</summary>
    Retry = 2,

    /// <summary>The job failed permanently.</summary>
    Fail = 3,

    /// <summary>Retry later without counting this attempt.</summary>
    Snooze = 4,

    /// <summary>This worker has no handler for the job type.</summary>
    UnsupportedType = 5,

    /// <summary>The job is no longer needed.</summary>
    Cancel = 6,

    /// <summary>Pause the job's key for the delay, and return the job without counting this attempt.</summary>
    KeyRateLimited = 7,

    /// <summary>Like <see cref="KeyRateLimited"/>, but pause the job's queue.</summary>
    QueueRateLimited = 8,
}

/// <summary>How a lease ended without finishing its run. The values are persisted.</summary>
public enum AttemptOutcome : byte
{
    None = 0,
    Failed = 1,
    Snoozed = 2,
    Unsupported = 3,

    /// <summary>The worker released the run.</summary>
    Released = 4,

    /// <summary>The worker was lost, and as far as is known the handler had not started.</summary>
    WorkerLostBeforeStart = 5,

    /// <summary>The worker was lost after the handler may have started.</summary>
    WorkerLost = 6,

    /// <summary>The lease passed its deadline although the worker was alive.</summary>
    TimedOut = 7,

    /// <summary>The handler reported a rate limit.</summary>
    RateLimited = 8,

    /// <summary>The handler saved its state and waits for other jobs.</summary>
    Suspended = 9,

    /// <summary>The job was cancelled without waiting for its handler.</summary>
    Cancelled = 10,
}
