namespace Sched.Tests.BlackBox;

/// <summary>
/// What a workload may use. Each seed enables a random subset, because features that are always present hide each
/// other's bugs: see Groce et al., "Swarm Testing" (2012).
/// </summary>
internal enum Feature
{
    Delays,
    FarDueTimes,
    UniqueKeys,
    AtMostOnce,
    SingleAttempt,
    RunTimeouts,
    StartDeadlines,
    FollowUps,
    Retries,
    Failures,
    Snoozes,
    SlowHandlers,
    Bursts,
    Resubmits,
    Cancels,
    Moves,
    Reschedules,
    Requeues,
    Batches,
    Quotas,
    Schedules,
    OtherFireTimes,
    FixedDelays,
    Calendars,
    SchedulePauses,
    ScheduleDeletes,
    Pings,
    JobDeletes,
    BulkOperations,
    BatchAccepts,
    ScheduleSets,

    /// <summary>Queues and namespaces are deleted.</summary>
    Deletions,

    /// <summary>Overrides, pauses and rate-limited acks. Requires feature level 2.</summary>
    KeySettings,

    /// <summary>Handlers save their state. This and the following features require feature level 2.</summary>
    SavedState,

    Dependencies,

    /// <summary>Handlers wait for other jobs.</summary>
    Suspensions,

    /// <summary>Handlers run steps and children.</summary>
    Families,

    ForcedMoves,
    StartOvers,

    /// <summary>Bulk removals select a job with its dependents. From here on, level 3 is required.</summary>
    Chains,

    /// <summary>Jobs and queue puts omit some retry settings.</summary>
    PartialSettings,

    /// <summary>The first job of a call has a unique key that is about to become free.</summary>
    ContestedKeys,

    /// <summary>An ordered key is paused, so that its ready jobs meet the faults.</summary>
    HeldLines,

    /// <summary>Handlers sleep and wait for signals. Only the simulator's handlers have this and the next.</summary>
    Signals,

    /// <summary>Payloads, results and the values of steps and signals have up to 250 KB.</summary>
    LargeValues,

    /// <summary>A key is erased. Only the simulator has this.</summary>
    Erasures,
}
