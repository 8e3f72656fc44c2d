using Sched.Leader;

namespace Sched.Server.Monitors;

/// <summary>Determines the correct time from several clocks, some of which may be skewed.</summary>
internal static class ClockVote
{
    /// <summary>
    /// Finds a majority of members whose clocks agree within a second, and returns the lowest of these clocks; null if
    /// there is no such majority. As long as only a minority is wrong, at least one of these clocks is correct, so the
    /// result is never ahead of the true time.
    /// </summary>
    /// <param name="offsets">One offset per member; null if unknown.</param>
    public static long? FindMajorityOffset(IReadOnlyCollection<long?> offsets)
    {
        var majority = (offsets.Count / 2) + 1;
        var known = offsets.OfType<long>().Order().ToArray();
        long? agreed = null;
        var narrowest = ClusterTime.SkewTolerance.Ticks;
        for (var first = 0; first + majority <= known.Length; first++)
        {
            var width = known[first + majority - 1] - known[first];
            if (width <= narrowest)
            {
                narrowest = width;
                agreed = known[first];
            }
        }

        return agreed;
    }

    /// <summary>
    /// Like <see cref="FindMajorityOffset"/>, but also returns the uncertainty of the agreed time. The upper bound is
    /// the lowest one among the clocks at or ahead of that time.
    /// </summary>
    public static ClockReading? FindMajorityReading(IReadOnlyCollection<ClockReading?> clocks) =>
        FindMajorityOffset([.. clocks.Select(static clock => clock?.OffsetTicks)]) is { } agreed
            ? new ClockReading(
                agreed,
                clocks.OfType<ClockReading>().Where(clock => clock.OffsetTicks >= agreed)
                    .Min(static clock => clock.OffsetUpperBoundTicks) - agreed)
            : null;

    /// <summary>
    /// The highest offset that <see cref="FindMajorityOffset"/> can return once all clocks are known exactly; null if
    /// no majority agrees now. The lowest clock of any majority is at most the median, and an unknown clock may be the
    /// highest.
    /// </summary>
    public static long? FindMaxMajorityOffset(IReadOnlyCollection<ClockReading?> clocks) =>
        FindMajorityReading(clocks) is null
            ? null
            : clocks.Select(static clock => clock?.OffsetUpperBoundTicks ?? long.MaxValue).OrderDescending()
                .ElementAt(clocks.Count / 2);
}
