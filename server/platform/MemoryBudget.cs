namespace Sched.Server.Platform;

/// <summary>Scales caches and buffers to the memory limit at startup, so that a small node has room for jobs.</summary>
/// <param name="limitBytes">The node's memory limit; 0 if it is unknown.</param>
internal sealed class MemoryBudget(long limitBytes)
{
    // The limit from which caches and buffers have their full sizes, which add up to about a quarter of it.
    private const long MemoryLimitForFullSizeBytes = 4L << 30;

    // Sizes stop shrinking at this limit, because a client's share of the buffers must hold the largest request.
    private const long MemoryLimitForMinSizeBytes = 512L << 20;

    /// <summary>Returns this node's size for a cache or buffer with the given full size.</summary>
    public long ScaleToMemoryLimit(long bytes) =>
        limitBytes == 0
            ? bytes
            : bytes * Math.Clamp(limitBytes, MemoryLimitForMinSizeBytes, MemoryLimitForFullSizeBytes)
                / MemoryLimitForFullSizeBytes;
}
