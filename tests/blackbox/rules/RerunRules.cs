using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>A job starts again only if that is allowed, and never silently.</summary>
internal static class RerunRules
{
    // How long the report that a handler has started may take to reach the leader.
    private static readonly TimeSpan MaxReportTime = TimeSpan.FromSeconds(1);

    public static IEnumerable<Finding> Visible(Observations seen) =>
        from job in seen.Jobs
        where job.Final is not null
        from run in job.Runs
        where run.Token < JobHistory.LastTokenOf(job.Final!) && !IsRecorded(run, job)
        select new Finding($"The history of {job.Id} hides that the lease {run.Token} ran.", job);

    public static IEnumerable<Finding> AtMostOnce(Observations seen) =>
        from job in seen.Jobs
        where job.IsAtMostOnce && HasUnrequestedStart(job, job.Runs)
        select new Finding($"The at-most-once job {job.Id} started again without a request.", job);

    public static IEnumerable<Finding> SingleAttempt(Observations seen)
    {
        JobHistory[] jobs = [.. seen.Jobs.Where(static job => job is { IsAtMostOnce: false, MaxAttempts: 1 })];
        var repeated =
            from job in jobs
            let counted = job.Runs.Where(run => run == job.Runs[^1] || !MayRepeat(run, job, seen.History))
            where HasUnrequestedStart(job, [.. counted])
            select new Finding($"The job {job.Id} started twice with one attempt.", job);
        var misreported =
            from job in jobs
            where job is { Final.State: JobState.Dead, Spec.RunTimeout: null, Runs: [.., { Outcome: null } run] }
                && run.Token == job.Final.FencingToken && job.Final.History.Count == 0
            select new Finding($"The job {job.Id} is dead, although its worker was lost.", job);

        // Two sessions of a worker can expire together. A finished run between two lost leases shows that they were
        // not waiting in the same session, which starts its jobs in the order of their tokens.
        var prefetched =
            from job in jobs
            where job is { Final.State: JobState.Unknown, Runs.Count: 0 }
            let earlierRuns = seen.History.Runs.Count(
                run => run.Outcome is not null && run.Worker.Name == job.Final!.Worker && run.Token < job.LastToken)
            group job by (job.Final!.Worker, job.Final.FinishedAt, earlierRuns) into lost
            where lost.Count() > seen.History.Workers.Find(worker => worker.Name == lost.Key.Worker)?.Slots
            select new Finding(
                $"{lost.Key.Worker} left {lost.Count()} unstarted jobs unknown, more than it has slots.", [.. lost]);
        return repeated.Concat(misreported).Concat(prefetched);
    }

    private static bool IsRecorded(HandlerRun run, JobHistory job) => job.RecordOf(run) switch
    {
        null => !job.HasFullHistory && run.Token < job.Final!.History[^1].FencingToken,
        AttemptOutcome.Unsupported => false,
        AttemptOutcome.Snoozed => run.Outcome == HandlerOutcome.Snooze,
        AttemptOutcome.RateLimited => run.Outcome == HandlerOutcome.RateLimited,
        AttemptOutcome.Suspended => run.Outcome == HandlerOutcome.Suspended,
        AttemptOutcome.Released => run.Outcome != HandlerOutcome.Success || job.Final!.MayHaveRunTwice
            || job.Runs[^1] == run,
        _ => true,
    };

    private static bool HasUnrequestedStart(JobHistory job, List<HandlerRun> runs) => runs
        .OrderBy(static run => run.Start)
        .Where((run, earlier) => earlier > job.Requeues.Count(call => call.Start < run.Start))
        .Any();

    // The conditions of the guarantee: the handler snoozed, or its worker may have been unable to reach the leader.
    private static bool MayRepeat(HandlerRun run, JobHistory job, History history) =>
        run.Outcome == HandlerOutcome.Snooze
        || (job.RecordOf(run) == AttemptOutcome.WorkerLostBeforeStart
            && history.Faults.Exists(fault => fault.From < run.Start + MaxReportTime
                && run.Start < fault.To + MaxReportTime));
}
