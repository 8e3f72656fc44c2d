using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for quarantining a worker whose jobs fail while other workers' jobs succeed. They limit when such a worker is
/// granted a job, and which jobs it may get. For each session, the model tracks its successes and the runs that have
/// failed since its last success.
/// </summary>
internal sealed class QuarantineRules(ModelState state)
{
    private const int Many = 5;

    public void NoteSuccess(ModelRun run)
    {
        run.Session!.FailedSinceSuccess.Clear();
        run.Session.PauseMs = 0;
        run.Queue.SucceededMs[run.Holder] = state.SteadyMs;
    }

    /// <summary>
    /// Records a failed attempt. Returns true if the session is quarantined, in which case the failure does not use up
    /// one of the job's attempts.
    /// </summary>
    public bool NoteFailure(ModelRun run)
    {
        var session = run.Session!;
        state.HasFailures = true;
        if (session.FailedSinceSuccess.Count < Many)
        {
            session.FailedSinceSuccess.Add(run.Seq);
        }

        var isQuarantined = IsQuarantined(session, run.Queue);
        if (isQuarantined && (session.PauseMs == 0 || state.SteadyMs >= session.FailedMs + session.PauseMs))
        {
            session.PauseMs = session.PauseMs == 0 ? 1_000 : Math.Min(2 * session.PauseMs, 300_000);
        }

        session.FailedMs = state.SteadyMs;
        return isQuarantined;
    }

    /// <summary>
    /// True if a quarantined session must not be granted a run from this queue, because it already holds a lease or is
    /// backing off.
    /// </summary>
    public bool MustWait(ModelSession session, ModelQueue queue) => IsQuarantined(session, queue)
        && (session.Leased.Count > 0 || state.SteadyMs < session.FailedMs + session.PauseMs);

    /// <summary>True if the run must not be granted to this session and should be left for another one.</summary>
    public bool MustPass(ModelSession session, ModelRun run) =>
        IsRetryForAnother(session, run) || (StartsOnce(run) && MayNotRisk(session, run.Queue))
        || (run.HasStateOrGroups && !session.Capabilities.HasFlag(WorkerCapabilities.SavedState))
        || (run.Saved?.Steps.Count > 0 && !session.Capabilities.HasFlag(WorkerCapabilities.Steps)) || run.IsHeld;

    /// <summary>
    /// Marks the runs that the engine may have skipped when granting to this session. The model no longer knows their
    /// positions, so it allows them to be granted in any order.
    /// </summary>
    public void PassOver(ModelSession session)
    {
        // This runs for every lease, so it avoids the scan of all runs if none of them can be affected.
        var mayPassForFailures = state.HasFailures
            && session.Queues.Any(queue => HasAnotherSession(session, queue) || MayNotRisk(session, queue));
        var mayHold = session.Queues.Any(static queue => queue.Space.Marks.Count > 0)
            || state.Groups.Exists(static group => group.Stage == GroupStage.Cancelling);
        if (!mayPassForFailures && !mayHold
            && (session.Capabilities.HasFlag(WorkerCapabilities.Steps) || state.Waits.Holders.Count == 0))
        {
            return;
        }

        foreach (var run in state.Runs.Values.Where(
            run => run.State == RunState.Ready && session.Queues.Contains(run.Queue) && MustPass(session, run)))
        {
            run.Queue.PassOver(run);
        }
    }

    private static bool StartsOnce(ModelRun run) => run.IsAtMostOnce || run.Policy.MaxAttempts == 1;

    private bool IsRetryForAnother(ModelSession session, ModelRun run) =>
        run.HasFailed
        && run.Holder == session.Number
        && state.ClockMs >= run.ReadyMs
        && state.ClockMs < run.ReadyMs + 10_000
        && HasAnotherSession(session, run.Queue);

    private bool HasAnotherSession(ModelSession session, ModelQueue queue) =>
        state.Sessions.Values.Any(other => other != session && other.Queues.Contains(queue));

    private bool MayNotRisk(ModelSession session, ModelQueue queue) =>
        session.FailedSinceSuccess.Count > 0
        && session.FailedSinceSuccess.Count + session.Leased.Count >= Many
        && (AnotherSucceeds(session, queue) || AnotherIsNew(session, queue))
        && (session.Leased.Count > 0 || state.SteadyMs < session.FailedMs + 300_000);

    private bool IsQuarantined(ModelSession session, ModelQueue queue) =>
        session.FailedSinceSuccess.Count == Many && AnotherSucceeds(session, queue);

    private bool AnotherIsNew(ModelSession session, ModelQueue queue) => queue.OpenedMs.Any(
        opening => opening.Key != session.Number && state.SteadyMs < opening.Value + 60_000);

    private bool AnotherSucceeds(ModelSession session, ModelQueue queue) => queue.SucceededMs.Any(
        success => success.Key != session.Number && state.SteadyMs < success.Value + 60_000);
}
