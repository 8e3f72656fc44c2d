using System.Buffers.Binary;
using FASTER.core;
using Sched.Store.Disk;
using Sched.Wire.Format;

namespace Sched.Store;

using Faster = FasterKV<RecordKey, SpanByte>;
using Session = ClientSession<RecordKey, SpanByte, Slot, Slot, long, RecordFunctions>;

/// <summary>
/// Takes store checkpoints at exact Raft log indexes, one at a time, and deletes files that no retained checkpoint
/// needs. Only <see cref="BeginCheckpoint"/> must run on the apply thread.
/// </summary>
internal sealed class StoreCheckpointer(
    Faster faster, ICheckpointManager checkpointManager, FaultLatch faultLatch, FileHasher hasher, string directory,
    TimeSpan checkpointTimeout, StoreCheckpoint? openedCheckpoint)
{
    // Replaying this much of the log takes about a second.
    private const long MinLogBytesPerIndexSave = 256L << 20;
    private const long SmallIndexBuckets = (16L << 20) / JobStoreOptions.BucketBytes;

    // All nodes write the same records, and must not all occupy their disks with a large index at the same time.
    private readonly double _logBytesPerIndexByte = 1.5 + Random.Shared.NextDouble();

    private volatile RunningCheckpoint? _runningCheckpoint;
    private volatile StoreCheckpoint? _lastCheckpoint = openedCheckpoint;

    // The newest hash index on disk, which the next checkpoint refers to. Without one, opening the store reads the
    // whole log.
    private volatile IndexFiles _latestIndexFiles = IndexFiles.FromCheckpoint(openedCheckpoint);

    // The end of the log when the hash index was last written or loaded.
    private long _indexSaveAddress = IndexFiles.FromCheckpoint(openedCheckpoint) == IndexFiles.None
        ? faster.Log.BeginAddress
        : faster.Log.TailAddress;

    /// <summary>The size of an index for the records of the last checkpoint.</summary>
    public long NeededIndexBuckets => JobStoreOptions.ComputeIndexBuckets(_lastCheckpoint?.MaxLiveIndexEntries ?? 0);

    /// <summary>
    /// Whether the log has grown by about twice the size of the hash index since that was written. The cost of writing
    /// it is then independent of the number of jobs. An index that does not fit is not written: it only speeds up
    /// opening.
    /// </summary>
    /// <param name="availableBytes">The disk space that the index may use.</param>
    public bool ShouldSaveIndex(long availableBytes)
    {
        var indexBytes = (faster.IndexSize + faster.OverflowBucketCount) * JobStoreOptions.BucketBytes;
        return indexBytes <= availableBytes && faster.Log.TailAddress - _indexSaveAddress
            >= Math.Max(MinLogBytesPerIndexSave, _logBytesPerIndexByte * indexBytes);
    }

    /// <summary>
    /// Begins a checkpoint that contains everything stored so far and nothing later. Returns as soon as the
    /// checkpoint's end address is fixed; the checkpoint is then written in the background.
    /// </summary>
    public void BeginCheckpoint(long index, bool withIndex, Session session)
    {
        // An abandoned checkpoint may be replaced once FASTER has finished with it.
        if (_runningCheckpoint is not null && faster.SystemState.Phase != Phase.REST)
        {
            throw new InvalidOperationException("A store checkpoint is still running.");
        }

        // The index may equal that of the previous checkpoint, because the caller retries if a step outside the store
        // failed.
        Invariant.Holds(index >= (_lastCheckpoint?.AppliedIndex ?? 0));

        // FASTER reads this value at the end of the checkpoint, so it must not change until then.
        faster.CommitCookie = EncodeCommitCookie(index);
        var begin = faster.Log.BeginAddress;
        var version = faster.CurrentVersion;
        if (!faster.TryInitiateHybridLogCheckpoint(out var token, CheckpointType.FoldOver))
        {
            throw new InvalidOperationException("Cannot start a checkpoint: another one is running.");
        }

        WaitForEndAddress(version, session);
        withIndex |= _latestIndexFiles == IndexFiles.None && faster.IndexSize <= SmallIndexBuckets;
        _runningCheckpoint = new RunningCheckpoint(index, token, _latestIndexFiles, begin, withIndex);
    }

    /// <summary>Waits until the checkpoint is complete, then syncs and hashes its files.</summary>
    public async Task<StoreCheckpoint> CompleteCheckpointAsync(CancellationToken cancellationToken)
    {
        var running = _runningCheckpoint
            ?? throw new InvalidOperationException("No store checkpoint has been started.");
        await WaitForFasterAsync(cancellationToken).ConfigureAwait(false);
        var checkpoint = CreateCheckpointMetadata(running);
        FsyncFiles(GetFilesToSync(checkpoint));
        faultLatch.ThrowIfTripped();
        _lastCheckpoint = checkpoint;
        if (running.ShouldWriteHashIndex)
        {
            _latestIndexFiles = await WriteHashIndexAsync(cancellationToken).ConfigureAwait(false);
            _indexSaveAddress = checkpoint.LogEndAddress;
        }

        _runningCheckpoint = null;
        return checkpoint;
    }

    /// <summary>
    /// Deletes everything that none of these checkpoints needs. Call this only once all their manifests are durable.
    /// </summary>
    public void DeleteCheckpointsExcept(IReadOnlyCollection<StoreCheckpoint> kept, MonitoredDevice log)
    {
        ArgumentOutOfRangeException.ThrowIfZero(kept.Count);

        var tokensKept = kept.SelectMany(each => new[] { each.LogToken, each.IndexToken }).ToHashSet();
        if (_runningCheckpoint is { } running)
        {
            tokensKept.Add(running.LogToken);
            tokensKept.Add(running.IndexFiles.Token);
        }

        // Keep the newest hash index for the next checkpoint.
        tokensKept.Add(_latestIndexFiles.Token);
        StoreDirectory.DeleteTokenDirsExcept(directory, tokensKept);
        log.DeleteSegmentsBefore(kept.Min(each => each.LogBeginAddress));
        hasher.ForgetDeletedFiles();
    }

    /// <summary>
    /// Stops using the hash index on disk if it is corrupt, so that later checkpoints are intact.
    /// </summary>
    public void DiscardIndexIfCorrupt()
    {
        if (_latestIndexFiles.Files.Any(file => CheckpointFiles.VerifyFile(directory, file, verifyHash: true) != null))
        {
            (_latestIndexFiles, _indexSaveAddress) = (IndexFiles.None, faster.Log.BeginAddress);
        }
    }

    /// <summary>Encodes a log index as the checkpoint's commit cookie.</summary>
    public static byte[] EncodeCommitCookie(long index)
    {
        var cookie = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(cookie, index);
        return cookie;
    }

    // Waits until FASTER has determined the checkpoint's end address. A record written before then would land below
    // that address, and recovery would have to modify the log. While another thread leaves a phase, FASTER marks it as
    // intermediate.
    private void WaitForEndAddress(long version, Session session)
    {
        while (faster.CurrentVersion == version
            || (faster.SystemState.Phase & ~Phase.INTERMEDIATE) is Phase.PREPARE or Phase.IN_PROGRESS)
        {
            session.Refresh();
            faultLatch.ThrowIfTripped();
        }

        session.Refresh();
    }

    // Writes the hash index as a separate FASTER checkpoint. A combined index and log checkpoint would block writes for
    // too long, because its end address is not known until the whole index is written.
    private async Task<IndexFiles> WriteHashIndexAsync(CancellationToken cancellationToken)
    {
        if (!faster.TryInitiateIndexCheckpoint(out var token))
        {
            throw new InvalidOperationException("Cannot write the index: a checkpoint is running.");
        }

        await WaitForFasterAsync(cancellationToken).ConfigureAwait(false);
        var files = hasher.HashTokenDirectory(StoreDirectory.GetIndexTokenDir(directory, token)).ToArray();
        FsyncFiles(files);
        faultLatch.ThrowIfTripped();
        return new IndexFiles(token, faster.EntryCount, files);
    }

    // Syncs the files. A failure stops the store instead of being retried, because the kernel drops the unwritten data
    // after a failed fsync, so a retry would succeed despite the data loss.
    private void FsyncFiles(IEnumerable<HashedFile> files)
    {
        try
        {
            CheckpointFiles.FsyncWithParents(directory, files);
        }
        catch (IOException fault)
        {
            faultLatch.Trip(fault.Message);
            faultLatch.ThrowIfTripped();
            throw;
        }
    }

    // FASTER never completes a checkpoint after a write error, so stop waiting on a disk fault or a timeout.
    public async Task WaitForFasterAsync(CancellationToken cancellationToken)
    {
        var done = Task.Run(() => faster.CompleteCheckpointAsync(CancellationToken.None).AsTask(), cancellationToken);
        try
        {
            await Task.WhenAny(done, faultLatch.WhenTripped).WaitAsync(checkpointTimeout, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            faultLatch.Trip($"a checkpoint did not complete within {checkpointTimeout}");
        }

        faultLatch.ThrowIfTripped();
        await done.ConfigureAwait(false);
    }

    private StoreCheckpoint CreateCheckpointMetadata(RunningCheckpoint running)
    {
        var final = ReadFinalAddress(running.LogToken);
        Invariant.Holds(final >= running.BeginAddress);
        var segments = hasher.HashLogSegments(running.BeginAddress, final);
        var logToken = hasher.HashTokenDirectory(StoreDirectory.GetLogTokenDir(directory, running.LogToken));
        return new StoreCheckpoint
        {
            AppliedIndex = running.AppliedIndex,
            LogToken = running.LogToken,
            IndexToken = running.IndexFiles.Token,
            LogBeginAddress = running.BeginAddress,
            LogEndAddress = final,
            IndexBucketCount = faster.IndexSize,
            IndexEntryCount = running.IndexFiles.EntryCount,
            Files = [.. segments, .. logToken, .. running.IndexFiles.Files],
        };
    }

    // Reads the checkpoint's end address from FASTER's metadata. The log's tail address cannot be used instead, because
    // more records may have been written since the end address was fixed.
    private long ReadFinalAddress(Guid logToken)
    {
        var info = new HybridLogRecoveryInfo();
        using var bytes = new MemoryStream(checkpointManager.GetLogCheckpointMetadata(logToken, null, false, -1));
        using var reader = new StreamReader(bytes);
        info.Initialize(reader);
        return info.finalLogicalAddress;
    }

    // Files unchanged since the last checkpoint are already durable.
    private IEnumerable<HashedFile> GetFilesToSync(StoreCheckpoint checkpoint)
    {
        var durable = _lastCheckpoint?.Files ?? [];
        return checkpoint.Files.Except(durable);
    }

    private sealed record RunningCheckpoint(
        long AppliedIndex, Guid LogToken, IndexFiles IndexFiles, long BeginAddress, bool ShouldWriteHashIndex);

    /// <summary>An index on disk. Its files never change.</summary>
    private sealed record IndexFiles(Guid Token, long EntryCount, IReadOnlyList<HashedFile> Files)
    {
        public static readonly IndexFiles None = new(Guid.Empty, 0, []);

        public static IndexFiles FromCheckpoint(StoreCheckpoint? checkpoint)
        {
            if (checkpoint is null || checkpoint.IndexToken == Guid.Empty)
            {
                return None;
            }

            var prefix = StoreDirectory.GetIndexPathPrefix(checkpoint.IndexToken);
            return new IndexFiles(
                checkpoint.IndexToken,
                checkpoint.IndexEntryCount,
                [.. checkpoint.Files.Where(file => file.Path.StartsWith(prefix, StringComparison.Ordinal))]);
        }
    }
}
