using System.Numerics;
using Sched.Engine.Applier;

namespace Sched.Server.Platform;

/// <summary>
/// Returns memory to the OS after a burst of work. An idle node does not allocate, so the runtime would not collect
/// garbage for hours.
/// </summary>
internal sealed partial class IdleCollector : IAsyncDisposable
{
    // The node counts as idle if it allocates fewer bytes than this per interval. A load of 100 submissions per second
    // exceeds it.
    private const long CalmBytes = 8 << 20;

    // The minimum heap growth that justifies a collection, which takes tens of milliseconds.
    private const long GrowthMin = 32 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly JobCache _jobs;
    private readonly ILogger _logger;
    private readonly PeriodicTask _loop;
    private long _allocated;
    private long _least = long.MaxValue;
    private int _looks;
    private int _calmLooks;

    public IdleCollector(JobCache jobs, ILogger logger)
    {
        (_jobs, _logger) = (jobs, logger);
        _loop = new PeriodicTask(Interval, LookAsync, logger);
    }

    /// <summary>Collects startup garbage, such as the loaded snapshot, and starts monitoring.</summary>
    public void Start()
    {
        Collect();
        _loop.Start();
    }

    /// <summary>Collects all garbage and returns its memory to the OS.</summary>
    public static void ReleaseGarbage() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive);

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    private Task LookAsync(CancellationToken token)
    {
        // Age the cache every third check, so that a job is evicted after 30 to 60 seconds.
        if (++_looks % 3 == 0)
        {
            _jobs.EvictOld();
        }

        var allocated = GC.GetTotalAllocatedBytes();
        var isCalm = allocated - _allocated < CalmBytes;
        _allocated = allocated;
        _calmLooks = isCalm ? _calmLooks + 1 : 0;

        // Objects from a burst of work may still be live at the first idle check, so check again after 20, 40 and 80
        // idle seconds, and so on.
        if (BitOperations.IsPow2(_calmLooks)
            && GC.GetTotalMemory(forceFullCollection: false) is var before && before - _least > GrowthMin)
        {
            // Drop both generations of the job cache. This is cheap on an idle node, because few jobs will need
            // reloading from the store.
            _jobs.EvictOld();
            _jobs.EvictOld();
            Collect();
            Log.Collected(_logger, before >> 20, GC.GetTotalMemory(forceFullCollection: false) >> 20);
        }

        return Task.CompletedTask;
    }

    private void Collect()
    {
        ReleaseGarbage();
        _least = Math.Min(_least, GC.GetTotalMemory(forceFullCollection: false));
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Debug,
            "Collected garbage while idle: the heap went from {Before} MB to {After} MB.")]
        public static partial void Collected(ILogger logger, long before, long after);
    }
}
