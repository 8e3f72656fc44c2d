using Microsoft.Extensions.Logging;
using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>Takes checkpoints, one at a time, concurrently with applying entries.</summary>
internal sealed partial class Checkpointer(
    EngineStateMachine stateMachine, CheckpointStore checkpoints, CheckpointFetch fetch, DurableLog log,
    Func<bool> isPreviousInUse, RaftOptions options, FailStop failStop, ILogger logger)
    : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;
    private int _isStarted;

    /// <summary>
    /// Starts a checkpoint unless one is running. Returns immediately, because the caller holds the apply lock.
    /// </summary>
    public void Start()
    {
        if (Interlocked.Exchange(ref _isStarted, 1) == 0 && !_stopping.IsCancellationRequested)
        {
            _running = Task.Run(RunAsync);
        }
    }

    /// <summary>
    /// Takes a checkpoint of the current state and waits for it. Returns the index of the latest checkpoint, which may
    /// be an older one if nothing new was applied.
    /// </summary>
    public async Task<long> TakeAsync(CancellationToken token)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(token, _stopping.Token);
        await stateMachine.FilesGate.WaitAsync(linked.Token).ConfigureAwait(false);
        try
        {
            var startedAt = options.Time.GetTimestamp();
            if (stateMachine.TryBeginCheckpoint(
                options.Parts, options.CheckpointObserver.ReadDigest, log.LeaderTerm, out var pending))
            {
                // Flush first, so that the checkpoint is never ahead of the on-disk log. A majority can commit an entry
                // before this node has persisted it.
                log.Flush();
                Invariant.Holds(log.LastEntryIndex >= pending.Id.Index);
                await checkpoints.WriteAsync(pending, isPreviousInUse, linked.Token).ConfigureAwait(false);
                log.RemoveThrough(checkpoints.Current.Previous);

                // The node has caught up, so any partial download is no longer needed.
                await fetch.AbortAsync().ConfigureAwait(false);
                Log.Written(
                    logger, pending.Id.Index, options.Time.GetElapsedTime(startedAt).TotalSeconds,
                    pending.Pause.TotalMilliseconds, checkpoints.Current.Previous.Index);
                options.CheckpointObserver.OnCheckpointEnded(null);
            }

            return checkpoints.Current.Latest.Index;
        }
        catch (FsyncFailedException e)
        {
            failStop.Fail(e);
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
            stateMachine.FilesGate.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        await stateMachine.FilesGate.WaitAsync().ConfigureAwait(false);
        stateMachine.FilesGate.Release();
        _stopping.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            await TakeAsync(_stopping.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The node is shutting down. The next startup uses the existing checkpoints.
        }
        catch (Exception e)
        {
            Log.Failed(logger, e);
        }
        finally
        {
            Volatile.Write(ref _isStarted, 0);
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
