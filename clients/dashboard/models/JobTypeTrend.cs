using Google.Protobuf.WellKnownTypes;
using Sched.V1;

namespace Sched.Dashboard;

/// <summary>Compares the stats of a job type with those of the previous window.</summary>
public sealed class JobTypeTrend(JobTypeStats stats)
{
    // A duration counts as slower if it grew by this factor and by more than prefetching and the network can explain.
    private const double FactorMin = 1.5;
    private const double GrowthMsMin = 100;

    // The number of successful jobs that each window needs, so that one outlier is not reported as a trend.
    private const int MedianSampleMin = 3;
    private const int TailSampleMin = 40;

    public JobTypeStats Stats => stats;

    /// <summary>The factor by which the median grew; null if it did not grow significantly.</summary>
    public double? MedianSlowdown => SlowdownOf(static jobs => jobs.P50, MedianSampleMin);

    /// <summary>The factor by which the 95th percentile grew; null if it did not grow significantly.</summary>
    public double? TailSlowdown => SlowdownOf(static jobs => jobs.P95, TailSampleMin);

    /// <summary>The larger of the two factors; null if the type has not become slower.</summary>
    public double? Slowdown => new[] { MedianSlowdown, TailSlowdown }.Max();

    private double? SlowdownOf(Func<JobTypeWindow, Duration?> percentile, int sampleMin) =>
        MsOf(stats.Current, percentile, sampleMin) is { } now
        && MsOf(stats.Previous, percentile, sampleMin) is { } before
        && now >= before * FactorMin && now - before >= GrowthMsMin
            ? now / Math.Max(1, before)
            : null;

    private static double? MsOf(JobTypeWindow? jobs, Func<JobTypeWindow, Duration?> percentile, int sampleMin) =>
        jobs is not null && Math.Min(jobs.SampleSize, jobs.Succeeded) >= sampleMin
            ? percentile(jobs)?.ToTimeSpan().TotalMilliseconds
            : null;
}
