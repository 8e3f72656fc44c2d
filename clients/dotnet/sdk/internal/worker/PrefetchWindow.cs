namespace Sched.Sdk.Internal;

/// <summary>
/// Computes how many jobs a worker prefetches in addition to those it is running. Unless
/// <see cref="JobWorkerOptions.Prefetch"/> fixes the number, it is about 50 ms of work, which hides the round trip to
/// the leader without making urgent jobs wait long behind prefetched ones.
/// </summary>
internal sealed class PrefetchWindow(JobWorkerOptions options)
{
    /// <summary>If a job waits this long for a slot, the handlers are assumed to have slowed down.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromMilliseconds(250);

    // The maximum number of prefetched jobs. More would not improve throughput, and if the worker crashed, they would
    // all be stuck until its session expired.
    private const int MaxSize = 2_048;

    // The weight of a new measurement in the exponential moving average.
    private const double Weight = 1.0 / 32;

    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(50);

    private readonly int _maxSize = Math.Min(MaxSize, JobWorker.MaxLeasesPerSession - options.Slots);
    private double? _meanTicks;

    /// <summary>
    /// Whether a job is released after <see cref="StallTimeout"/>. Even a worker that prefetches nothing can receive a
    /// job that must wait: the server counts a slot as free when its lease ends, which may be before its handler does.
    /// </summary>
    public bool ReleasesStalledJobs => options.Prefetch is null or 0;

    /// <summary>
    /// The number of jobs to prefetch. In adaptive mode it starts at 0 and grows as handlers finish quickly.
    /// </summary>
    public int Size { get; private set; } = options.Prefetch ?? 0;

    /// <summary>
    /// The number of slots whose jobs have run for at least <see cref="StallTimeout"/>. No jobs are prefetched for
    /// these slots.
    /// </summary>
    public int BlockedSlots { get; set; }

    /// <summary>Records how long a job occupied its slot.</summary>
    public void Record(TimeSpan duration)
    {
        if (options.Prefetch is not null)
        {
            return;
        }

        if (duration >= StallTimeout)
        {
            // Cap the sample, so that one very long job does not inflate the average and disable prefetching for the
            // next several hundred fast jobs.
            (duration, BlockedSlots) = (StallTimeout, Math.Max(0, BlockedSlots - 1));
        }

        var mean = _meanTicks ?? duration.Ticks;
        _meanTicks = mean += (duration.Ticks - mean) * Weight;

        // Round down to whole jobs per slot, so that nothing is prefetched for handlers slower than 50 ms.
        var rounds = Math.Floor(Work.Ticks / Math.Max(1, mean));
        var target = (int)Math.Min((options.Slots - BlockedSlots) * rounds, _maxSize);

        // Ignore small changes, because each resize sends a Credit message.
        if (target >= Math.Min(2 * Size, _maxSize) || 2 * target <= Size)
        {
            Size = target;
        }
    }

    /// <summary>
    /// Stops prefetching and resets the average job duration to a high value. Prefetching then resumes only after many
    /// fast jobs, so that jobs are not repeatedly prefetched and released.
    /// </summary>
    public void Stall() => (Size, _meanTicks) = (0, StallTimeout.Ticks);
}
