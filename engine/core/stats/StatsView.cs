namespace Sched.Engine;

/// <summary>The stats of a queue or namespace.</summary>
/// <param name="FirstSampleMs">When the first sample was recorded.</param>
/// <param name="LastSucceededMs">When a job last succeeded; 0 for never.</param>
/// <param name="AllTime">The totals since the first sample.</param>
/// <param name="LastTwoHours">The stats of the current and previous hour.</param>
public readonly record struct StatsView(
    long FirstSampleMs, long LastSucceededMs, JobStats AllTime, JobStats LastTwoHours)
{
    /// <summary>
    /// The mean duration of successful runs, in microseconds: recent if available, otherwise all-time. 0 if none has
    /// succeeded.
    /// </summary>
    public long MeanRunUs =>
        ComputeMean(LastTwoHours.RunTimeHistogram) is > 0 and var recent
            ? recent
            : ComputeMean(AllTime.RunTimeHistogram);

    private static long ComputeMean(in Histogram times) =>
        times.SampleCount == 0 ? 0 : Math.Max(1, times.DurationSum / times.SampleCount);
}
