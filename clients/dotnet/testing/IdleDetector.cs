using Sched.Engine;
using Sched.Leader;

namespace Sched.Testing;

/// <summary>Detects that a node has nothing to do until its clock advances.</summary>
internal static class IdleDetector
{
    /// <param name="engine">The state of the node.</param>
    /// <param name="nowMs">The time, on the engine's clock.</param>
    /// <param name="waiting">The number of handlers waiting for the clock to advance.</param>
    public static bool HoldsFor(JobEngine engine, long nowMs, int waiting) =>
        engine.DueRunQueries.NextDueMs > nowMs
        && (engine.IsPaused || engine.Clock.NowMs + LeaderOptions.IdleAdvanceIntervalMs > nowMs)
        && engine.Sessions.LeasedCount == waiting
        && engine.History.ListPendingFollowUps(1).Count == 0
        && engine.SchedulePlanning.ListUnplanned(1, except: null, unarmedOnly: false, maxBytes: 1).Count == 0
        && engine.BulkOperations.RetainedOperations.All(static change => change.State != BulkState.Running)
        && !HasChildSteps(engine)
        && !engine.Sessions.OpenSessionNumbers.Any(session => GetsJobs(engine, session, nowMs));

    // Whether the leader is still cancelling or requeuing children.
    private static bool HasChildSteps(JobEngine engine)
    {
        var lastNamespace = 0u;
        return engine.Families.ListSteps(ref lastNamespace).Count > 0;
    }

    // Whether a job can be dispatched to this session from one of its queues. Ignores jobs held back by a limit or a
    // pause.
    private static bool GetsJobs(JobEngine engine, uint session, long nowMs) =>
        engine.Sessions.Find(session) is { IsExpiring: false } worker && worker.QueueNumbers.Any(
            queue => engine.Queues.CountLeasableRuns(queue) > 0
                && engine.Sessions.CanLeaseFromQueue(
                    session, queue, upcomingRunCount: 0, nowMs,
                    WorkerCapabilities.SavedState | WorkerCapabilities.Steps));
}
