using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Quotas reject submissions, but not the jobs that the cluster creates.</summary>
internal static class QuotaRule
{
    // Upper bounds for what counts toward the byte quota besides a job's request.
    private const int MaxGeneratedBytes = 2_048;
    private const int MaxMetadataBytes = 256;
    private const int MaxWaitBytes = 4_096 + 64;
    private const int VersionBytes = 64;

    public static IEnumerable<Finding> SkipsNothing(Observations seen)
    {
        if (seen.Quotas is not { } limits)
        {
            return [];
        }

        // Each batch reserves its two follow-ups.
        var reserved = 2 * seen.CallsOf<OpenBatchRequest>().DistinctBy(static each => each.Request.Name).Count();
        var jobs = reserved + PeakOf(seen, static job => 1 + MaxGroupSizeOf(job));
        var bytes = ((reserved + seen.Schedules.Count()) * MaxGeneratedBytes) + PeakOf(seen, MaxBytesOf)
            + (VersionBytes * (seen.Writes.Length + seen.History.Calls.Count(static call =>
                call.Request is PutKeyOverrideRequest or DeleteKeyOverrideRequest or PauseKeyRequest)));
        return FollowUpRules.FindMissing(seen).Concat(
            from schedule in seen.Schedules
            where schedule.Final is not null && schedule.TotalOf(OccurrenceOutcome.SkippedQuota) > 0
                && (limits.Jobs == 0 || jobs <= 2 * limits.Jobs) && (limits.Bytes == 0 || bytes <= 2 * limits.Bytes)
            select new Finding(
                $"{schedule.Name} skipped a run with at most {jobs} jobs and {bytes} bytes, and the quotas {limits}.",
                schedule.Describe()));
    }

    /// <summary>The most jobs that a parent reserves at a time.</summary>
    public static int MaxGroupSizeOf(JobHistory job) =>
        job.Stages.Select(static stage => stage.Children?.Length ?? 0).DefaultIfEmpty().Max();

    /// <summary>An upper bound for what a job adds to the byte quota, with its waits and reservations.</summary>
    public static long MaxBytesOf(JobHistory job)
    {
        if (job is { Submissions.Count: 0, Parent: null })
        {
            return MaxGeneratedBytes;
        }

        Script[] children = [.. job.Stages.SelectMany(static stage => stage.Children ?? [])];
        var waits = (job.Spec.After is { } after ? after.Jobs.Count + after.Batches.Count : 0)
            + (job.Runs.Count > 0 ? 1 + children.Length + job.Stages.Sum(static each => each.Targets?.Length ?? 0) : 0);

        // A finished child may no longer show its payload.
        var size = job.Spec.CalculateSize() + (job.Spec.Payload.IsEmpty ? job.Script?.ToPayload().Length ?? 0 : 0);
        return RoundedUp(size) + (MaxWaitBytes * waits) + (job.Stages.Length * MaxMetadataBytes)
            + children.Sum(static child => RoundedUp(child.ToPayload().Length + MaxMetadataBytes));

        // A size is rounded up to a power of two.
        static long RoundedUp(int bytes) => 2 * (bytes + MaxMetadataBytes);
    }

    // An upper bound for the total weight of the unfinished jobs at any time. A failed job keeps its saved state.
    private static long PeakOf(Observations seen, Func<JobHistory, long> weightOf)
    {
        var steps = new List<(DateTimeOffset At, long Change)>();
        foreach (var job in seen.Jobs.Where(static job => job.Final is not null))
        {
            var (from, to) = (job.Final!.SubmittedAt, job.Final.FinishedAt);
            var isOrdered = !seen.Clocks.MayReorder(from, to);
            steps.Add((isOrdered ? from.ToDateTimeOffset() : DateTimeOffset.MinValue, weightOf(job)));
            var kept = job.IsFailed && weightOf(job) > MaxWaitBytes ? weightOf(job) : 0;
            var end = isOrdered && to is not null ? to.ToDateTimeOffset() : DateTimeOffset.MaxValue;
            steps.Add((end, kept - weightOf(job)));
        }

        var total = 0L;
        return steps.OrderBy(static step => step.At).ThenByDescending(static step => step.Change)
            .Select(step => total += step.Change).DefaultIfEmpty().Max();
    }
}
