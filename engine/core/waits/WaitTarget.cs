namespace Sched.Engine;

/// <summary>A job or batch that a job waits for.</summary>
/// <param name="Seq">The job's or batch's sequence number; 0 if the leader did not find it.</param>
/// <param name="IsBatch">Whether it is a batch. A schedule run and its batch have the same number.</param>
public readonly record struct WaitTarget(long Seq, bool IsBatch);

/// <summary>The dependencies of a new job.</summary>
/// <param name="Targets">1 to <see cref="Limits.MaxWaitTargets"/> targets: the jobs, and then the batches.</param>
/// <param name="Kind">What a dependency's failure means. It cannot be <see cref="WaitKind.Suspension"/>.</param>
public sealed record Dependencies(WaitTarget[] Targets, WaitKind Kind);

/// <summary>Why a job waits, and what ends the wait. The values are persisted; 1 to 3 are also the API's.</summary>
public enum WaitKind : byte
{
    /// <summary>A dependent that is cancelled only once a dependency can no longer succeed.</summary>
    WaitOnFailure = 1,

    /// <summary>A dependent that is cancelled as soon as a dependency finishes without succeeding.</summary>
    CancelOnFailure = 2,

    /// <summary>A dependent that runs once all its dependencies have finished.</summary>
    RunOnFailure = 3,

    /// <summary>
    /// A suspended job, which starts again once all its targets have finished, or at its timeout. Without targets, it
    /// sleeps or waits for a signal.
    /// </summary>
    Suspension = 4,
}

/// <summary>The status of a wait's target. The values are persisted, and are also the API's.</summary>
public enum TargetStatus : byte
{
    None = 0,
    Pending = 1,
    Succeeded = 2,

    /// <summary>The job is dead or unknown, or the batch has failed. A requeue makes it pending again.</summary>
    Failed = 3,

    Cancelled = 4,
    Expired = 5,
    Deleted = 6,

    /// <summary>It failed, and its retention has ended.</summary>
    Gone = 7,
}
