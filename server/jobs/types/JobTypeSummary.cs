using Sched.V1;

namespace Sched.Server.Jobs;

/// <summary>A finished job that was read for the stats of its type.</summary>
/// <param name="Type">The job's type.</param>
/// <param name="DurationMs">The duration of the successful attempt; null if the job is dead.</param>
/// <param name="FailedAttemptCount">How many of its attempts failed.</param>
/// <param name="SamplingWeight">How many jobs it represents.</param>
/// <param name="IsWindowIncomplete">
/// Whether other jobs of its queue and window were deleted or are no longer retained.
/// </param>
/// <param name="IsOutcomeReplaced">
/// Whether a requeue replaced this outcome, so that its time and attempts are lost.
/// </param>
internal readonly record struct SampledJob(
    string Type, long? DurationMs, int FailedAttemptCount, double SamplingWeight = 1, bool IsWindowIncomplete = false,
    bool IsOutcomeReplaced = false);

/// <summary>Estimates the stats of a job type from weighted jobs.</summary>
internal static class JobTypeSummary
{
    public static JobTypeWindow Summarize(SampledJob[] jobs)
    {
        SampledJob[] successes =
            [.. jobs.Where(static job => job.DurationMs is not null).OrderBy(static job => job.DurationMs)];
        return new JobTypeWindow
        {
            Succeeded = (long)Math.Round(successes.Sum(static job => job.SamplingWeight)),
            Dead = (long)Math.Round(jobs.Sum(static job => job.DurationMs is null ? job.SamplingWeight : 0)),
            FailedAttempts = (long)Math.Round(jobs.Sum(static job => job.SamplingWeight * job.FailedAttemptCount)),
            P50 = successes.Length == 0 ? null : Times.ToDuration(GetDurationPercentileMs(successes, 50)),
            P95 = successes.Length == 0 ? null : Times.ToDuration(GetDurationPercentileMs(successes, 95)),
            SampleSize = jobs.Length,
            IsEstimate = Array.Exists(jobs, static job => job.SamplingWeight > 1 || job.IsOutcomeReplaced),
            IsPartial = Array.Exists(jobs, static job => job.IsWindowIncomplete),
        };
    }

    // Uses the nearest-rank method, so the result is a duration that occurred.
    private static long GetDurationPercentileMs(SampledJob[] sorted, int percent)
    {
        var (total, reached) = (sorted.Sum(static job => job.SamplingWeight), 0.0);
        return sorted.First(job => (reached += job.SamplingWeight) * 100 >= total * percent).DurationMs!.Value;
    }
}
