using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>A dependent starts, waits or is cancelled as its dependencies' outcomes require.</summary>
internal static class DependencyRules
{
    private enum DependencyStatus
    {
        Pending,
        Succeeded,
        Failed,

        /// <summary>The dependency can no longer succeed.</summary>
        Lost,
    }

    public static IEnumerable<Finding> NotBeforeDependencies(Observations seen) =>
        from job in seen.Jobs
        where job.Spec.After is not null
        from run in job.Runs.Take(1)
        from dependency in FindUnmetJobs(job, run, seen).Concat(FindUnmetMembers(job, run, seen))
        select new Finding($"The dependent {job.Id} did not wait for {dependency.Id}.", job, dependency);

    // The final reads are consistent with each other, because the cluster is at rest.
    public static IEnumerable<Finding> NotStranded(Observations seen) =>
        from job in seen.Jobs
        where job.IsHeld
        let after = job.Spec.After
        let statuses = after.Jobs.Select(id => StatusOf(seen.Find(id)))
            .Concat(after.Batches.Select(name => StatusOf(seen.BatchOf(name)))).ToArray()
        where !MustWait(after.OnFailure, statuses)
        select new Finding(
            $"The dependent {job.Id} still waits, although its dependencies are {string.Join(", ", statuses)}.",
            [job, .. DependenciesOf(job, seen)]);

    /// <summary>Whether a dependency's outcome explains why a job is cancelled.</summary>
    public static bool MayBeCancelledByDependency(JobHistory job, Observations seen) =>
        job is { Runs.Count: 0, Spec.After: { OnFailure: not DependencyFailure.Run } after }
        && (after.Batches.Any(seen.MayBeCancelled)
            || DependenciesOf(job, seen).Any(dependency => MayCancel(dependency, job, seen))
            || after.Batches.SelectMany(name => seen.Members[name]).Any(member => MayCancel(member, job, seen)));

    private static bool MayCancel(JobHistory dependency, JobHistory job, Observations seen) =>
        dependency.Final is null or { Deleted: true } or { State: JobState.Cancelled or JobState.Expired }
        || (job.Spec.After.OnFailure == DependencyFailure.Cancel
            ? dependency.IsFailed || dependency.MayHaveDied
            : dependency.IsFailed && job.FinalRead!.End > LifecycleRules.RetainedUntil(dependency, seen));

    private static IEnumerable<JobHistory> DependenciesOf(JobHistory job, Observations seen) =>
        job.Spec.After.Jobs.Select(seen.Find).OfType<JobHistory>();

    private static IEnumerable<JobHistory> FindUnmetJobs(JobHistory job, HandlerRun run, Observations seen) =>
        DependenciesOf(job, seen).Where(dependency => job.Spec.After.OnFailure == DependencyFailure.Run
            ? !dependency.MayHaveFinishedBefore(run)
            : !dependency.MayHaveSucceededBefore(run));

    // A closed batch still accepts jobs. A batch also succeeds if its dead jobs are cancelled, or it is accepted.
    private static IEnumerable<JobHistory> FindUnmetMembers(JobHistory job, HandlerRun run, Observations seen) =>
        from name in job.Spec.After.Batches
        from member in seen.Members[name]
        where member.Accepted < job.Submissions[0].Call.Start
        where job.Spec.After.OnFailure == DependencyFailure.Run || seen.MayBeAccepted(name)
            ? !member.MayHaveFinishedBefore(run)
            : !member.MayHaveSucceededBefore(run)
                && member is not { Final.State: JobState.Cancelled, MayHaveDied: true }
        select member;

    private static bool MustWait(DependencyFailure onFailure, DependencyStatus[] statuses) => onFailure switch
    {
        DependencyFailure.Run => statuses.Any(static each => each == DependencyStatus.Pending),
        DependencyFailure.Cancel => statuses.Any(static each => each == DependencyStatus.Pending)
            && statuses.All(static each => each is DependencyStatus.Pending or DependencyStatus.Succeeded),
        _ => statuses.Any(static each => each != DependencyStatus.Succeeded)
            && statuses.All(static each => each != DependencyStatus.Lost),
    };

    private static DependencyStatus StatusOf(JobHistory? dependency) => dependency switch
    {
        { Final.State: JobState.Succeeded } => DependencyStatus.Succeeded,
        { Final.State: JobState.Cancelled or JobState.Expired } => DependencyStatus.Lost,
        { IsFailed: true } =>
            JobHistory.FoundBy(dependency.Reads[^1]) is null ? DependencyStatus.Lost : DependencyStatus.Failed,
        _ => DependencyStatus.Pending,
    };

    private static DependencyStatus StatusOf(Batch? dependency) => dependency switch
    {
        { State: BatchState.BatchCancelled, Unfinished: 0 } => DependencyStatus.Lost,
        { State: BatchState.Done, Unfinished: 0 } =>
            dependency is { Failed: true, Accepted: false } ? DependencyStatus.Failed : DependencyStatus.Succeeded,
        _ => DependencyStatus.Pending,
    };
}
