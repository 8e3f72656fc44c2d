using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>An action on all jobs that match the job list's filter.</summary>
/// <param name="Word">The name of its dialog, and of its schedctl command.</param>
/// <param name="Format">The action in words, with a placeholder for the jobs.</param>
/// <param name="Consequence">What happens to the jobs.</param>
/// <param name="States">The states that it applies to.</param>
public sealed record BulkAction(string Word, string Format, string Consequence, IReadOnlyList<JobState> States)
{
    /// <summary>The maximum number of requests for counting the jobs that an action applies to.</summary>
    public const int CountCallsMax = 4;

    public static BulkAction Requeue { get; } = new(
        "requeue", "Requeue {0}",
        "Each job gets a new set of attempts. A parent that died of its children also requeues the dead children.",
        [JobState.Scheduled, JobState.Ready, JobState.Dead, JobState.Unknown]);

    public static BulkAction Move { get; } = new(
        "move", "Move {0}", "They keep their due times and their attempts. Only waiting jobs are moved.",
        [JobState.Scheduled, JobState.Ready]);

    public static BulkAction Cancel { get; } = new(
        "cancel", "Cancel {0}",
        "Waiting jobs will not run, and running jobs are asked to stop. Their descendants are cancelled too. For 24 "
        + "hours, an undo can restore jobs that no worker has had, unless they have dependencies or dependents, or "
        + "belong to a batch, family or schedule.",
        [JobState.Scheduled, JobState.Ready, JobState.Leased]);

    public static BulkAction Delete { get; } = new(
        "delete", "Delete {0}",
        "Their payloads, errors and output will be deleted, and waiting jobs will not run. The descendants of "
        + "waiting and failed jobs are cancelled. This cannot be undone.",
        [
            JobState.Scheduled, JobState.Ready, JobState.Succeeded, JobState.Dead, JobState.Unknown, JobState.Expired,
            JobState.Cancelled,
        ]);

    public static IReadOnlyList<BulkAction> All { get; } = [Requeue, Move, Cancel, Delete];

    /// <summary>The value of the button that starts it.</summary>
    public string Do => $"{Word}-all";

    public bool IsDestructive => this == Cancel || this == Delete;

    public string Describe(string jobs) => string.Format(null, Format, jobs);

    /// <summary>The jobs of a list that the action applies to; null if it applies to none on that tab.</summary>
    public JobFilter? Narrow(JobListQuery query)
    {
        ArgumentNullException.ThrowIfNull(query);
        var (filter, isRequeue) = (query.Filter, this == Requeue);
        JobState[] states = [.. filter.States.Count == 0 ? States : filter.States.Intersect(States)];
        var applies = isRequeue ? query.Tab == JobTab.All || query.Tab.IsFailed : query.Tab != JobTab.Errors;
        return applies && states.Length > 0
            ? filter with { States = states, Failed = filter.Failed || isRequeue }
            : null;
    }
}
