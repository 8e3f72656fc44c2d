using Sched.Engine.Applier;
using Sched.Store;
using Sched.Store.Disk;

namespace Sched.Server.Storage;

/// <summary>
/// Copies the store's live records into a new generation while the node runs, and then switches to it. Nothing refers
/// to the new generation until the next checkpoint, so a crash only leaves files that the next start deletes.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="host">The engine that writes to it.</param>
/// <param name="runBetweenCheckpoints">Runs an action while no checkpoint is written or installed.</param>
internal sealed class StoreRewriter(
    StoreCheckpointPart store, EngineHost host, Func<Action, CancellationToken, Task> runBetweenCheckpoints)
{
    // How fast the copy gains on the store, which keeps growing.
    private const long GainBytesPerSecond = 40L << 20;

    // The switch copies this much while no entry is applied, which takes some tens of milliseconds.
    private const long MaxFinalBytes = 2L << 20;

    // A checkpoint syncs and hashes what has been copied. Otherwise the node's next checkpoint would have to do it all.
    private const long BytesPerCheckpoint = 256L << 20;

    /// <summary>Rewrites the store. Compaction must be suspended. After an exception, nothing has changed.</summary>
    /// <param name="splitsBlocks">See <see cref="StoreCopier.SplitsBlocks"/>.</param>
    /// <param name="throwIfBlocked">Called between steps, to end the rewrite.</param>
    /// <param name="token">Cancels the rewrite. It must be cancelled when the store is about to close.</param>
    /// <exception cref="Engine.CorruptRecordException">The store is corrupt.</exception>
    /// <exception cref="IOException">The copy cannot be written.</exception>
    public async Task RewriteAsync(bool splitsBlocks, Action throwIfBlocked, CancellationToken token)
    {
        token.ThrowIfCancellationRequested();
        try
        {
            var (source, target) = (store.Store, store.CreateNextStore());
            using var copier = host.Read(_ => source.OpenCopier(target, new EngineRecordLiveness(host)));
            copier.SplitsBlocks = splitsBlocks;
            await CatchUpAsync(source, copier, target, throwIfBlocked, token);
            await CheckpointAsync(target, withIndex: store.EstimateRewrite().MemoryBytes <= store.GetSpareBytes());
            await CatchUpAsync(source, copier, target, throwIfBlocked, token);
            await runBetweenCheckpoints(
                () =>
                {
                    // The store has grown if this had to wait for a checkpoint.
                    CopyRest(source, copier);
                    store.SwitchToNextStore(() => CopyRest(source, copier));
                },
                token);
            await source.WaitForAbandonedCheckpointAsync();
        }
        finally
        {
            store.CloseOtherStore();
        }
    }

    private void CopyRest(JobStore source, StoreCopier copier)
    {
        for (var end = ReadEndAddress(source); copier.Address < end;)
        {
            copier.CopyNext(end);
        }
    }

    private async Task CatchUpAsync(
        JobStore source, StoreCopier copier, JobStore target, Action throwIfBlocked, CancellationToken token)
    {
        var (throttle, checkpointedBytes) = (new IoThrottle(GainBytesPerSecond), target.BytesWritten);
        for (var end = ReadEndAddress(source); !copier.HasCopiedOldRecords || end - copier.Address > MaxFinalBytes;)
        {
            throwIfBlocked();
            var remaining = end - copier.Address;
            copier.CopyNext(end);
            if (target.BytesWritten - checkpointedBytes >= BytesPerCheckpoint)
            {
                await CheckpointAsync(target, withIndex: false);
                checkpointedBytes = target.BytesWritten;
            }

            await Task.Delay(throttle.RequiredDelay, token);
            end = ReadEndAddress(source);
            throttle.AddBytes(remaining - (end - copier.Address));
        }
    }

    // Between two entries, all records before the end are complete.
    private long ReadEndAddress(JobStore source) => host.Read(_ => source.BytesWritten);

    // Not cancellable, because FASTER cannot be closed during a checkpoint.
    private static async Task CheckpointAsync(JobStore target, bool withIndex)
    {
        target.BeginCheckpoint(index: 0, withIndex);
        var checkpoint = await target.CompleteCheckpointAsync(CancellationToken.None);
        if (checkpoint.Files.FirstOrDefault(static file => file.IsKnownCorrupt) is { } corrupt)
        {
            throw new IOException($"The copy of '{corrupt.Path}' has changed since it was written. Check the disk.");
        }

        target.DeleteCheckpointsExcept([checkpoint]);
    }
}
