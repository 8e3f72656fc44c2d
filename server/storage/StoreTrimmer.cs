using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Server.Platform;
using Sched.Store;

namespace Sched.Server.Storage;

/// <summary>
/// Compacts the store's log, rate-limited, once enough of it is garbage. The disk space is freed only after two more
/// checkpoints, because the two retained checkpoints still refer to the old data.
/// </summary>
internal sealed partial class StoreTrimmer(
    StoreCheckpointPart store, EngineHost host, Action<CorruptRecordException> corruptionFound, ILogger logger)
        : IAsyncDisposable
{
    private const long CopiedBytesPerSecond = 20L << 20;
    private const long BytesPerCheckpoint = 256L << 20;
    private const int CheckpointsKept = 2;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CheckpointPause = TimeSpan.FromSeconds(30);

    // The maximum time between checks for garbage. Records also become garbage when their retention expires, so the log
    // is checked even if it has not grown.
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(5);

    private readonly SemaphoreSlim _gate = new(1, 1);
    private LogCompactor? _compactor;
    private PeriodicTask? _loop;
    private long _nextLookAt;
    private long _lookedAtBytes;
    private long _givenUp;
    private volatile int _checkpointsDue;
    private bool _wasSpaceShort;
    private long _checkpoint;
    private long _nextCheckpointAt;

    /// <summary>True while checkpoints are pending that will free disk space.</summary>
    public bool NeedsCheckpoint => _checkpointsDue > 0;

    /// <param name="isSpaceShort">True when the disk is almost full.</param>
    /// <param name="isOutOfSpace">True when the node must write nothing until space is freed.</param>
    /// <param name="log">Takes the checkpoints.</param>
    public void Start(Func<bool> isSpaceShort, Func<bool> isOutOfSpace, IClusterView log)
    {
        _loop = new PeriodicTask(
            Interval, token => isOutOfSpace() ? Task.CompletedTask : LookAsync(isSpaceShort(), log, token), logger);
        _loop.Start();
    }

    /// <summary>Waits for a running compaction to finish and blocks new ones until <see cref="Resume"/>.</summary>
    public void Suspend()
    {
        _gate.Wait();
        _compactor?.Dispose();
        _compactor = null;
    }

    public void Resume() => _gate.Release();

    public async ValueTask DisposeAsync()
    {
        await (_loop?.DisposeAsync() ?? ValueTask.CompletedTask);
        _compactor?.Dispose();
        _gate.Dispose();
    }

    private async Task LookAsync(bool isSpaceShort, IClusterView log, CancellationToken token)
    {
        // Before the first entry, and during a checkpoint installation, the engine cannot tell which records are live.
        if (!host.Read(static engine => engine.IsBootstrapped))
        {
            return;
        }

        if (isSpaceShort && !_wasSpaceShort)
        {
            // Take checkpoints to free space by truncating the Raft log. While submissions are rejected, nothing else
            // would trigger one.
            NeedCheckpoints(log);
        }

        _wasSpaceShort = isSpaceShort;

        // Compaction copies records before it frees space, so when space is low, take the pending checkpoints first.
        if (!(isSpaceShort && _checkpointsDue > 0) && TryCompact(isSpaceShort, token) is { } part)
        {
            Log.Shortened(logger, part.Bytes >> 20, part.NeededBytes >> 20);
            NoteGivenUp(part, isSpaceShort, log);
            await Task.Delay(TimeSpan.FromSeconds((double)part.NeededBytes / CopiedBytesPerSecond), token);
        }

        if (_checkpointsDue > 0 && Environment.TickCount64 >= _nextCheckpointAt)
        {
            _nextCheckpointAt = Environment.TickCount64 + (long)CheckpointPause.TotalMilliseconds;
            await MakeCheckpointAsync(log, token);
        }
    }

    private async Task MakeCheckpointAsync(IClusterView log, CancellationToken token)
    {
        var latest = await log.CheckpointAsync(token);
        if (latest > _checkpoint)
        {
            _checkpoint = latest;
            _checkpointsDue--;
        }
        else
        {
            // The log has too few new entries for a checkpoint. Retry soon: the leader appends entries when a node
            // needs a checkpoint.
            _nextCheckpointAt = 0;
        }
    }

    private void NeedCheckpoints(IClusterView log) =>
        (_checkpointsDue, _checkpoint) = (CheckpointsKept, log.LatestCheckpointIndex);

    private void NoteGivenUp(in CompactedRange part, bool isSpaceShort, IClusterView log)
    {
        _givenUp += part.Bytes;
        if (isSpaceShort || _givenUp >= BytesPerCheckpoint)
        {
            _givenUp = 0;
            NeedCheckpoints(log);
        }
    }

    private CompactedRange? TryCompact(bool isSpaceShort, CancellationToken token)
    {
        _gate.Wait(token);
        try
        {
            _compactor ??= store.Store.OpenCompactor(new EngineRecordLiveness(host));
            var hasGrown = _compactor.LogBytes - _lookedAtBytes >= LogCompactor.PartBytesDefault;
            if (!isSpaceShort && !hasGrown && Environment.TickCount64 < _nextLookAt)
            {
                return null;
            }

            var part = TryCompact(_compactor, isSpaceShort);
            _lookedAtBytes = _compactor.LogBytes;
            _nextLookAt = Environment.TickCount64 + (part is null ? (long)PauseMax.TotalMilliseconds : 0);
            return part;
        }
        finally
        {
            _gate.Release();
        }
    }

    // Skips a range that contains a corrupt record, because compacting it would erase the only evidence of the data
    // loss.
    private CompactedRange? TryCompact(LogCompactor compactor, bool isSpaceShort)
    {
        try
        {
            return compactor.TryCompact(isSpaceShort);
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
