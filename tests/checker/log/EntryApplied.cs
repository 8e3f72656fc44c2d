using Sched.Engine;
using Sched.Tests.Checker.History;

namespace Sched.Tests.Checker.Log;

/// <summary>A log entry as applied by the reference replica: its command results and the resulting state.</summary>
/// <param name="ClockMs">The cluster clock after the entry.</param>
/// <param name="Facts">The effects, in command order.</param>
/// <param name="Moves">Runs whose state has changed.</param>
/// <param name="Queues">The counters of all queues after the entry.</param>
internal sealed record EntryApplied(
    long At, long Index, long Term, long ClockMs, ulong Digest, Fact[] Facts, Move[] Moves, QueueSeen[] Queues)
    : Event(At)
{
    /// <summary>How far this entry rewound the cluster clock.</summary>
    public long RewindMs { get; init; }

    /// <summary>How far this entry stepped the clock forward after its first command.</summary>
    public long StepMs { get; init; }

    /// <summary>True if the entry was applied at feature level 1.</summary>
    public bool IsAtInitialLevel { get; init; }

    /// <summary>The highest cluster time during this entry.</summary>
    public long LatestMs => ClockMs + RewindMs;
}

/// <summary>The effect of a command on a job, lease or session.</summary>
internal abstract record Fact;

/// <param name="Seq">The run's sequence number; 0 if none was created.</param>
/// <param name="Predecessor">
/// Sequence number of the run that triggered this follow-up job; 0 if a client submitted the job.
/// </param>
internal sealed record JobSubmitted(
    string Job, string Queue, long Seq, ResultCode Code, long DueMs, long Predecessor = 0) : Fact
{
    /// <summary>True if the predecessor is a batch rather than a run.</summary>
    public bool FollowsBatch { get; init; }

    /// <summary>Set if a handler submitted the job as its child, so that the cluster derived its ID.</summary>
    public ChildPosition? Child { get; init; }

    public bool HasDependencies { get; init; }
}

/// <param name="Token">The fencing token of the parent's lease.</param>
internal sealed record ChildPosition(long Token, string Group, int Index);

internal sealed record JobCancelled(string Job, ResultCode Code, RunState State) : Fact;

/// <summary>The log has a versioned set or cancel of a unique key.</summary>
/// <param name="Seq">The run that a set created; 0 for a cancel.</param>
/// <param name="SteadyMs">The cluster clock without its corrections.</param>
internal sealed record KeyOperation(string Key, long Version, ResultCode Code, long Seq, long SteadyMs) : Fact;

/// <summary>A job was requeued, moved or rescheduled.</summary>
/// <param name="DueMs">The new due time; null if it did not change.</param>
/// <param name="Queue">The new queue; null if it did not change.</param>
internal sealed record JobChanged(
    string Job, ResultCode Code, RunState State, long? DueMs = null, string? Queue = null) : Fact;

/// <summary>
/// A bulk operation or a parent may have requeued this run, so the checker must allow the run to start immediately.
/// </summary>
internal sealed record RunRequeued(long Seq) : Fact;

/// <summary>The undo of a bulk cancellation may have restored this run.</summary>
internal sealed record RunRestored(long Seq) : Fact;

/// <summary>A requeue asked this run to start over. That has no effect on a run without saved state.</summary>
internal sealed record StartOverRequested(long Seq) : Fact;

/// <summary>The cluster clock was rewound, which changed this run's due time.</summary>
internal sealed record RunDueAgain(long Seq, long DueMs) : Fact;

/// <summary>
/// The cluster clock was rewound. The schedule's occurrences after the new time will come up again, except those in the
/// given ranges, which have already fired.
/// </summary>
internal sealed record TimeRewound(long Schedule, (long FromMs, long ToMs)[] Passed) : Fact;

/// <summary>A schedule has started a run.</summary>
internal sealed record RunStarted(string Job, string Queue, long Seq, long DueMs) : Fact
{
    /// <summary>The payload of a triggered run, as text; null for the run of an occurrence.</summary>
    public string? TriggerPayload { get; init; }
}

