using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Jobs that wait for other jobs, with a timeout. <see cref="CapacityRule"/> checks the other waits.</summary>
internal static class SuspensionRule
{
    private static readonly TimeSpan MinSuspension = TimeSpan.FromSeconds(1);

    // A job whose timeout has passed violates LifecycleRules.Liveness.
    public static IEnumerable<Finding> Resumed(Observations seen) =>
        from job in seen.Jobs
        from run in job.Runs
        where job.RecordOf(run) == AttemptOutcome.Suspended
        where job.LastStageOf(run)?.Targets is not null
        let wait = job.LastStageOf(run)!
        let targets = wait.Targets!.Select(id => seen.Find(id)!).ToArray()
        from message in CheckEnd(job, run, targets, TimeSpan.FromMilliseconds(wait.Ms), seen)
        select new Finding(message, [job, .. targets]);

    private static IEnumerable<string> CheckEnd(
        JobHistory job, HandlerRun run, JobHistory[] targets, TimeSpan timeout, Observations seen)
    {
        if (job.Final!.Suspended && job.LastToken == run.Token && !targets.Any(static target => target.IsUnfinished))
        {
            yield return $"The job {job.Id} is still suspended, although its targets have finished.";
        }

        if (job.Runs.Find(each => each.Token > run.Token) is not { } next)
        {
            yield break;
        }

        if (job.WasChargedForSuspension(run))
        {
            yield return $"A suspension of {job.Id} used an attempt.";
        }

        var start = run.Stages[^1].Start;
        if (seen.Clocks.WereWrong(start, next.Start)
            || job.Changes.Exists(change => change.Kind == ChangeKind.Reschedule && change.Start < next.Start))
        {
            yield break;
        }

        // The longest that the suspension can have lasted in cluster time.
        var duration = next.Start - start + (2 * seen.History.ClockTolerance);
        if (duration < MinSuspension)
        {
            yield return $"The job {job.Id} was suspended for less than a second.";
        }

        if (duration < timeout && !targets.All(target => target.MayHaveFinishedBefore(next)))
        {
            yield return $"The job {job.Id} started again before its targets had finished.";
        }
    }
}
