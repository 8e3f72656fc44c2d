using Google.Protobuf.WellKnownTypes;
using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>
/// Estimates how fast a queue's current workers drain it. Only approximate: workers may also serve other queues, and
/// job durations vary.
/// </summary>
/// <param name="queue">The queue.</param>
/// <param name="slots">The total concurrency of its workers.</param>
/// <param name="runUs">See <see cref="StatsView.TypicalRunUs"/>.</param>
internal sealed class DrainRateEstimate(QueueView queue, long slots, long runUs)
{
    private const long UsPerMs = 1_000;

    // Caps the estimate. Longer durations are meaningless, and some clients cannot parse them.
    private static readonly TimeSpan Longest = TimeSpan.FromDays(36_500);

    /// <summary>The effective concurrency; 0 while the queue is not dispatching.</summary>
    public long Slots { get; } = queue.IsPaused ? 0
        : queue.Limits.All.MaxConcurrency > 0 ? Math.Min(queue.Limits.All.MaxConcurrency, slots)
        : slots;

    /// <summary>
    /// Estimates how long the workers need to finish the given number of jobs if all are due together; null if
    /// unknown.
    /// </summary>
    public TimeSpan? Of(long jobs)
    {
        if (jobs > 0 && (Slots == 0 || runUs == 0))
        {
            return null;
        }

        // A single job takes its full duration, regardless of the number of slots.
        var works = Math.Max(jobs, Math.Min(jobs, 1) * Slots);
        var workMs = works == 0 ? 0 : (double)works * runUs / UsPerMs / Slots;
        var rate = queue.Limits.All.Rate;
        var rateMs = rate.IsSet ? (double)Math.Max(0, jobs - rate.Burst) * rate.PeriodMs / rate.Count : 0;
        return TimeSpan.FromMilliseconds(Math.Min(Math.Max(workMs, rateMs), Longest.TotalMilliseconds));
    }

    /// <summary>Estimates the time until the last of the given number of jobs starts; null if unknown.</summary>
    public TimeSpan? UntilLastStart(long jobs) =>
        Of(jobs) is { } all && Of(1) is { } one ? (all > one ? all - one : TimeSpan.Zero) : null;

    /// <summary>The typical job duration in the queue; null if no job has succeeded.</summary>
    public static Duration? ToDuration(long runUs) =>
        runUs == 0 ? null : Times.ToDuration(Math.Max(1, runUs / UsPerMs));
}
