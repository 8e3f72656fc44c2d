using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>A dependent starts, waits or is cancelled as its parents' outcomes require.</summary>
internal static class DependencyRules
{
    private enum ParentStatus
    {
        Pending,
        Succeeded,
        Failed,

        /// <summary>The parent can no longer succeed.</summary>
        Lost,
    }

    public static IEnumerable<Finding> NotBeforeParents(Observations seen) =>
        from job in seen.Jobs
        where job.Spec.After is not null
        from run in job.Runs.Take(1)
        from parent in FindUnmetJobs(job, run, seen).Concat(FindUnmetMembers(job, run, seen))
        select new Finding($"The dependent {job.Id} did not wait for {parent.Id}.", job, parent);

    // The final reads are consistent with each other, because the cluster is at rest.
    public static IEnumerable<Finding> NotStranded(Observations seen) =>
        from job in seen.Jobs
        where job.IsHeld
        let after = job.Spec.After
        let statuses = after.Jobs.Select(id => StatusOf(seen.Find(id)))
            .Concat(after.Batches.Select(name => StatusOf(seen.BatchOf(name)))).ToArray()
        where !MustWait(after.OnFailure, statuses)
        select new Finding(
            $"The dependent {job.Id} still waits, although its parents are {string.Join(", ", statuses)}.",
            [job, .. ParentJobsOf(job, seen)]);

    /// <summary>Whether a parent's outcome explains why a job is cancelled.</summary>
    public static bool MayBeCancelledByParent(JobHistory job, Observations seen) =>
        job is { Runs.Count: 0, Spec.After: { OnFailure: not ParentFailure.Run } after }
        && (after.Batches.Any(seen.MayBeCancelled)
            || ParentJobsOf(job, seen).Any(parent => MayCancel(parent, job, seen))
            || after.Batches.SelectMany(name => seen.Members[name]).Any(member => MayCancel(member, job, seen)));

    private static bool MayCancel(JobHistory parent, JobHistory job, Observations seen) =>
        parent.Final is null or { Deleted: true } or { State: JobState.Cancelled or JobState.Expired }
        || (job.Spec.After.OnFailure == ParentFailure.Cancel
            ? parent.IsFailed || parent.MayHaveDied
            : parent.IsFailed && job.FinalRead!.End > LifecycleRules.RetainedUntil(parent, seen));

    private static IEnumerable<JobHistory> ParentJobsOf(JobHistory job, Observations seen) =>
        job.Spec.After.Jobs.Select(seen.Find).OfType<JobHistory>();

    private static IEnumerable<JobHistory> FindUnmetJobs(JobHistory job, HandlerRun run, Observations seen) =>
        ParentJobsOf(job, seen).Where(parent => job.Spec.After.OnFailure == ParentFailure.Run
            ? !parent.MayHaveFinishedBefore(run)
            : !parent.MayHaveSucceededBefore(run));

    // A closed batch still accepts jobs. A batch also succeeds if its dead jobs are cancelled, or it is accepted.
    private static IEnumerable<JobHistory> FindUnmetMembers(JobHistory job, HandlerRun run, Observations seen) =>
        from name in job.Spec.After.Batches
        from member in seen.Members[name]
        where member.Accepted < job.Submissions[0].Call.Start
        where job.Spec.After.OnFailure == ParentFailure.Run || seen.MayBeAccepted(name)
            ? !member.MayHaveFinishedBefore(run)
            : !member.MayHaveSucceededBefore(run)
                && member is not { Final.State: JobState.Cancelled, MayHaveDied: true }
        select member;

    private static bool MustWait(ParentFailure onFailure, ParentStatus[] statuses) => onFailure switch
    {
        ParentFailure.Run => statuses.Any(static each => each == ParentStatus.Pending),
        ParentFailure.Cancel => statuses.Any(static each => each == ParentStatus.Pending)
            && statuses.All(static each => each is ParentStatus.Pending or ParentStatus.Succeeded),
        _ => statuses.Any(static each => each != ParentStatus.Succeeded)
            && statuses.All(static each => each != ParentStatus.Lost),
    };

    private static ParentStatus StatusOf(JobHistory? parent) => parent switch
    {
        { Final.State: JobState.Succeeded } => ParentStatus.Succeeded,
        { Final.State: JobState.Cancelled or JobState.Expired } => ParentStatus.Lost,
        { IsFailed: true } => JobHistory.FoundBy(parent.Reads[^1]) is null ? ParentStatus.Lost : ParentStatus.Failed,
        _ => ParentStatus.Pending,
    };

    private static ParentStatus StatusOf(Batch? parent) => parent switch
    {
        { State: BatchState.BatchCancelled, Unfinished: 0 } => ParentStatus.Lost,
        { State: BatchState.Done, Unfinished: 0 } =>
            parent is { Failed: true, Accepted: false } ? ParentStatus.Failed : ParentStatus.Succeeded,
        _ => ParentStatus.Pending,
    };
}
