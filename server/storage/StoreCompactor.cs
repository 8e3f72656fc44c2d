using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Server.Platform;
using Sched.Store;

namespace Sched.Server.Storage;

/// <summary>
/// Compacts the store's log, rate-limited, once enough of it is garbage, and takes the checkpoints that free its space.
/// The same checkpoints remove the entries of an earlier feature level from the Raft log.
/// </summary>
internal sealed partial class StoreCompactor(
    StoreCheckpointPart store, EngineHost host, Action<CorruptRecordException> corruptionFound, ILogger logger)
        : IAsyncDisposable
{
    private const long CompactionBytesPerSecond = 20L << 20;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    // The maximum time between checks for garbage. Records also become garbage when their retention expires, so the log
    // is checked even if it has not grown.
    private static readonly TimeSpan MaxGarbageCheckInterval = TimeSpan.FromMinutes(5);

    private readonly SemaphoreSlim _compactionLock = new(1, 1);
    private readonly CompactionCheckpoints _checkpoints = new();
    private LogCompactor? _compactor;
    private PeriodicTask? _loop;
    private long _nextGarbageCheckMs;
    private long _logBytesAtLastCheck;
    private bool _wasDiskLow;
    private volatile bool _areCheckpointsRequested;

    // The log has no entry below this feature level.
    private int _minRetainedLevel;

    /// <summary>True while checkpoints are pending that will free disk space or complete an upgrade.</summary>
    public bool NeedsCheckpoint => _areCheckpointsRequested || _checkpoints.IsPending;

    /// <param name="isDiskLow">True when the disk is almost full.</param>
    /// <param name="isOutOfSpace">True when the node must write nothing until space is freed.</param>
    /// <param name="log">Takes the checkpoints.</param>
    public void Start(Func<bool> isDiskLow, Func<bool> isOutOfSpace, RaftNode log)
    {
        _loop = new PeriodicTask(
            CheckInterval,
            token => isOutOfSpace() ? Task.CompletedTask : CompactAndCheckpointAsync(isDiskLow(), log, token),
            logger);
        _loop.Start();
    }

    /// <summary>Waits for a running compaction to finish and blocks new ones until <see cref="Resume"/>.</summary>
    public void Suspend()
    {
        _compactionLock.Wait();
        _compactor?.Dispose();
        _compactor = null;
    }

    public void Resume() => _compactionLock.Release();

    /// <summary>Asks for the checkpoints that replace both current ones.</summary>
    public void RequestCheckpoints() => _areCheckpointsRequested = true;

    public async ValueTask DisposeAsync()
    {
        await (_loop?.DisposeAsync() ?? ValueTask.CompletedTask);
        _compactor?.Dispose();
        _compactionLock.Dispose();
    }

    private async Task CompactAndCheckpointAsync(bool isDiskLow, RaftNode log, CancellationToken token)
    {
        // Before the first entry, and during a checkpoint installation, the engine cannot tell which records are live.
        if (!host.Read(static engine => engine.IsBootstrapped))
        {
            return;
        }

        if (isDiskLow && !_wasDiskLow)
        {
            // Take checkpoints to free space by truncating the Raft log. While submissions are rejected, nothing else
            // would trigger one.
            _checkpoints.Request();
        }

        if (_areCheckpointsRequested)
        {
            _checkpoints.Request(isUrgent: true);
            _areCheckpointsRequested = false;
        }

        _wasDiskLow = isDiskLow;
        RequestCheckpointsAfterUpgrade(log);

        // Compaction copies records before it frees space, so when space is low, take the pending checkpoints first.
        if (!(isDiskLow && _checkpoints.IsPending) && TryCompact(isDiskLow) is { } range)
        {
            Log.Shortened(logger, range.TotalBytes >> 20, range.LiveBytes >> 20);
            _checkpoints.RecordCompaction(range, isDiskLow);
            await Task.Delay(TimeSpan.FromSeconds((double)range.LiveBytes / CompactionBytesPerSecond), token);
        }

        if (_checkpoints.IsDue(log.LatestCheckpointIndex, isDiskLow, Environment.TickCount64))
        {
            await TakeCheckpointAsync(log, token);
        }
    }

    private void RequestCheckpointsAfterUpgrade(RaftNode log)
    {
        var level = host.Read(static engine => engine.FeatureLevel);
        if (_minRetainedLevel < level && !_checkpoints.IsPending
            && (_minRetainedLevel = log.FindOldestRetainedLevel() ?? level) < level)
        {
            _checkpoints.Request();
        }
    }

    private async Task TakeCheckpointAsync(RaftNode log, CancellationToken token)
    {
        var (startedMs, latestIndex) = (Environment.TickCount64, default(long?));
        try
        {
            latestIndex = await log.TakeCheckpointAsync(token);
        }
        finally
        {
            _checkpoints.RecordAttempt(latestIndex, startedMs);
        }
    }

    private CompactedRange? TryCompact(bool isDiskLow)
    {
        // A suspension can last for hours, and must not hold back the checkpoints.
        if (!_compactionLock.Wait(0))
        {
            return null;
        }

        try
        {
            _compactor ??= store.Store.OpenCompactor(new EngineRecordLiveness(host));
            var hasGrown = _compactor.LogBytes - _logBytesAtLastCheck >= LogCompactor.DefaultRangeBytes;
            if (!isDiskLow && !hasGrown && Environment.TickCount64 < _nextGarbageCheckMs)
            {
                return null;
            }

            var range = TryCompact(_compactor, isDiskLow);
            _logBytesAtLastCheck = _compactor.LogBytes;
            _nextGarbageCheckMs =
                Environment.TickCount64 + (range is null ? (long)MaxGarbageCheckInterval.TotalMilliseconds : 0);
            return range;
        }
        finally
        {
            _compactionLock.Release();
        }
    }

    // Skips a range that contains a corrupt record, because compacting it would erase the only evidence of the data
    // loss.
    private CompactedRange? TryCompact(LogCompactor compactor, bool isDiskLow)
    {
        try
        {
            return compactor.TryCompact(isDiskLow);
        }
        catch (CorruptRecordException error)
        {
            corruptionFound(error);
            return null;
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Debug,
            "Compacted the oldest {Bytes} MB of the store's log and copied {Needed} MB of live records.")]
        public static partial void Shortened(ILogger logger, long bytes, long needed);
    }
}
