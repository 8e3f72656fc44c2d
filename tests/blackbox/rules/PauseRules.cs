using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>
/// Pauses and rate-limited acks. A worker may start a prefetched job during a pause, so fencing tokens show which
/// leases were granted after the pause began. <see cref="LifecycleRules.Liveness"/> detects a pause that never ends.
/// </summary>
internal static class PauseRules
{
    private const int MaxFreeRateLimitedAcks = 100;

    public static IEnumerable<Finding> Paused(Observations seen)
    {
        var keys =
            from pause in seen.CallsOf<PauseKeyRequest>()
            let end = ResumeOf(pause.Request, seen)
                ?? EndOf(pause.Call.Start, pause.Request.Until?.ToDateTimeOffset(), seen)
            from finding in FindStarts(seen, pause.Call, pause.Request.Key, end)
            select finding;
        var queues =
            from pause in seen.CallsOf<PauseQueueRequest>()
            let end = EndOf(pause.Call.Start, pause.Request.Until?.ToDateTimeOffset(), seen)
            from finding in FindStarts(seen, pause.Call, null, end)
            select finding;
        return keys.Concat(queues).Concat(KeyHistory.AllOf(seen).SelectMany(key => FindOvertaking(key, null)));
    }

    public static IEnumerable<Finding> RateLimited(Observations seen) => KeyHistory.AllOf(seen).SelectMany(key =>
        key.Runs.Where(static each => each.Job.RecordOf(each.Run) == AttemptOutcome.RateLimited)
            .SelectMany(each => CheckReturn(key, each.Job, each.Run, seen))
            .Concat(FindOvertaking(key, AttemptOutcome.RateLimited))
            .Concat(FindUnexplainedPauses(key, seen)));

    // A resume can take effect as soon as it is sent.
    private static DateTimeOffset? ResumeOf(PauseKeyRequest pause, Observations seen) => seen
        .CallsOf<ResumeKeyRequest>()
        .FirstOrDefault(each => each.Request.Key == pause.Key && each.Request.Source == pause.Source).Call?.Start;

    // The earliest true time at which the cluster's clock can have reached the end of a pause.
    private static DateTimeOffset EndOf(DateTimeOffset start, DateTimeOffset? until, Observations seen) => until is null
        ? DateTimeOffset.MaxValue
        : new[] { until.Value - seen.History.ClockTolerance, seen.Clocks.RightUntil(start) }.Min();

    private static IEnumerable<Finding> FindStarts(Observations seen, Call pause, string? key, DateTimeOffset end)
    {
        var firstToken = pause.Response is null ? long.MaxValue : seen.FirstTokenAfter(pause.End);
        return
            from job in seen.Jobs
            where key is null || job.Final?.Spec.Key == key
            where job.Runs.Exists(run => run.Queue == Queues.Plain && run.Token >= firstToken && run.Start < end)
            select new Finding(
                $"The job {job.Id} was leased during a pause.", job.Describe().Append((pause.Start, pause.Describe())));
    }

    // The job's next lease was granted after the ack had paused the key, and so were higher tokens.
    private static IEnumerable<Finding> CheckReturn(KeyHistory key, JobHistory job, HandlerRun run, Observations seen)
    {
        var next = job.Tokens.Where(token => token > run.Token).DefaultIfEmpty(long.MaxValue).Min();
        var acks = job.Runs.Count(each => each.Token <= run.Token && each.Outcome == HandlerOutcome.RateLimited);
        if (acks <= MaxFreeRateLimitedAcks && job.Runs.Exists(each => each.Token == next && each.Attempt > run.Attempt))
        {
            yield return new Finding($"A rate-limited ack of {job.Id} used an attempt.", job);
        }

        var end = EndOf(run.End, run.End - seen.History.ClockTolerance + Script.RateLimitTime, seen);
        foreach (var (other, _) in key.Runs.Where(each => each.Run.Token >= next && each.Run.Start < end))
        {
            yield return new Finding($"{other.Id} was leased while {job.Id} had paused their key.", job, other);
        }
    }

    // Finds first leases that went before an earlier job whose previous lease had this outcome, or that had none. With
    // a concurrency above 1, a lease could precede the ack that returned the earlier job.
    private static IEnumerable<Finding> FindOvertaking(KeyHistory key, AttemptOutcome? outcome) =>
        from later in key.Jobs
        where key.MaxConcurrency == 1 && later.HasFullHistory && later.Tokens.Any()
        let token = later.Tokens.Min()
        from earlier in key.Jobs
        where earlier.HasFullHistory && !earlier.MayHaveBeenRevived && earlier.LastToken > token
            && earlier.Accepted < later.Submissions.FirstOrDefault()?.Call.Start
            && earlier.Final!.History.FirstOrDefault(lease => lease.FencingToken < token)?.Outcome == outcome
        select new Finding($"{later.Id} overtook {earlier.Id}.", earlier, later);

    // Only an ack of a live lease is recorded as rate-limited, unless it finishes its job.
    private static IEnumerable<Finding> FindUnexplainedPauses(KeyHistory key, Observations seen) =>
        from read in seen.CallsOf<GetKeyRequest>()
        where read.Request.Key == key.Name && read.Call.Response is KeySettings settings
            && settings.Pauses.Any(static pause => pause.Source == PauseSource.Handler)
        where key.Jobs.All(static job => job.HasFullHistory && !job.Cancels.Any()
            && job.Final!.History.All(static lease => lease.Outcome != AttemptOutcome.RateLimited))
        select new Finding($"A handler paused the key {key.Name} without holding a lease.", key.Jobs);
}
