using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>A job starts again only if that is allowed, and never silently.</summary>
internal static class RerunRules
{
    public static IEnumerable<Finding> Visible(Observations seen)
    {
        Call[] pages =
            [.. from each in seen.CallsOf<ListJobsRequest>() where each.Request.Filter is { MaybeDuplicated: true }
                select each.Call];
        var listed = pages.SelectMany(static page => (page.Response as ListJobsResponse)?.Jobs ?? [])
            .Select(static job => job.Spec.Id).ToHashSet();
        return
            from job in seen.Jobs
            where job.Final is { Deleted: false }
            from run in job.Runs
            where run.Token < job.LastToken
            let hider = !IsRecorded(run, job) ? "history"
                : !IsInDoubt(run, job, seen) ? null
                : !job.Final!.MayHaveRunTwice ? "may_have_run_twice"
                : pages.Length > 0 && !listed.Contains(job.Id) ? "maybe_duplicated filter"
                : null
            where hider is not null
            select new Finding($"The {hider} of {job.Id} hides that the lease {run.Token} ran.", job);
    }

    public static IEnumerable<Finding> AtMostOnce(Observations seen)
    {
        JobHistory[] jobs = [.. seen.Jobs.Where(static job => job.IsSingleAttempt)];
        var repeated =
            from job in jobs
            where HasUnrequestedStart(job, job.Runs.Where(run => run == job.Runs[^1] || !MayRepeat(run, job, seen)))
            select new Finding($"The job {job.Id} has one attempt, and started again without a request.", job);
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

        // The handler may not learn that its last call has suspended the job.
        AttemptOutcome.Suspended => run.Stages is [.., { IsFinished: false }],

        // A worker reports a failure for a handler that overruns its timeout.
        AttemptOutcome.Failed =>
            run.Outcome != HandlerOutcome.Success || job.Spec.RunTimeout is not null || run.Worker.IsRemote,
        _ => true,
    };

    // Whether the lease of a handler that ran was lost or interrupted. A reported run timeout is only a failure.
    private static bool IsInDoubt(HandlerRun run, JobHistory job, Observations seen) =>
        job.RecordOf(run) is AttemptOutcome.WorkerLost or AttemptOutcome.WorkerLostBeforeStart
            or AttemptOutcome.TimedOut or AttemptOutcome.Released
        && !(job.LeaseOf(run) is { Outcome: AttemptOutcome.TimedOut } lease
            && lease.Error.StartsWith("RUN_TIMEOUT", StringComparison.Ordinal))
        && !IsUnstartedAtLevelOne(run, job, seen)
        && !(run.Outcome == HandlerOutcome.Fail && seen.MayBeAtLevelOne(run.Start));

    private static bool HasUnrequestedStart(JobHistory job, IEnumerable<HandlerRun> runs) => runs
        .OrderBy(static run => run.Start)
        .Where((run, earlier) => earlier > job.Requeues.Count(change => change.Start < run.Start))
        .Any();

    // A job with max_attempts: 1 can snooze, so often that its history no longer shows the first snoozes.
    private static bool MayRepeat(HandlerRun run, JobHistory job, Observations seen) => !job.IsAtMostOnce
        && ((run.Outcome == HandlerOutcome.Snooze && job.RecordOf(run) is AttemptOutcome.Snoozed or null)
            || IsUnstartedAtLevelOne(run, job, seen));

    // Feature level 1 takes a missing start report as proof that the handler did not run.
    private static bool IsUnstartedAtLevelOne(HandlerRun run, JobHistory job, Observations seen) =>
        seen.MayBeAtLevelOne(run.Start) && (job.Final is { Deleted: true }
            || job.LeaseOf(run) is { NoStartReported: true } or { Outcome: AttemptOutcome.WorkerLostBeforeStart });
}