/// <summary>A schedule has a new definition, effective after a given time.</summary>
/// <param name="PeriodMs">The interval, aligned to the Unix epoch; 0 with a fixed delay or a calendar.</param>
/// <param name="RunsAllMissed">
/// True if all missed runs are started after an outage; false if only the most recent one is.
/// </param>
internal sealed record ScheduleDefined(long Schedule, long PeriodMs, long AfterMs, bool RunsAllMissed) : Fact
{
    public bool MovesOccurrences { get; init; }
}

/// <summary>The state of a schedule after an entry. It follows the entry's other facts about the schedule.</summary>
/// <param name="DelayMs">The fixed delay; 0 for none.</param>
/// <param name="Live">The runs that are unfinished, or whose batch is.</param>
internal sealed record ScheduleSeen(long Schedule, long Revision, long DelayMs, long[] Live) : Fact
{
    public bool IsPaused { get; init; }
}

/// <summary>A new entry in a schedule's occurrence history.</summary>
internal sealed record OccurrencesEnded(long Schedule, OccurrenceEntry Line) : Fact;

/// <param name="PlannedUntilMs">Every occurrence up to this time must have an outcome.</param>
/// <param name="Waiting">
/// Occurrences that need no outcome, because they were still waiting for another run to finish.
/// </param>
internal sealed record ScheduleGone(long Schedule, long PlannedUntilMs, long[] Waiting) : Fact;

/// <summary>The state of a changed run that has a key in an ordered queue, after an entry.</summary>
/// <param name="Line">The queue and the key.</param>
/// <param name="Blocks">True if the run would block its key by becoming dead or unknown.</param>
internal sealed record OrderedRunSeen(long Seq, string Line, RunState State, bool Blocks) : Fact
{
    /// <summary>True if the rules leave open when the run joined its line.</summary>
    public bool IsInDoubt { get; init; }

    /// <summary>True for a follow-up that goes before the run that blocked its key.</summary>
    public bool IsPassing { get; init; }
}

internal sealed record NamespaceDeleted(string Name) : Fact;

/// <summary>A lease timed out while its session was alive.</summary>
internal sealed record LeaseExpired(long Token) : Fact;

/// <param name="RunTimeoutMs">The handler's run timeout.</param>
internal sealed record LeaseGranted(long Seq, long Token, string Session, int Attempt, long RunTimeoutMs) : Fact
{
    /// <summary>True if the job is at-most-once or has one attempt.</summary>
    public bool IsSingleAttempt { get; init; }

    public bool IsAtMostOnce { get; init; }

    public bool HasKey { get; init; }

    /// <summary>The job's flag after the entry.</summary>
    public bool MayHaveRunTwice { get; init; }
}

/// <param name="AckType">The type of the ack; None if the worker released the lease instead.</param>
/// <param name="SaysStarted">True if the worker reported that the handler had started.</param>
internal sealed record AckApplied(long Token, AckType AckType, ResultCode Code, bool SaysStarted = false) : Fact;

/// <summary>The log accepted a save.</summary>
/// <param name="Suspends">True if the save also ended the lease.</param>
internal sealed record StateSaved(long Token, long Number, string State, bool Suspends) : Fact
{
    /// <summary>True if the worker asked not to count the save as progress.</summary>
    public bool WithoutProgress { get; init; }
}

/// <summary>A lease has ended, because its run waits for its children or for capacity, or is cancelled.</summary>
/// <param name="Group">The group that the worker asked for; null for a save.</param>
/// <param name="Count">That group's size.</param>
internal sealed record LeaseSuspended(long Token, string? Group = null, int Count = 0) : Fact;

/// <summary>
/// A session ended and its leases were released. If the session held more leases than one log entry can release, the
/// rest are released by later entries.
/// </summary>
internal sealed record SessionEnded(string Session) : Fact
{
    /// <summary>True if the session still holds leases.</summary>
    public bool IsPartial { get; init; }
}

/// <summary>A session expired at feature level 1, which takes all its other leases as unstarted.</summary>
/// <param name="Tokens">The leases whose start the worker had reported.</param>
internal sealed record StartsReported(string Session, long[] Tokens) : Fact;

/// <param name="IsInDoubt">
/// True if the run may already be ready, because the engine is partway through the runs that share its due time.
/// </param>
/// <param name="KeptUntilMs">When the run's record expires; 0 while the run is unfinished.</param>
internal readonly record struct Move(long Seq, RunState State, bool IsInDoubt = false, long KeptUntilMs = 0);
