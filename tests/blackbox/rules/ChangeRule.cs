using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>
/// A confirmed change has its effect, and a job is moved or deleted only on request.
/// <see cref="LifecycleRules.Accounted"/> and <see cref="RerunRules"/> find cancels and requeues without a request.
/// </summary>
internal static class ChangeRule
{
    public static IEnumerable<Finding> TakesEffect(Observations seen) =>
        from job in seen.Jobs
        where job.Final is not null
        from message in job.Changes.Where(change => change.Confirmed < job.FinalRead!.Start)
            .Where(change => !HasEffect(change, job, seen))
            .Select(change => $"The {change.Kind} of {job.Id} at {change.Start:HH:mm:ss.fff} had no effect.")
            .Concat(FindUnrequested(job))
        select new Finding(message, job);

    /// <summary>A dependent must not run if only its own bulk removal can have ended its dependency.</summary>
    public static IEnumerable<Finding> StartsNothing(Observations seen) =>
        from job in seen.Jobs
        where job is { Runs.Count: > 0, Changes: [{ IsBulk: true, Kind: ChangeKind.Cancel or ChangeKind.Delete }] }
        let removal = job.Changes[0]
        from target in job.Spec.After?.Jobs.Select(seen.Find) ?? []
        where target is { Spec: { After: null, Unique: null, Batch: "" }, Final.State: JobState.Cancelled }
            && target.Changes is [var only] && only.Call == removal.Call && target.Runs.Count == 0
            && target.Spec.Delay?.Equals(JobGenerator.FarDelay) == true && job.Accepted < removal.Start
        select new Finding($"The removal of {target.Id} started {job.Id}, which it had selected too.", target, job);

    /// <summary>Whether a job is finished at the last read, and had no lease after a time.</summary>
    private static bool IsStoppedBy(DateTimeOffset time, JobHistory job, Observations seen) =>
        !job.IsUnfinished && !job.AllTokens.Any(token => seen.WasLeasedAfter(time, job, token));

    private static IEnumerable<string> FindUnrequested(JobHistory job)
    {
        if (job.Final!.Deleted && !job.Changes.Exists(static change => change.Kind == ChangeKind.Delete))
        {
            yield return $"The job {job.Id} was deleted without a request.";
        }

        var targets = job.Moves.Where(_ => !IsKeptInLine(job)).Select(static move => move.Queue);
        if (job.Runs.Select(static run => run.Queue).Append(job.Final.Spec.Queue)
            .Except(targets.Append(job.FirstQueue)).FirstOrDefault() is { } queue)
        {
            yield return $"The job {job.Id} was in the queue '{queue}', where no allowed move took it.";
        }
    }

    private static bool HasEffect(JobChange change, JobHistory job, Observations seen) => change.Kind switch
    {
        // A leased job that is asked to stop can still die, and then be requeued.
        ChangeKind.Cancel => IsStoppedBy(change.Confirmed, job, seen)
            || (change.State != JobState.Cancelled && job.MayHaveBeenRevived),
        ChangeKind.Delete when change.IsBulk =>
            MayBeSkipped(change, job, seen) || IsStoppedBy(change.Confirmed, job, seen),
        ChangeKind.Delete => IsStoppedBy(change.Confirmed, job, seen)
            && job.Final is { Deleted: true, Spec.Payload.IsEmpty: true },
        ChangeKind.Move => job.Moves.Any(other => other.Queue != change.Queue) || job.Final!.Spec.Queue == change.Queue
            || (change.IsBulk && (MayBeSkipped(change, job, seen) || (!change.IsForced && IsOrdered(job))
                || !(job.IsUnfinished || job.AllTokens.Any()))),

        // Only another lease can make a requeued job dead again.
        ChangeKind.Requeue => !job.IsFailed || !job.Reads.Exists(read => read.End < change.Start
            && read.Response is Job { State: JobState.Dead } dead && JobHistory.LastTokenOf(dead) == job.LastToken),

        // DueTimeRule checks a reschedule.
        _ => true,
    };

    private static bool MayBeSkipped(JobChange bulk, JobHistory job, Observations seen) =>
        !job.HasFullHistory || job.AllTokens.Any(token => !seen.WasLeasedAfter(bulk.Confirmed, job, token));

    private static bool IsOrdered(JobHistory job) =>
        job.Spec.Key.Length > 0 && Queues.OrderingOf(job.FirstQueue) != Ordering.None;

    private static bool IsKeptInLine(JobHistory job) =>
        IsOrdered(job) && !job.Moves.Any(static move => move.MayBeForced);
}
