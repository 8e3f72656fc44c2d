using System.Numerics;
using Sched.Engine.Applier;

namespace Sched.Server.Platform;

/// <summary>
/// Returns memory to the OS after a burst of work. An idle node does not allocate, so the runtime would not collect
/// garbage for hours.
/// </summary>
internal sealed partial class IdleGarbageCollector : IAsyncDisposable
{
    // The node counts as idle if it allocates fewer bytes than this per interval. A load of 100 submissions per second
    // exceeds it.
    private const long IdleAllocationLimitBytes = 8 << 20;

    // The minimum heap growth that justifies a collection, which takes tens of milliseconds.
    private const long MinHeapGrowthBytes = 32 << 20;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    private readonly JobCache _jobCache;
    private readonly ILogger _logger;
    private readonly PeriodicTask _loop;
    private long _lastTotalAllocatedBytes;
    private long _smallestHeapBytes = long.MaxValue;
    private int _checkCount;
    private int _consecutiveIdleChecks;

    public IdleGarbageCollector(JobCache jobs, ILogger logger)
    {
        (_jobCache, _logger) = (jobs, logger);
        _loop = new PeriodicTask(CheckInterval, CollectIfIdleAsync, logger);
    }

    /// <summary>Collects startup garbage, such as the loaded snapshot, and starts monitoring.</summary>
    public void Start()
    {
        CollectAndRecordHeapSize();
        _loop.Start();
    }

    /// <summary>Collects all garbage and returns its memory to the OS.</summary>
    public static void CollectAndReturnMemoryToOs() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive);

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    private Task CollectIfIdleAsync(CancellationToken token)
    {
        // Age the cache every third check, so that a job is evicted after 30 to 60 seconds.
        if (++_checkCount % 3 == 0)
        {
            _jobCache.EvictOldGeneration();
        }

        var allocated = GC.GetTotalAllocatedBytes();
        var isIdle = allocated - _lastTotalAllocatedBytes < IdleAllocationLimitBytes;
        _lastTotalAllocatedBytes = allocated;
        _consecutiveIdleChecks = isIdle ? _consecutiveIdleChecks + 1 : 0;

        // Objects from a burst of work may still be live at the first idle check, so check again after 20, 40 and 80
        // idle seconds, and so on.
        if (BitOperations.IsPow2(_consecutiveIdleChecks)
            && GC.GetTotalMemory(forceFullCollection: false) is var before
            && before - _smallestHeapBytes > MinHeapGrowthBytes)
        {
            // Drop both generations of the job cache. This is cheap on an idle node, because few jobs will need
            // reloading from the store.
            _jobCache.EvictOldGeneration();
            _jobCache.EvictOldGeneration();
            CollectAndRecordHeapSize();
            Log.Collected(_logger, before >> 20, GC.GetTotalMemory(forceFullCollection: false) >> 20);
        }

        return Task.CompletedTask;
    }

    private void CollectAndRecordHeapSize()
    {
        CollectAndReturnMemoryToOs();
        _smallestHeapBytes = Math.Min(_smallestHeapBytes, GC.GetTotalMemory(forceFullCollection: false));
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Debug,
            "Collected garbage while idle: the heap went from {Before} MB to {After} MB.")]
        public static partial void Collected(ILogger logger, long before, long after);
    }
}
