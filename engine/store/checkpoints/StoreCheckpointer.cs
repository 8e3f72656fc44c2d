using System.Buffers.Binary;
using FASTER.core;
using Sched.Store.Disk;
using Sched.Wire.Format;

namespace Sched.Store;

using Faster = FasterKV<RecordKey, SpanByte>;
using Session = ClientSession<RecordKey, SpanByte, Slot, Slot, long, RecordFunctions>;

/// <summary>
/// Takes store checkpoints at exact Raft log indexes, one at a time, and deletes files that no retained checkpoint
/// needs. Only <see cref="Begin"/> must run on the apply thread.
/// </summary>
internal sealed class StoreCheckpointer(
    Faster faster, ICheckpointManager tokens, FaultLatch faultLatch, string directory, TimeSpan checkpointMax,
    StoreCheckpoint? from)
{
    private volatile RunningCheckpoint? _running;
    private volatile StoreCheckpoint? _last = from;

    // The newest hash index on disk, which the next checkpoint refers to. Without one, opening the store reads the
    // whole log.
    private volatile IndexFiles _index = IndexFiles.Of(from);

    /// <summary>
    /// Begins a checkpoint that contains everything stored so far and nothing later. Returns as soon as the
    /// checkpoint's end address is fixed; the checkpoint is then written in the background.
    /// </summary>
    public void Begin(long index, bool withIndex, Session session)
    {
        // An abandoned checkpoint may be replaced once FASTER has finished with it.
        if (_running is not null && faster.SystemState.Phase != Phase.REST)
        {
            throw new InvalidOperationException("A store checkpoint is still running.");
        }

        // The index may equal that of the previous checkpoint, because the caller retries if a step outside the store
        // failed.
        Invariant.Holds(index >= (_last?.Index ?? 0));

        // FASTER reads this value at the end of the checkpoint, so it must not change until then.
        faster.CommitCookie = CookieOf(index);
        var begin = faster.Log.BeginAddress;
        var version = faster.CurrentVersion;
        if (!faster.TryInitiateHybridLogCheckpoint(out var token, CheckpointType.FoldOver))
        {
            throw new InvalidOperationException("Cannot start a checkpoint: another one is running.");
        }

        WaitForBoundary(version, session);
        _running = new RunningCheckpoint(index, token, _index, begin, withIndex || _index.Token == Guid.Empty);
    }

    /// <summary>Waits until the checkpoint is complete, then syncs and hashes its files.</summary>
    public async Task<StoreCheckpoint> CompleteAsync(CancellationToken cancellationToken)
    {
        var running = _running ?? throw new InvalidOperationException("No store checkpoint has been started.");
        await WaitAsync(cancellationToken).ConfigureAwait(false);
        var checkpoint = Describe(running);
        Sync(FilesToSync(checkpoint));
        faultLatch.ThrowIfTripped();
        _last = checkpoint;
        if (running.IsIndexDue)
        {
            _index = await WriteIndexAsync(cancellationToken).ConfigureAwait(false);
        }

        _running = null;
        return checkpoint;
    }

    /// <summary>
    /// Deletes everything that none of these checkpoints needs. Call this only once all their manifests are durable.
    /// </summary>
    public void KeepOnly(IReadOnlyCollection<StoreCheckpoint> kept, MonitoredDevice log)
    {
        ArgumentOutOfRangeException.ThrowIfZero(kept.Count);

        var tokensKept = kept.SelectMany(each => new[] { each.LogToken, each.IndexToken }).ToHashSet();
        if (_running is { } running)
        {
            tokensKept.Add(running.LogToken);
            tokensKept.Add(running.IndexFiles.Token);
        }

        // Keep the newest hash index for the next checkpoint.
        tokensKept.Add(_index.Token);
        StoreDirectory.DeleteTokensExcept(directory, tokensKept);
        log.DeleteSegmentsBefore(kept.Min(each => each.BeginAddress));
    }

    /// <summary>Encodes a log index as the checkpoint's commit cookie.</summary>
    public static byte[] CookieOf(long index)
    {
        var cookie = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(cookie, index);
        return cookie;
    }

    // Waits until FASTER has determined the checkpoint's end address. A record written before then would land below
    // that address, and recovery would have to modify the log.
    private void WaitForBoundary(long version, Session session)
    {
        while (faster.CurrentVersion == version || faster.SystemState.Phase is Phase.PREPARE or Phase.IN_PROGRESS)
        {
            session.Refresh();
            faultLatch.ThrowIfTripped();
        }

        session.Refresh();
    }

    // Writes the hash index as a separate FASTER checkpoint. A combined index and log checkpoint would block writes for
    // too long, because its end address is not known until the whole index is written.
    private async Task<IndexFiles> WriteIndexAsync(CancellationToken cancellationToken)
    {
        if (!faster.TryInitiateIndexCheckpoint(out var token))
        {
            throw new InvalidOperationException("Cannot write the index: a checkpoint is running.");
        }

        await WaitAsync(cancellationToken).ConfigureAwait(false);
        var files = CheckpointFiles.DescribeToken(directory, StoreDirectory.IndexToken(directory, token)).ToArray();
        Sync(files);
        faultLatch.ThrowIfTripped();
        return new IndexFiles(token, faster.EntryCount, files);
    }

    // Syncs the files. A failure stops the store instead of being retried, because the kernel drops the unwritten data
    // after a failed fsync, so a retry would succeed despite the data loss.
    private void Sync(IEnumerable<HashedFile> files)
    {
        try
        {
            CheckpointFiles.Sync(directory, files);
        }
        catch (IOException fault)
        {
            faultLatch.Trip(fault.Message);
            faultLatch.ThrowIfTripped();
            throw;
        }
    }

    // FASTER never completes a checkpoint after a write error, so stop waiting on a disk fault or a timeout.
    private async Task WaitAsync(CancellationToken cancellationToken)
    {
        var done = Task.Run(() => faster.CompleteCheckpointAsync(CancellationToken.None).AsTask(), cancellationToken);
        try
        {
            await Task.WhenAny(done, faultLatch.WhenTripped).WaitAsync(checkpointMax, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            faultLatch.Trip($"a checkpoint did not complete within {checkpointMax}");
        }

        faultLatch.ThrowIfTripped();
        await done.ConfigureAwait(false);
    }

    private StoreCheckpoint Describe(RunningCheckpoint running)
    {
        var final = FinalAddressOf(running.LogToken);
        Invariant.Holds(final >= running.BeginAddress);
        var segments = CheckpointFiles.DescribeLog(directory, running.BeginAddress, final, _last?.Files ?? []);
        var logToken = CheckpointFiles.DescribeToken(directory, StoreDirectory.LogToken(directory, running.LogToken));
        return new StoreCheckpoint
        {
            Index = running.Index,
            LogToken = running.LogToken,
            IndexToken = running.IndexFiles.Token,
            BeginAddress = running.BeginAddress,
            FinalAddress = final,
            IndexBuckets = faster.IndexSize,
            IndexEntries = running.IndexFiles.Entries,
            Files = [.. segments, .. logToken, .. running.IndexFiles.Files],
        };
    }

    // Reads the checkpoint's end address from FASTER's metadata. The log's tail address cannot be used instead, because
    // more records may have been written since the end address was fixed.
    private long FinalAddressOf(Guid logToken)
    {
        var info = new HybridLogRecoveryInfo();
        using var bytes = new MemoryStream(tokens.GetLogCheckpointMetadata(logToken, null, false, -1));
        using var reader = new StreamReader(bytes);
        info.Initialize(reader);
        return info.finalLogicalAddress;
    }

    // Files unchanged since the last checkpoint are already durable.
    private IEnumerable<HashedFile> FilesToSync(StoreCheckpoint checkpoint)
    {
        var durable = _last?.Files ?? [];
        return checkpoint.Files.Except(durable);
    }

    private sealed record RunningCheckpoint(
        long Index, Guid LogToken, IndexFiles IndexFiles, long BeginAddress, bool IsIndexDue);

    /// <summary>An index on disk. Its files never change.</summary>
    private sealed record IndexFiles(Guid Token, long Entries, IReadOnlyList<HashedFile> Files)
    {
        public static readonly IndexFiles None = new(Guid.Empty, 0, []);

        public static IndexFiles Of(StoreCheckpoint? checkpoint)
        {
            if (checkpoint is null || checkpoint.IndexToken == Guid.Empty)
            {
                return None;
            }

            var prefix = StoreDirectory.IndexPrefix(checkpoint.IndexToken);
            return new IndexFiles(
                checkpoint.IndexToken,
                checkpoint.IndexEntries,
                [.. checkpoint.Files.Where(file => file.Path.StartsWith(prefix, StringComparison.Ordinal))]);
        }
    }
}
