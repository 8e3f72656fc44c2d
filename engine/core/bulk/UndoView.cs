namespace Sched.Engine;

/// <summary>What an undo of a bulk cancellation would do.</summary>
/// <param name="UntilMs">The cluster time until which an undo can start.</param>
/// <param name="JobCount">The jobs that no undo has restored or skipped yet.</param>
/// <param name="Skips">The jobs that are known to stay cancelled.</param>
public sealed record UndoView(long UntilMs, long JobCount, UndoSkip[] Skips);

/// <summary>A job that is next in line for an undo.</summary>
/// <param name="Seq">The job's sequence number.</param>
/// <param name="Bytes">An upper bound of the job's size; 0 if the undo skips the job without reading it.</param>
public readonly record struct UndoCandidate(long Seq, long Bytes);

/// <summary>How many cancelled jobs an undo skips for the same reason.</summary>
public readonly record struct UndoSkip(UndoSkipReason Reason, long Count);

/// <summary>Why an undo does not restore a cancelled job.</summary>
public enum UndoSkipReason : byte
{
    None = 0,
    WasLeased = 1,
    Deleted = 2,

    /// <summary>The job has since been cancelled by its ID, too.</summary>
    CancelledAgain = 3,

    HasDependencies = 4,
    HasDependents = 5,
    InBatch = 6,
    InFamily = 7,
    ScheduleRun = 8,

    /// <summary>Another job has taken the unique key, or the key has been cancelled.</summary>
    UniqueKeyUsed = 9,

    /// <summary>The job had taken its unique key from a started job, to which the cancellation returned it.</summary>
    UniqueKeyShared = 10,

    /// <summary>The leader cannot read the job's records, and no other node has taken over.</summary>
    Corrupt = 11,

    /// <summary>The cancellation has discarded the job's signals.</summary>
    HadSignals = 12,
}
