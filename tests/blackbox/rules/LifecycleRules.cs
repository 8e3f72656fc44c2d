using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Every job ends in a state that the history explains, or waits for a reason.</summary>
internal static class LifecycleRules
{
    public static IEnumerable<Finding> Accounted(Observations seen) => seen.Jobs
        .Where(static job => job.Final is not null)
        .SelectMany(job => CheckRetention(job, seen).Concat(IsExplained(job, seen)
            ? []
            : [new Finding($"Nothing explains why {job.Id} is {job.Final!.State}.", job)]))
        .Concat(
            from job in seen.Jobs
            where job is { Final: null, Runs.Count: > 0 }
            select new Finding($"The job {job.Id} started, but no read found it.", job))
        .Concat(CheckPings(seen));

    public static IEnumerable<Finding> Liveness(Observations seen) => seen.Jobs
        .Where(job => job.IsUnfinished && !MustWait(job, seen))
        .Select(static job => new Finding($"The job {job.Id} is still {job.Final!.State}.", job))
        .Concat(
            from members in seen.Members
            where seen.BatchOf(members.Key)?.State == BatchState.Closed && !members.Any(static job => job.IsUnfinished)
            select new Finding($"The batch {members.Key} is not done, although its jobs have finished.", [.. members]));

    /// <summary>The true time until which a job is certainly retained. A read must have found it.</summary>
    public static DateTimeOffset RetainedUntil(JobHistory job, Observations seen)
    {
        var finished = job.Final!.FinishedAt?.ToDateTimeOffset() ?? job.FinalRead!.Start;
        var retention = job.Changes.Exists(static change => change.Kind == ChangeKind.Delete) ? TimeSpan.FromHours(1)
            : TimeSpan.FromDays(job.IsUnfinished || job.Final.State == JobState.Succeeded ? 1 : 14);
        return finished + retention - seen.Clocks.ErrorOf(finished) - seen.History.ClockTolerance;
    }

    private static bool MustWait(JobHistory job, Observations seen) => job.Final switch
    {
        { WaitReason: "" } => false,

        // DependencyRules.NotStranded checks that the dependencies still hold it, and CapacityRule.Drains the rest.
        _ when job.IsHeld || job.WaitsWithoutTimeout => true,
        { State: JobState.Scheduled } when FindHolderOfUniqueKey(job, seen) is { } holder => MustWait(holder, seen),
        { State: JobState.Scheduled } final => final.DueAt.ToDateTimeOffset() is var due
            && due > job.FinalRead!.Start && due < job.FinalRead.Start.AddYears(1),
        { State: JobState.Ready } final => seen.Find(final.Behind) is { } head
            && (head.IsFailed ? final.Spec.Queue == Queues.Block : head.Final?.State == JobState.Scheduled),
        _ => false,
    };

    // The older job for which this one waits.
    private static JobHistory? FindHolderOfUniqueKey(JobHistory job, Observations seen) => seen.Jobs.FirstOrDefault(
        other => other.IsUnfinished && other.Final!.SubmittedAt < job.Final!.SubmittedAt
            && job.Spec.Unique is { } unique && other.Spec.Unique?.Key == unique.Key
            && JobHistory.WaitsForUniqueKey(job.Final)
            && job.Final.WaitReason.Contains($"'{other.Id}'", StringComparison.Ordinal));

    private static bool IsExplained(JobHistory job, Observations seen) => job.Final!.State switch
    {
        JobState.Succeeded => job.Final.Schedule == PingActor.Schedule
            || job.Runs.Exists(run => run.Token == job.Final.FencingToken && run.Outcome == HandlerOutcome.Success),
        JobState.Dead => job.Runs.Exists(static run => run.Outcome == HandlerOutcome.Fail)
            || job.IsAtMostOnce || job.Final.Attempts >= job.MaxAttempts,
        JobState.Unknown => job.IsSingleAttempt,
        JobState.Cancelled => job.CancelRequested < job.FinalRead!.End
            || DependencyRules.MayBeCancelledByDependency(job, seen),
        JobState.Expired => job.Spec.StartDeadline is not null && job.Runs.Count == 0,
        _ => true,
    };

    private static IEnumerable<Finding> CheckRetention(JobHistory job, Observations seen)
    {
        var found = job.Reads.First(static read => JobHistory.FoundBy(read) is not null).End;
        return job.Reads
            .Where(read => JobHistory.FoundBy(read) is null && read.Start > found
                && (read.End < job.FinalRead!.Start || read.End < RetainedUntil(job, seen)))
            .Select(_ => new Finding($"The job {job.Id} disappeared before its retention ended.", job));
    }

    // A ping that gets no response may still be recorded.
    private static IEnumerable<Finding> CheckPings(Observations seen)
    {
        Call[] pings = [.. seen.History.Calls.Where(static call => call.Method == PingActor.Method)];
        var acknowledged = pings.Count(static call => call.Response is not null);
        var recorded = seen.Jobs.Count(
            static job => job.Final is { Schedule: PingActor.Schedule, State: JobState.Succeeded });
        if (recorded < acknowledged || recorded > pings.Length)
        {
            yield return new Finding(
                $"{acknowledged} of {pings.Length} pings were acknowledged, but {recorded} runs have succeeded.",
                pings.Select(static call => (call.Start, call.Describe())));
        }
    }
}
