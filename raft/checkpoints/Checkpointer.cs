using Microsoft.Extensions.Logging;
using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>Takes checkpoints, one at a time, concurrently with applying entries.</summary>
internal sealed partial class Checkpointer(
    EngineStateMachine stateMachine, CheckpointStore checkpoints, CheckpointFetcher fetch, DurableLog log,
    Func<TimeSpan, bool> isPreviousInUse, RaftOptions options, FailStop failStop, ILogger logger)
    : IAsyncDisposable
{
    // Bounds how long frequent backups can keep the log from being truncated.
    private static readonly TimeSpan MaxTruncationDelay = TimeSpan.FromMinutes(10);

    private readonly CancellationTokenSource _stopCancellation = new();
    private Task _checkpointTask = Task.CompletedTask;
    private int _isCheckpointRunning;
    private long _writtenAt = options.TimeProvider.GetTimestamp();
    private long _truncatedAt = options.TimeProvider.GetTimestamp();

    // A checkpoint truncates the log up to the latest one, which is too far if that is only moments old.
    private bool IsTooEarlyToTruncate =>
        options.TimeProvider.GetElapsedTime(_writtenAt) < options.CheckpointPolicy.MinInterval
        && options.TimeProvider.GetElapsedTime(_truncatedAt) < MaxTruncationDelay;

    /// <summary>
    /// Starts a checkpoint unless one is running. Returns immediately, because the caller holds the apply lock.
    /// </summary>
    public void StartInBackground()
    {
        if (Interlocked.Exchange(ref _isCheckpointRunning, 1) == 0 && !_stopCancellation.IsCancellationRequested)
        {
            _checkpointTask = Task.Run(RunBackgroundCheckpointAsync);
        }
    }

    /// <summary>
    /// Takes a checkpoint of the current state and waits for it. Returns the index of the latest checkpoint, which may
    /// be an older one if nothing new was applied.
    /// </summary>
    /// <param name="keepsRecentLog">
    /// Whether the log must keep what a regular checkpoint would: at least the minimum interval's entries.
    /// </param>
    /// <param name="token">Cancels the checkpoint.</param>
    public async Task<long> TakeCheckpointAsync(bool keepsRecentLog, CancellationToken token)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(token, _stopCancellation.Token);
        await stateMachine.CheckpointFilesLock.WaitAsync(linked.Token).ConfigureAwait(false);
        try
        {
            var startedAt = options.TimeProvider.GetTimestamp();
            if (stateMachine.TryBeginCheckpoint(
                options.CheckpointParts, options.CheckpointObserver.ReadStateDigest, log.LeaderTerm, out var pending))
            {
                // Flush first, so that the checkpoint is never ahead of the on-disk log. A majority can commit an entry
                // before this node has persisted it.
                log.Flush();
                Invariant.Holds(log.LastEntryIndex >= pending.Id.Index);
                var (keepsPrevious, replaced) = (keepsRecentLog && IsTooEarlyToTruncate, checkpoints.Current.Latest);
                await WriteAndReportCorruptionAsync(pending, keepsPrevious, linked.Token).ConfigureAwait(false);
                _writtenAt = startedAt;
                _truncatedAt = !keepsPrevious && checkpoints.Current.Previous == replaced ? startedAt : _truncatedAt;
                log.CompactThrough(checkpoints.Current.Previous);

                // The node has caught up, so any partial download is no longer needed.
                await fetch.AbortAsync().ConfigureAwait(false);
                Log.Written(
                    logger, pending.Id.Index, options.TimeProvider.GetElapsedTime(startedAt).TotalSeconds,
                    pending.CaptureDuration.TotalMilliseconds, checkpoints.Current.Previous.Index);
                options.CheckpointObserver.OnCheckpointEnded(null);
            }

            return checkpoints.Current.Latest.Index;
        }
        catch (FsyncFailedException e)
        {
            failStop.TerminateProcess(e);
            throw;
        }
        catch (Exception e) when (!linked.IsCancellationRequested)
        {
            // The existing checkpoints are unchanged. The next attempt writes new files.
            options.CheckpointObserver.OnCheckpointEnded(e);
            throw;
        }
        finally
        {
            stateMachine.CheckpointFilesLock.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopCancellation.CancelAsync().ConfigureAwait(false);
        await _checkpointTask.ConfigureAwait(false);
        await stateMachine.CheckpointFilesLock.WaitAsync().ConfigureAwait(false);
        stateMachine.CheckpointFilesLock.Release();
        _stopCancellation.Dispose();
    }

    private async Task WriteAndReportCorruptionAsync(
        PendingCheckpoint pending, bool keepsPrevious, CancellationToken token)
    {
        try
        {
            var sinceTruncation = options.TimeProvider.GetElapsedTime(_truncatedAt);
            await checkpoints.WriteAsync(pending, () => keepsPrevious || isPreviousInUse(sinceTruncation), token)
                .ConfigureAwait(false);
        }
        finally
        {
            if (checkpoints.LastCorruption is { } corruption)
            {
                options.CheckpointObserver.OnFilesChecked(corruption);
            }
        }
    }

    private async Task RunBackgroundCheckpointAsync()
    {
        try
        {
            await TakeCheckpointAsync(keepsRecentLog: false, _stopCancellation.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_stopCancellation.IsCancellationRequested)
        {
            // The node is shutting down. The next startup uses the existing checkpoints.
        }
        catch (Exception e)
        {
            Log.Failed(logger, e);
        }
        finally
        {
            Volatile.Write(ref _isCheckpointRunning, 0);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information,
            "Wrote checkpoint {Latest}. It took {Seconds:0.0} s and blocked writes for {Pause:0.0} ms. The log "
            + "now begins after checkpoint {Previous}.")]
        public static partial void Written(ILogger logger, long latest, double seconds, double pause, long previous);

        [LoggerMessage(2, LogLevel.Error, "The checkpoint failed. The node will try again when the next one is due.")]
        public static partial void Failed(ILogger logger, Exception error);
    }
}
