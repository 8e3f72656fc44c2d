namespace Sched.Server.Platform;

/// <summary>
/// The limit of the managed heap, at which allocations fail. It is 95% of the memory limit, unless a setting such as
/// <c>DOTNET_GCHeapHardLimit</c> lowers it.
/// </summary>
internal static class HeapLimit
{
    // A heap limit above this share of the memory limit is ignored, because submissions are rejected well before it.
    private const int MaxRelevantHeapLimitPercent = 90;

    // A job's outcome needs an entry in the store's index, which is on the heap: 64 bytes per seven entries. The memory
    // that a finishing job frees is outside the heap, so the heap must have room for all accepted jobs to finish.
    private const int ReservedBytesPerJob = 10;

    /// <summary>Returns the usage of the heap if that is closer to its limit than the given usage.</summary>
    /// <param name="process">The usage of the whole process.</param>
    /// <param name="unfinishedJobs">The number of jobs for whose outcomes memory is reserved.</param>
    public static MemoryUsage GetEffectiveUsage(MemoryUsage process, long unfinishedJobs = 0)
    {
        // The limit applies to committed memory, which the runtime measures only during a collection.
        var info = GC.GetGCMemoryInfo();
        var bytes = Math.Max(info.TotalCommittedBytes, GC.GetTotalMemory(forceFullCollection: false))
            + (unfinishedJobs * ReservedBytesPerJob);
        return PickUsageCloserToLimit(process, new MemoryUsage(bytes, info.TotalAvailableMemoryBytes));
    }

    /// <summary>Returns the limit of the heap if that was set below the given limit.</summary>
    public static long GetEffectiveLimit(long processBytes) => PickUsageCloserToLimit(
        new(0, processBytes), new(0, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes)).LimitBytes;

    /// <inheritdoc cref="GetEffectiveUsage"/>
    public static MemoryUsage PickUsageCloserToLimit(MemoryUsage process, MemoryUsage heap) =>
        heap.LimitBytes < process.LimitBytes / 100 * MaxRelevantHeapLimitPercent
        && heap.UsedPercent >= process.UsedPercent
            ? heap
            : process;
}
