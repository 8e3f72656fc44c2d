using Sched.ClusterBench.Peers;

namespace Sched.ClusterBench;

/// <summary>Finds the end of a cold start in a series with one latency for each second.</summary>
internal static class SteadyState
{
    // A condition must hold for this many consecutive seconds, so that one quiet second does not end the cold start.
    private const int MinSeconds = 5;
    private const double MaxCaughtUpMs = 100;
    private const double MaxStableRatio = 2;

    /// <summary>Returns the first of five seconds with a median of at most 100 ms, or null.</summary>
    public static int? FindCaughtUp(double[] mediansMs) => FindFirstWithin(mediansMs, MaxCaughtUpMs, earliest: 0);

    /// <summary>
    /// Returns the first of five seconds whose p99 is at most twice the median p99 of the run's second half, or null.
    /// Later stalls do not move the result, so they count as warm latency.
    /// </summary>
    public static int? FindStable(double[] tailsMs, int earliest) =>
        FindFirstWithin(tailsMs, MaxStableRatio * Summary.Of(tailsMs.Skip(tailsMs.Length / 2)).Median, earliest);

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
