using Google.Protobuf.WellKnownTypes;
using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>
/// Estimates how fast a queue's current workers drain it. Only approximate: workers may also serve other queues, and
/// job durations vary.
/// </summary>
/// <param name="queue">The queue.</param>
/// <param name="slots">The total concurrency of its workers.</param>
/// <param name="runUs">See <see cref="StatsView.MeanRunUs"/>.</param>
internal sealed class DrainTimeEstimator(QueueView queue, long slots, long runUs)
{
    private const long UsPerMs = 1_000;

    // Caps the estimate. Longer durations are meaningless, and some clients cannot parse them.
    private static readonly TimeSpan MaxDrainTime = TimeSpan.FromDays(36_500);

    /// <summary>The effective concurrency; 0 while the queue is not dispatching.</summary>
    public long EffectiveConcurrency { get; } = queue.IsPaused ? 0
        : queue.Limits.WholeQueue.MaxConcurrency > 0 ? Math.Min(queue.Limits.WholeQueue.MaxConcurrency, slots)
        : slots;

    /// <summary>
    /// Estimates how long the workers need to finish the given number of jobs if all are due together; null if
    /// unknown.
    /// </summary>
    public TimeSpan? EstimateDrainTime(long jobs)
    {
        if (jobs > 0 && (EffectiveConcurrency == 0 || runUs == 0))
        {
            return null;
        }

        // A single job takes its full duration, regardless of the number of slots.
        var effectiveJobs = Math.Max(jobs, Math.Min(jobs, 1) * EffectiveConcurrency);
        var workMs = effectiveJobs == 0 ? 0 : (double)effectiveJobs * runUs / UsPerMs / EffectiveConcurrency;
        var rate = queue.Limits.WholeQueue.Rate;
        var rateMs = rate.IsSet ? (double)Math.Max(0, jobs - rate.Burst) * rate.PeriodMs / rate.Count : 0;
        return TimeSpan.FromMilliseconds(Math.Min(Math.Max(workMs, rateMs), MaxDrainTime.TotalMilliseconds));
    }

    /// <summary>Estimates the time until the last of the given number of jobs starts; null if unknown.</summary>
    public TimeSpan? EstimateTimeToLastStart(long jobs) =>
        EstimateDrainTime(jobs) is { } all && EstimateDrainTime(1) is { } one
            ? (all > one ? all - one : TimeSpan.Zero)
            : null;

    /// <summary>The typical job duration in the queue; null if no job has succeeded.</summary>
    public static Duration? ToTypicalDuration(long runUs) =>
        runUs == 0 ? null : Times.ToDuration(Math.Max(1, runUs / UsPerMs));
}
