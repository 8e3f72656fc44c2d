using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// Loads jobs into the cache before they are leased: jobs due within ten seconds, and the first ready jobs of each
/// queue with waiting workers. No cursor is kept; each scan starts over and skips jobs that are already cached.
/// <see cref="PayloadSource"/> reads any job that was not prefetched.
/// </summary>
internal sealed partial class PayloadPrefetcher : ILeaderComponent, IDisposable
{
    private const long LookaheadMs = 10_000;

    // Limits on the jobs and queues examined per scan, chosen so that a scan holds the engine lock for only tens of
    // microseconds.
    private const int MaxDueJobsPerScan = 4_096;
    private const int MaxReadyJobsPerQueue = 1_024;
    private const int MaxQueuesPerScan = 16;
    private const int JobsPerRead = 512;

    // Each scan prefetches due jobs up to this fraction of the cache, and the same amount of ready jobs, so that both
    // fit in it.
    private const int CacheShareDivisor = 12;

    private static readonly TimeSpan ScanInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MaxTimerDelay = TimeSpan.FromMinutes(10);

    private readonly EngineHost _engineHost;
    private readonly Dispatcher _dispatcher;
    private readonly IPayloadReader _reader;
    private readonly LeaderClock _clock;
    private readonly BackgroundTasks _backgroundTasks;
    private readonly ILogger _logger;
    private readonly ITimer _scanTimer;
    private readonly long[] _scannedSeqs = new long[MaxDueJobsPerScan + (MaxQueuesPerScan * MaxReadyJobsPerQueue)];
    private long _nextDueMs = long.MaxValue;
    private bool _isLeading;
    private bool _isPrefetchRunning;
    private bool _isScanScheduled;

    public PayloadPrefetcher(
        EngineHost host,
        Dispatcher dispatcher,
        IPayloadReader reader,
        LeaderClock clock,
        BackgroundTasks tasks,
        ILogger logger)
    {
        (_engineHost, _dispatcher, _reader, _clock, _backgroundTasks, _logger) =
            (host, dispatcher, reader, clock, tasks, logger);
        _scanTimer = tasks.CreateTimer(OnTimer);
    }

    public void OnTermStarted(in TermStart start)
    {
        _isLeading = true;
        _nextDueMs = start.NextDueMs;
        ScanUpcomingJobs();
    }

    public void OnTermEnded() => _isLeading = false;

    public void OnApplied(AppliedEntry applied)
    {
        _nextDueMs = applied.NextDueMs;
        ScheduleNextScan();
    }

    public void Dispose() => _scanTimer.Dispose();

    private void OnTimer()
    {
        _isScanScheduled = false;
        ScanUpcomingJobs();
    }

    private void ScanUpcomingJobs()
    {
        if (!_isLeading || _isPrefetchRunning)
        {
            return;
        }

        var missing = FindUncachedJobs();
        if (missing.Length == 0)
        {
            ScheduleNextScan();
            return;
        }

        _isPrefetchRunning = true;
        _backgroundTasks.ObserveFailure(PrefetchAsync(missing));
    }

    // Returns the uncached jobs in submit order, so that records adjacent on disk are read together.
    private long[] FindUncachedJobs()
    {
        var count = 0;
        _engineHost.RunLocked(engine => count = ScanUpcomingJobs(engine));
        var missing = new List<long>();
        foreach (var seq in _scannedSeqs.AsSpan(0, count))
        {
            if (!_engineHost.JobCache.Contains(seq))
            {
                missing.Add(seq);
            }
        }

        missing.Sort();
        return [.. missing];
    }

    private int ScanUpcomingJobs(JobEngine engine)
    {
        var maxBytes = _engineHost.JobCache.MaxBytes / CacheShareDivisor;
        var count = engine.DueRunQueries.GetNextDueRuns(
            _clock.NowMs() + LookaheadMs, _scannedSeqs.AsSpan(0, MaxDueJobsPerScan), maxBytes);
        foreach (var queue in _dispatcher.CandidateQueueIds.Take(MaxQueuesPerScan))
        {
            count += engine.Ready.PeekReadyRuns(
                queue, _scannedSeqs.AsSpan(count, MaxReadyJobsPerQueue), maxBytes / MaxQueuesPerScan);
        }

        return count;
    }

    private async Task PrefetchAsync(long[] seqs)
    {
        try
        {
            foreach (var part in seqs.Chunk(JobsPerRead))
            {
                AddToCache(await _reader.ReadJobsForDeliveryAsync(part));
            }
        }
        catch (Exception error)
        {
            // Not fatal: the jobs are read again when they are leased.
            Log.CannotRead(_logger, seqs.Length, error);
        }

        _isPrefetchRunning = false;
        ScheduleNextScan();
    }

    private void AddToCache(JobRecord[] jobs)
    {
        foreach (ref readonly var job in jobs.AsSpan())
        {
            if (job.Seq != 0)
            {
                _engineHost.JobCache.Add(in job);
            }
        }
    }

    private void ScheduleNextScan()
    {
        if (!_isLeading || _isPrefetchRunning || _isScanScheduled)
        {
            return;
        }

        var isNear = _nextDueMs <= _clock.NowMs() + LookaheadMs || _dispatcher.HasCandidateQueues;
        if (isNear)
        {
            _isScanScheduled = true;
            _scanTimer.Change(ScanInterval, Timeout.InfiniteTimeSpan);
        }
        else if (_nextDueMs < long.MaxValue)
        {
            // _isScanScheduled stays false, so that every applied log entry resets this timer in case the next due time
            // has moved earlier.
            var wait = _clock.GetTimeUntil(_nextDueMs - LookaheadMs);
            _scanTimer.Change(wait < MaxTimerDelay ? wait : MaxTimerDelay, Timeout.InfiniteTimeSpan);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "{Count} jobs could not be prefetched.")]
        public static partial void CannotRead(ILogger logger, int count, Exception error);
    }
}
