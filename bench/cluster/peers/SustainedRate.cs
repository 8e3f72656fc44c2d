namespace Sched.ClusterBench.Peers;

/// <summary>Chooses the rate of the sustained workload.</summary>
internal static class SustainedRate
{
    private const int MaxJobsPerSecond = 10_000;

    // Closer to saturation, a system could not catch up after a stall, and its latency would be mostly queueing.
    private const int UtilizationPercent = 70;

    /// <summary>Returns 70% of a saturating rate, rounded down to two digits, from 1 to 10,000 jobs/s.</summary>
    public static int Below(double jobsPerSecond)
    {
        var rate = (int)Math.Clamp(jobsPerSecond * UtilizationPercent / 100, 1, MaxJobsPerSecond);
        var step = rate < 100 ? 1 : rate < 1_000 ? 10 : 100;
        return rate / step * step;
    }
}
