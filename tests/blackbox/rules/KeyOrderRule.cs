using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>
/// The jobs of one key in one ordered queue. Fencing tokens give the order of the leases, so a suspended worker's late
/// start does not count as overtaking.
/// </summary>
internal sealed class KeyOrderRule(Observations seen, string queue, JobHistory[] jobs)
{
    // Some clients report times in whole milliseconds.
    private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(1);

    public static IEnumerable<Finding> InOrder(Observations seen) =>
        from job in seen.Jobs
        where job is { Final: not null, Key.Length: > 0 }
        from queue in job.Runs.Select(static run => run.Queue).Append(job.Final!.Spec.Queue).Distinct()
        where Queues.OrderingOf(queue) != Ordering.None
        group job by (queue, job.Key) into line
        from finding in new KeyOrderRule(seen, line.Key.queue, [.. line]).Check()
        select finding;

    private IEnumerable<Finding> Check()
    {
        (JobHistory Job, HandlerRun Run)[] runs =
        [
            .. from job in jobs from run in job.Runs where run.Queue == queue orderby run.Token select (job, run),
        ];
        var overtaking =
            from later in runs.DistinctBy(static each => each.Job)
            from earlier in jobs
            where earlier != later.Job && Precedes(earlier, later.Job) && !IsFinishedBefore(earlier, later.Run)
            select new Finding($"{later.Job.Id} overtook {earlier.Id}.", earlier, later.Job);
        var overlapping =
            from pair in runs.Zip(runs.Skip(1))
            where pair.First.Job.WasHeldBy(pair.First.Run) && pair.Second.Run.Start + Resolution < pair.First.Run.End
            select new Finding(
                $"{pair.Second.Job.Id} ran beside {pair.First.Job.Id}.", pair.First.Job, pair.Second.Job);
        return overtaking.Concat(overlapping).Concat(jobs.Where(MayPass).SelectMany(CheckPassing));
    }

    // Whether the first job certainly joined the line before the second, and kept its place.
    private bool Precedes(JobHistory first, JobHistory second)
    {
        // A dependent joins the line only when it is released.
        if (!KeepsPlace(first) || first.Spec.After is not null || MayWaitOutside(first) || MayPass(second))
        {
            return false;
        }

        if (JoinedBy(first) < JoinedAfter(second))
        {
            return true;
        }

        if (first.Spec.Queue != queue)
        {
            return false;
        }

        var hasDue = !second.Changes.Exists(static change => change.Kind == ChangeKind.Reschedule)
            && !first.Final!.Deleted && !second.Final!.Deleted;
        var comparesDue = hasDue && !seen.Clocks.MayReorder(
            first.Final!.SubmittedAt, first.Final.Spec.Due, second.Final!.SubmittedAt, second.Final.Spec.Due);

        // Jobs of one log entry meet every clock error together.
        var isNoLater = IsImmediate(first) || (first.Spec.Due?.Equals(second.Spec.Due) == true
            && (comparesDue || (hasDue && RevisionOf(first) > 0 && RevisionOf(first) == RevisionOf(second))));
        return (isNoLater && WasSubmittedBefore(first, second))
            || (comparesDue && ReportedDueOf(first) < ReportedDueOf(second));
    }

    // Whether the job can have waited for a job with its unique key that had saved state or children, and was not here.
    private bool MayWaitOutside(JobHistory job) => job.Spec.Unique is { } unique && seen.Jobs.Any(older =>
        older != job && older.Spec.Unique?.Key == unique.Key && !(older.Key == job.Key && StaysInQueue(older))
        && older.Runs.Exists(run => (run.Stages.Count > 0 || run.AcceptedSaveSent is not null || run.ReceivedSave > 0)
            && !job.Runs.Exists(own => own.Token < run.Token))
        && !(older.Final?.State == JobState.Succeeded
            && older.Runs.Exists(run => run.SuccessAccepted < JoinedAfter(job))));

    // A job loses its place by a forced move, by a reschedule before its first lease, and by finishing.
    private bool KeepsPlace(JobHistory job) => (Blocks(job) || !job.MayHaveBeenRevived) && !MayLeave(job)
        && job.Changes.TrueForAll(change => change.Kind != ChangeKind.Reschedule
            || (!job.Moves.Any() && job.Runs.Exists(run => run.Start < change.Start)));

    private bool MayLeave(JobHistory job) => job.Moves.Any(move => move.MayBeForced && move.Queue != queue);

    private bool StaysInQueue(JobHistory job) => job.Spec.Queue == queue && !MayLeave(job);

    private static long RevisionOf(JobHistory job) =>
        job.Submissions is [{ Result.Submitted: { Duplicate: false } created }, ..] ? created.Revision : 0;

