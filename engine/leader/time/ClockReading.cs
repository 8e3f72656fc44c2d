namespace Sched.Leader;

/// <summary>A measurement of a wall clock: Unix time minus this node's boot clock, in ticks of 100 ns.</summary>
/// <param name="OffsetTicks">The lower bound of the offset. Using it can make jobs late, but never early.</param>
/// <param name="UncertaintyTicks">How far above the lower bound the clock may be. Non-negative.</param>
public readonly record struct ClockReading(long OffsetTicks, long UncertaintyTicks = 0)
{
    /// <summary>
    /// The upper bound of the measured offset. A clock with a larger offset is definitely ahead of the measured clock.
    /// </summary>
    public long OffsetUpperBoundTicks => OffsetTicks + UncertaintyTicks;

    /// <summary>
    /// Reads this node's wall clock. The uncertainty is the time the reading took, because the thread may be preempted
    /// between reading the wall clock and the boot clock.
    /// </summary>
    public static ClockReading ReadLocal(TimeProvider time)
    {
        var before = time.BootTicks();
        var offset = time.WallOffsetTicks();
        return new ClockReading(offset, time.BootTicks() - before);
    }
}
