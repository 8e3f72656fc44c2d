namespace Sched.V1;

/// <summary>Describes steps, children and waits for <c>schedctl</c> and the dashboard.</summary>
public static class FamilyDescriber
{
    /// <summary>A child's name: <c>ocr[37]</c>.</summary>
    public static string NameOf(string group, int index) => $"{group}[{NumberText.Number(index)}]";

    /// <summary>A child's name: <c>ocr[37]</c>.</summary>
    public static string NameOf(ChildOrigin child) => NameOf(child.Group, child.Index);

    /// <summary>A step's state, in lower case.</summary>
    public static string WordOf(StepState state) => state switch
    {
        StepState.StepStarted => "started",
        StepState.StepWaiting => "waiting",
        StepState.StepFinished => "finished",
        _ => "unknown",
    };

    /// <summary>The number of a group's children that the parent has yet to submit.</summary>
    public static long CountUnsubmitted(ChildGroup group) =>
        group.Count - group.States.Sum(static state => state.Count);

    /// <summary>The number of a group's children that have finished without success.</summary>
    public static long CountFailed(ChildGroup group) =>
        group.States.Where(static state => state.State > JobState.Succeeded).Sum(static state => state.Count);

    /// <summary>Whether a job waits for its children or for capacity, so that it cannot be rescheduled.</summary>
    public static bool WaitsWithoutTimeout(Job job) => job is { Suspended: true, DueAt: null };

    /// <summary>
    /// Whether a job waits for its dependencies. List results have no <see cref="Job.WaitsFor"/>, but only dependencies
    /// keep a job SCHEDULED after its due time.
    /// </summary>
    public static bool WaitsForDependencies(Job job, DateTimeOffset now) =>
        job is { State: JobState.Scheduled, Suspended: false }
        && (job.WaitsFor.Count > 0
            || (job is { Spec.After: not null, FailedAt: null } && !(job.DueAt?.ToDateTimeOffset() > now)));

    /// <summary>What requeuing a dead parent does to its failed children; empty for any other job.</summary>
    public static string ExplainRequeue(Job job)
    {
        if (job is not { State: JobState.Dead, Children: [.., { Uncaught: true } group] })
        {
            return "";
        }

        var (dead, unknown) = (CountOf(JobState.Dead), CountOf(JobState.Unknown));
        var others = CountFailed(group) - dead - unknown;
        string[] sentences =
        [
            CountOf(JobState.Succeeded) == group.Count
                ? $"This job's children in '{group.Name}' have since succeeded. Requeue it to continue."
                : $"This job's children in '{group.Name}' have not all succeeded.",
            dead == 0 ? "" : $"Requeuing it also requeues {Children(dead, "dead")}, and waits for the new outcomes.",
            unknown == 0 ? "" : $"A requeue skips {Children(unknown, "unknown")}, which may have run already. "
                + "Check and requeue unknown children first, or this job fails again.",
            others == 0 ? "" : $"Only starting over replaces {Children(others, "cancelled or expired")}.",
        ];
        return string.Join(' ', sentences.Where(static sentence => sentence.Length > 0));

        long CountOf(JobState state) => group.States.FirstOrDefault(each => each.State == state)?.Count ?? 0;
    }

    private static string Children(long count, string kind) =>
        count == 1 ? $"its {kind} child" : $"its {NumberText.Count(count)} {kind} children";
}
