namespace Sched.Engine;

/// <summary>The stats of a queue or namespace.</summary>
/// <param name="SinceMs">When the first sample was recorded.</param>
/// <param name="SucceededMs">When a job last succeeded; 0 for never.</param>
/// <param name="Total">The totals since the first sample.</param>
/// <param name="Recent">The stats of the current and previous hour.</param>
public readonly record struct StatsView(long SinceMs, long SucceededMs, JobStats Total, JobStats Recent)
{
    /// <summary>
    /// The mean duration of successful runs, in microseconds: recent if available, otherwise all-time. 0 if none has
    /// succeeded.
    /// </summary>
    public long TypicalRunUs => MeanOf(Recent.RunTimes) is > 0 and var recent ? recent : MeanOf(Total.RunTimes);

    private static long MeanOf(in Histogram times) => times.Count == 0 ? 0 : Math.Max(1, times.Sum / times.Count);
}
