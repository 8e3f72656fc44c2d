using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// Loads jobs into the cache before they are leased: jobs due within ten seconds, and the first ready jobs of each
/// queue with waiting workers. No cursor is kept; each scan starts over and skips jobs that are already cached.
/// <see cref="PayloadSource"/> reads any job that was not prefetched.
/// </summary>
internal sealed partial class PayloadPrefetcher : ILeaderPart, IDisposable
{
    private const long LookaheadMs = 10_000;

    // Limits on the jobs and queues examined per scan, chosen so that a scan holds the engine lock for only tens of
    // microseconds.
    private const int DueMax = 4_096;
    private const int ReadyMax = 1_024;
    private const int QueuesMax = 16;
    private const int JobsPerRead = 512;

    // Each scan prefetches due jobs up to this fraction of the cache, and the same amount of ready jobs, so that both
    // fit in it.
    private const int ScansPerCache = 12;

    private static readonly TimeSpan ScanInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(10);

    private readonly EngineHost _host;
    private readonly Dispatcher _dispatcher;
    private readonly IPayloadReader _reader;
    private readonly LeaderClock _clock;
    private readonly BackgroundTasks _tasks;
    private readonly ILogger _logger;
    private readonly ITimer _timer;
    private readonly long[] _scanned = new long[DueMax + (QueuesMax * ReadyMax)];
    private long _nextDueMs = long.MaxValue;
    private bool _isActive;
    private bool _isReading;
    private bool _isArmed;

    public PayloadPrefetcher(
        EngineHost host,
        Dispatcher dispatcher,
        IPayloadReader reader,
        LeaderClock clock,
        BackgroundTasks tasks,
        ILogger logger)
    {
        (_host, _dispatcher, _reader, _clock, _tasks, _logger) = (host, dispatcher, reader, clock, tasks, logger);
        _timer = tasks.NewTimer(OnTimer);
    }

    public void Begin(in TermStart start)
    {
        _isActive = true;
        _nextDueMs = start.NextDueMs;
        Scan();
    }

    public void End() => _isActive = false;

    public void OnApplied(AppliedEntry applied)
    {
        _nextDueMs = applied.NextDueMs;
        Arm();
    }

    public void Dispose() => _timer.Dispose();

    private void OnTimer()
    {
        _isArmed = false;
        Scan();
    }

    private void Scan()
    {
        if (!_isActive || _isReading)
        {
            return;
        }

        var missing = FindMissing();
        if (missing.Length == 0)
        {
            Arm();
            return;
        }

        _isReading = true;
        _tasks.Watch(ReadAsync(missing));
    }

    // Returns the uncached jobs in submit order, so that records adjacent on disk are read together.
    private long[] FindMissing()
    {
        var count = 0;
        _host.Locked(engine => count = Scan(engine));
        var missing = new List<long>();
        foreach (var seq in _scanned.AsSpan(0, count))
        {
            if (!_host.Jobs.Has(seq))
            {
                missing.Add(seq);
            }
        }

        missing.Sort();
        return [.. missing];
    }

    private int Scan(JobEngine engine)
    {
        var bytesMax = _host.Jobs.BytesMax / ScansPerCache;
        var count = engine.Due.NextRuns(_clock.NowMs() + LookaheadMs, _scanned.AsSpan(0, DueMax), bytesMax);
        foreach (var queue in _dispatcher.HotQueues.Take(QueuesMax))
        {
            count += engine.Queues.FirstReadyRuns(queue, _scanned.AsSpan(count, ReadyMax), bytesMax / QueuesMax);
        }

        return count;
    }

    private async Task ReadAsync(long[] seqs)
    {
        try
        {
            foreach (var part in seqs.Chunk(JobsPerRead))
            {
                AddToCache(await _reader.ReadJobsAsync(part));
            }
        }
        catch (Exception error)
        {
            // Not fatal: the jobs are read again when they are leased.
            Log.CannotRead(_logger, seqs.Length, error);
        }

        _isReading = false;
        Arm();
    }

    private void AddToCache(JobRecord[] jobs)
    {
        foreach (ref readonly var job in jobs.AsSpan())
        {
            if (job.Seq != 0)
            {
                _host.Jobs.Add(in job);
            }
        }
    }

    private void Arm()
    {
        if (!_isActive || _isReading || _isArmed)
        {
            return;
        }

        var isNear = _nextDueMs <= _clock.NowMs() + LookaheadMs || _dispatcher.HasHotQueues;
        if (isNear)
        {
            _isArmed = true;
            _timer.Change(ScanInterval, Timeout.InfiniteTimeSpan);
        }
        else if (_nextDueMs < long.MaxValue)
        {
            // _isArmed stays false, so that every applied log entry resets this timer in case the next due time has
            // moved earlier.
            var wait = _clock.Until(_nextDueMs - LookaheadMs);
            _timer.Change(wait < WaitMax ? wait : WaitMax, Timeout.InfiniteTimeSpan);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "{Count} jobs could not be prefetched.")]
        public static partial void CannotRead(ILogger logger, int count, Exception error);
    }
}
