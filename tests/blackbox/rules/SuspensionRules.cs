using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Children, and jobs that wait for them. A handler waits for all children that it has submitted.</summary>
internal static class SuspensionRules
{
    private static readonly TimeSpan MinSuspension = TimeSpan.FromSeconds(1);

    // A job whose timeout has passed violates LifecycleRules.Liveness.
    public static IEnumerable<Finding> Resumed(Observations seen) =>
        from job in seen.Jobs
        from run in job.Runs
        where job.RecordOf(run) == AttemptOutcome.Suspended
        let children = seen.History.Children.Where(child => child.Run.Token == run.Token)
            .Select(child => seen.Find(child.Id)!).ToArray()
        from message in CheckEnd(job, run, children, seen)
        select new Finding(message, [job, .. children]);

    public static IEnumerable<Finding> OneChildPerName(Observations seen)
    {
        var repeated =
            from child in seen.History.Children
            group child by (child.Run.JobId, child.Name) into named
            let ids = named.GroupBy(static each => each.Id).ToArray()
            where ids.Length > 1 + seen.Find(named.Key.JobId)!.Changes.Count(static change => change.StartsOver)
                || ids.Any(static same => same.Count(static each => !each.IsDuplicate) > 1)
            select FindingFor($"The child {named.Key.Name} of {named.Key.JobId} was created twice.", named);
        var shared =
            from child in seen.History.Children
            group child by child.Id into same
            where same.DistinctBy(static each => (each.Run.JobId, each.Name)).Count() > 1
                || seen.Find(same.First().Run.JobId)!.StartedOverBetween(
                    same.Min(static each => each.Run.Token), same.Max(static each => each.Run.Token))
            select FindingFor($"Different children have the ID {same.Key}.", same);
        var missing =
            from child in seen.History.Children
            where seen.Find(child.Id)!.Final is null
            select FindingFor($"No read found the child {child.Name} of {child.Run.JobId}.", [child]);
        return repeated.Concat(shared).Concat(missing);

        Finding FindingFor(string message, IEnumerable<ChildSubmission> children) =>
            new(message, [.. children.SelectMany(each => new[] { seen.Find(each.Run.JobId)!, seen.Find(each.Id)! })]);
    }

    private static IEnumerable<string> CheckEnd(
        JobHistory job, HandlerRun run, JobHistory[] children, Observations seen)
    {
        if (job.Final!.Suspended && job.LastToken == run.Token && !children.Any(static child => child.IsUnfinished))
        {
            yield return $"The job {job.Id} is still suspended, although its children have finished.";
        }

        if (job.Runs.Find(each => each.Token > run.Token) is not { } next)
        {
            yield break;
        }

        if (next.Attempt > run.Attempt && !job.Tokens.Any(token => run.Token < token && token < next.Token))
        {
            yield return $"A suspension of {job.Id} used an attempt.";
        }

        if (seen.Clocks.WereWrong(run.End, next.Start)
            || job.Changes.Exists(change => change.Kind == ChangeKind.Reschedule && change.Start < next.Start))
        {
            yield break;
        }

        // The longest that the suspension can have lasted in cluster time.
        var duration = next.Start - run.End + (2 * seen.History.ClockTolerance);
        if (duration < MinSuspension)
        {
            yield return $"The job {job.Id} was suspended for less than a second.";
        }

        if (duration.TotalMilliseconds < Script.StepOf(job.Spec.Payload.Span, run.Token).WaitMs
            && !children.All(child => child.MayHaveFinishedBefore(next)))
        {
            yield return $"The job {job.Id} started again before its children had finished.";
        }
    }
}
