namespace Sched.JepsenStyle;

/// <summary>Percentiles of measured times.</summary>
internal static class Percentile
{
    /// <summary>Returns the nearest-rank percentile, or 0 if there are no values.</summary>
    public static double Ms(long[] sortedUs, int percent)
    {
        if (sortedUs.Length == 0)
        {
            return 0;
        }

        var rank = (int)(((long)sortedUs.Length * percent + 99) / 100);
        return (double)sortedUs[rank - 1] / WallClock.UsPerMs;
    }
}
