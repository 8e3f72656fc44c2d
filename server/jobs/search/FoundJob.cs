using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>A job examined by a search.</summary>
/// <param name="Job">The job's record.</param>
/// <param name="UnfinishedRun">The unfinished run; its state is None if the job has finished.</param>
/// <param name="Outcome">The outcome, if the job has finished.</param>
/// <param name="LastFailedAttempt">
/// The last failed attempt of an unfinished job; a default record if there is none.
/// </param>
/// <param name="NextCursor">The cursor after this job; null if this is the last one.</param>
internal readonly record struct FoundJob(
    JobRecord Job, RunView UnfinishedRun, OutcomeRecord Outcome, AttemptRecord LastFailedAttempt,
    SearchCursor? NextCursor)
{
    public bool IsUnfinished => UnfinishedRun.State != RunState.None;

    public RunState State => IsUnfinished ? UnfinishedRun.State : Outcome.State;

    /// <summary>Whether the last attempt failed, or the job expired before it started.</summary>
    public bool HasFailed => IsUnfinished ? UnfinishedRun.FailedAtMs > 0 : State.IsFinalFailureOrExpired();

    /// <summary>Whether the job may have run twice.</summary>
    public bool MayHaveRunTwice => IsUnfinished ? UnfinishedRun.MayHaveRunTwice : Outcome.MayHaveRunTwice;

    /// <summary>The last error, or the result of a success.</summary>
    public string ErrorOrResultText => IsUnfinished
        ? JobMapper.GetOutcomeText(LastFailedAttempt.ErrorMessage, LastFailedAttempt.Outcome)
        : JobMapper.GetOutcomeText(Outcome);

    /// <summary>The job's current or final queue.</summary>
    public uint QueueId => IsUnfinished ? UnfinishedRun.QueueNumber : Outcome.QueueId;

    /// <summary>The session that holds or last held the job; 0 for none.</summary>
    public uint WorkerSessionNumber => IsUnfinished ? UnfinishedRun.SessionNumber : Outcome.Session;

    /// <summary>When the job finished or its last attempt failed; 0 if neither has happened.</summary>
    public long FinishedOrFailedAtMs => IsUnfinished ? UnfinishedRun.FailedAtMs : Outcome.FinishedMs;
}
