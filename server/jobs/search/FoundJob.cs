using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>A job examined by a search.</summary>
/// <param name="Job">The job's record.</param>
/// <param name="Run">The unfinished run; its state is None if the job has finished.</param>
/// <param name="End">The outcome, if the job has finished.</param>
/// <param name="Failure">The last failed attempt of an unfinished job; a default record if there is none.</param>
/// <param name="After">The cursor after this job; null if this is the last one.</param>
internal readonly record struct FoundJob(
    JobRecord Job, RunView Run, OutcomeRecord End, AttemptRecord Failure, SearchCursor? After)
{
    public bool IsLive => Run.State != RunState.None;

    public RunState State => IsLive ? Run.State : End.State;

    /// <summary>Whether the last attempt failed, or the job expired before it started.</summary>
    public bool HasFailed => IsLive ? Run.FailedMs > 0 : State.IsFinalFailureOrExpired();

    /// <summary>Whether the job may have run twice.</summary>
    public bool MayHaveRunTwice => IsLive ? Run.MayHaveRunTwice : End.MayHaveRunTwice;

    /// <summary>The last error, or the result of a success.</summary>
    public string Text => IsLive
        ? JobMapper.TextOf(Failure.Detail, Failure.End)
        : JobMapper.TextOf(End);

    /// <summary>The job's current or final queue.</summary>
    public uint Queue => IsLive ? Run.Queue : End.Queue;

    /// <summary>The session that holds or last held the job; 0 for none.</summary>
    public uint Session => IsLive ? Run.Session : End.Session;

    /// <summary>When the job finished or its last attempt failed; 0 if neither has happened.</summary>
    public long AtMs => IsLive ? Run.FailedMs : End.FinishedMs;
}
