using Sched.ClusterBench.Peers;

namespace Sched.ClusterBench;

/// <summary>Finds the steady state in a series with one latency or one rate for each second.</summary>
internal static class SteadyState
{
    // A condition must hold for this many consecutive seconds, so that one quiet second does not end the cold start.
    private const int MinSeconds = 5;
    private const double MaxCaughtUpMs = 100;
    private const double MaxStableRatio = 2;

    // Rates are compared as means over this many seconds, because single seconds vary more than the JIT adds.
    private const int RateSeconds = 6;
    private const double MaxRateRatio = 1.05;
    private const double MinWarmRatio = 0.9;

    // In a run of one minute, this is the backlog of a system that is about 1% too slow.
    private const double MaxLatencyGrowthMs = 500;

    /// <summary>Returns the first of five seconds with a median of at most 100 ms, or null.</summary>
    public static int? FindCaughtUp(double[] mediansMs) => FindFirstWithin(mediansMs, MaxCaughtUpMs, earliest: 0);

    /// <summary>
    /// Returns the first of five seconds whose p99 is at most twice the median p99 of the run's second half, or null.
    /// Later stalls do not move the result, so they count as warm latency.
    /// </summary>
    public static int? FindStable(double[] tailsMs, int earliest) =>
        FindFirstWithin(tailsMs, MaxStableRatio * Summary.Of(tailsMs.Skip(tailsMs.Length / 2)).Median, earliest);

    /// <summary>Whether the last six seconds were at most 5% faster than the six seconds before them.</summary>
    public static bool HasRateStoppedRising(IReadOnlyList<double> rates) => rates.Count >= 2 * RateSeconds
        && FinalRate(rates) <= MaxRateRatio * FinalRate(rates.SkipLast(RateSeconds));

    /// <summary>Returns the first second, from 0, that reached 90% of the rate of the last six seconds.</summary>
    public static int FindWarmRate(IReadOnlyList<double> rates) =>
        rates.TakeWhile(rate => rate < MinWarmRatio * FinalRate(rates)).Count();

    /// <summary>
    /// Whether the typical latency of the run's last quarter exceeds that of its first quarter by more than 500 ms. A
    /// stall from which the system recovers is not growth. An empty series counts as growth, since it proves nothing.
    /// </summary>
    public static bool IsBacklogGrowing(double[] mediansMs)
    {
        var quarter = (mediansMs.Length + 3) / 4;
        return quarter == 0
            || Summary.Of(mediansMs[^quarter..]).Median - Summary.Of(mediansMs[..quarter]).Median > MaxLatencyGrowthMs;
    }

    private static double FinalRate(IEnumerable<double> rates) => rates.TakeLast(RateSeconds).Average();

    private static int? FindFirstWithin(double[] seriesMs, double maxMs, int earliest)
    {
        for (var second = earliest; second + MinSeconds <= seriesMs.Length; second++)
        {
            if (seriesMs.Skip(second).Take(MinSeconds).Max() <= maxMs)
            {
                return second;
            }
        }

        return null;
    }
}