    private static bool IsImmediate(JobHistory job) => job.Spec.WhenCase == JobSpec.WhenOneofCase.None;

    private static bool WasSubmittedBefore(JobHistory first, JobHistory second) => (first, second) switch
    {
        ({ Write: { } one }, { Write: { } other }) => one.Precedes(other),
        ({ Submissions: [var one, ..] }, { Submissions: [var other, ..] }) => first.Accepted < other.Call.Start
            || (one.Call == other.Call && one.IsAccepted && one.Index < other.Index
                && second.Submissions.Skip(1).All(again => again.Call.Start > one.Call.End)),
        _ => false,
    };

    private static DateTimeOffset ReportedDueOf(JobHistory job) =>
        new[] { job.Final!.SubmittedAt, job.Final.Spec.Due }.Max()!.ToDateTimeOffset();

    // Nothing bounds how late a delayed job becomes ready. A job that ran elsewhere can be requeued or fail late.
    private DateTimeOffset JoinedBy(JobHistory job) => !IsImmediate(job) ? DateTimeOffset.MaxValue
        : job.Spec.Queue == queue ? job.Accepted
        : job.Requeues.Any() || job.Runs.Exists(run => run.Queue != queue) ? DateTimeOffset.MaxValue
        : job.Moves.Where(move => move.Queue == queue && move.State == JobState.Ready)
            .Select(static move => move.Confirmed).DefaultIfEmpty(DateTimeOffset.MaxValue).Min();

    private DateTimeOffset JoinedAfter(JobHistory job) =>
        job.Submissions is not [var first, ..] ? DateTimeOffset.MinValue
        : first.Spec.Queue == queue ? first.Call.Start
        : job.Moves.Where(move => move.Queue == queue).Select(static move => move.Start)
            .DefaultIfEmpty(first.Call.Start).Min();

    private bool IsFinishedBefore(JobHistory job, HandlerRun next)
    {
        if (job.LastToken > next.Token || (job.IsUnfinished && job.FinalRead!.Start > next.Start))
        {
            return false;
        }

        // A job that blocks lets the next job start only after a success, a cancel or its start deadline.
        return !Blocks(job) || job.Final!.State == JobState.Expired || job.CancelRequested < next.Start + Resolution
            || job.Runs.Exists(run => run.Outcome == HandlerOutcome.Success && run.End < next.Start + Resolution);
    }

    private bool Blocks(JobHistory job) => queue == Queues.Block && !MayPass(job);

    // Whether the job can be a follow-up that goes before the job that blocks its key.
    private bool MayPass(JobHistory job) => queue == Queues.Block && job.Role switch
    {
        Labels.OnDead => jobs.Any(other => other.Id == Observations.PredecessorOf(job) && !IsPassing(other)),
        Labels.OnBatchFinish => jobs.Any(member => member.Batch == Observations.PredecessorOf(job)),
        _ => false,
    };

    // Whether the job certainly is such a follow-up, and stayed one. Its predecessor cannot have been one itself.
    private bool IsPassing(JobHistory job) => job.Role == Labels.OnDead && !job.Requeues.Any()
        && jobs.Any(other => other.Id == Observations.PredecessorOf(job) && Blocks(other) && StaysInQueue(other));

    private IEnumerable<Finding> CheckPassing(JobHistory followUp)
    {
        var (final, predecessor) = (followUp.Final!, Observations.PredecessorOf(followUp));
        if (followUp.Requeues.Any())
        {
            yield break;
        }

        if (seen.Find(final.Behind) is { IsFailed: true } head && (head.Id == predecessor || head.Batch == predecessor)
            && head.Final!.FinishedAt < final.SubmittedAt
            && !seen.Clocks.MayReorder(head.Final.FinishedAt, final.SubmittedAt))
        {
            yield return new Finding($"The follow-up {followUp.Id} waits behind {head.Id}.", followUp, head);
        }

        foreach (var other in jobs.Where(other => IsPassing(followUp) && !MayPass(other) && StaysInQueue(other)))
        {
            var leases = other.Final!.History.Select(static lease => (lease.FencingToken, lease.LeasedAt))
                .Append((other.Final.FencingToken, other.Final.LeasedAt));
            if (leases.Any(lease => lease.FencingToken > 0 && lease.LeasedAt > final.SubmittedAt
                && !seen.Clocks.MayReorder(lease.LeasedAt, final.SubmittedAt)
                && (followUp.IsUnfinished || lease.FencingToken < followUp.LastToken)))
            {
                yield return new Finding($"{other.Id} did not wait for the follow-up {followUp.Id}.", followUp, other);
            }
        }
    }
}
