using Sched.V1;

namespace Sched.Dashboard;

/// <summary>A worker's status message.</summary>
internal static class WorkerStatus
{
    // A job that runs longer than this is shown, so that an operator can check whether it is stuck.
    private static readonly TimeSpan LongRun = TimeSpan.FromMinutes(10);

    /// <summary>The worker's oldest job, if it has been running for long.</summary>
    public static WorkerJob? FindLongJob(Worker worker, Clock clock) =>
        worker.Jobs is [{ Started: true } job, ..] && clock.Now - job.LeasedAt.ToDateTimeOffset() > LongRun
            ? job
            : null;

    public static bool NeedsAttention(Worker worker, Clock clock) =>
        TextOf(worker, clock).Length > 0 || FindLongJob(worker, clock) is not null;

    /// <summary>Sorts by name, with the workers that need attention first.</summary>
    public static Worker[] Sort(IEnumerable<Worker> workers, Clock clock) =>
    [
        .. workers.OrderBy(worker => !NeedsAttention(worker, clock))
            .ThenBy(static worker => worker.Name, StringComparer.Ordinal),
    ];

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
