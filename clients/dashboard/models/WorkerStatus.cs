using Sched.V1;

namespace Sched.Dashboard;

/// <summary>A worker's status message.</summary>
internal static class WorkerStatus
{
    /// <summary>
    /// The slots to show. A worker that is stopping or disconnected offers none, but its handlers still occupy some.
    /// </summary>
    public static int SlotsOf(Worker worker) => Math.Max(worker.Slots, worker.Running);

    /// <summary>The message; empty if the worker is healthy.</summary>
    public static string TextOf(Worker worker, Clock clock) => worker switch
    {
        { UnresponsiveSince: { } since } =>
            $"Unresponsive for {clock.Relative(since.ToDateTimeOffset())}. "
            + (worker.ExpiresAt?.ToDateTimeOffset() is { } end && end > clock.Now && worker.Leased > 0
                ? $"In {clock.Relative(end)} its {NumberText.Count(worker.Leased, "job")} will be reassigned."
                : "It has no jobs."),
        { QuarantinedUntil: not null } =>
            "Quarantined: its recent jobs failed while other workers succeeded. It gets one job at a time.",
        _ => "",
    };
}
