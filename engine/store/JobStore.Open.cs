using FASTER.core;
using Sched.Store.Disk;
using Sched.Wire.Format;

namespace Sched.Store;

using Faster = FasterKV<RecordKey, SpanByte>;

/// <summary>Opens a store: empty, or from a checkpoint.</summary>
public sealed partial class JobStore
{
    // The number of log pages to load during recovery. Only the last page is needed immediately; the rest are loaded on
    // demand.
    private const int PagesToPreload = 1;

    // A third of a basic cloud volume. Only an index that would take too long is written faster.
    private const long IndexBytesPerSecond = 40L << 20;
    private const long MaxIndexWriteSeconds = 240;

    /// <summary>
    /// Opens the store from a checkpoint, or creates an empty store if none is given. Call
    /// <see cref="VerifyCheckpoint"/> on the checkpoint first. Creating an empty store deletes any existing store
    /// files. The checkpoint's own bytes never change, but the store overwrites those of newer checkpoints, so durably
    /// record which checkpoint was chosen before calling this.
    /// </summary>
    /// <param name="options">The store's settings.</param>
    /// <param name="directory">The store's directory.</param>
    /// <param name="checkpoint">The checkpoint; null for an empty store.</param>
    /// <param name="onFault">
    /// Called once, on any thread, if the store fails later; the node must then stop. Errors while opening are thrown
    /// instead, so that the caller can try another checkpoint.
    /// </param>
    public static JobStore Open(
        JobStoreOptions options, string directory, StoreCheckpoint? checkpoint, Action<string> onFault)
    {
        PrepareDirectory(directory, checkpoint);
        var shrink = checkpoint is null ? null : IndexShrinkPlan.TryCreate(options, directory, checkpoint);
        var latch = new FaultLatch();
        var hasher = new FileHasher(directory, checkpoint?.Files ?? []);
        var logFile = options.OpenFile(StoreDirectory.GetLogPath(directory));
        var logWriter = new HashingWriter(logFile, hasher)
        {
            // The checkpoint of an empty store has no log file.
            PreservedEndAddress =
                checkpoint?.LogEndAddress > checkpoint?.LogBeginAddress ? checkpoint.LogEndAddress : 0,
        };
        var log = new MonitoredDevice(logFile, logWriter, latch);
        var indexBytes = JobStoreOptions.BucketBytes
            * (checkpoint is null ? options.MinIndexBuckets : ComputeIndexBuckets(options, checkpoint));
        var pacer =
            new WritePacer(Math.Max(IndexBytesPerSecond, indexBytes / MaxIndexWriteSeconds), TimeProvider.System);
        var checkpointManager = new DeviceLogCommitCheckpointManager(
            new MonitoredDeviceFactory(latch, options.OpenFile, hasher, pacer),
            new DefaultCheckpointNamingScheme(StoreDirectory.GetCheckpointsDir(directory)),
            removeOutdated: false);
        if (checkpoint is not null
            && (shrink is not null || NeedsLargerIndex(options, checkpoint) || IsIndexStale(checkpoint)))
        {
            checkpoint = WithIndexRebuild(checkpoint, shrink?.BucketCount ?? ComputeIndexBuckets(options, checkpoint));
        }

        var faster =
            CreateFaster(options, checkpoint?.IndexBucketCount ?? options.MinIndexBuckets, log, checkpointManager);
        logWriter.GetReadOnlyAddress = () => faster.Log.SafeReadOnlyAddress;
        if (checkpoint is not null)
        {
            RecoverFromCheckpoint(faster, log, latch, checkpoint, shrink);
        }

        var checkpoints = new StoreCheckpointer(
            faster, checkpointManager, latch, hasher, directory, options.CheckpointTimeout, checkpoint);
        var store = new JobStore(
            latch, new HangDetector(latch, options.CallTimeout, () => log.CompletedWrites), log, faster, checkpoints,
            hasher, pacer)
        {
            SpikeCache = new SpikeCache(StoreDirectory.GetSpikesDir(directory), options.SpikeCacheLogger),
        };
        latch.SetFaultCallback(onFault);
        return store;
    }

    /// <summary>Deletes the files of a store that is not open.</summary>
    public static void Delete(string directory)
    {
        if (Directory.Exists(directory))
        {
            StoreDirectory.DeleteStoreFiles(directory);
        }
    }

    /// <summary>
    /// Verifies a checkpoint's files. Returns one message per problem; empty if the checkpoint can be opened.
    /// </summary>
    /// <param name="directory">The store's directory.</param>
    /// <param name="checkpoint">The checkpoint.</param>
    /// <param name="maxLogBytes">How many log bytes to verify by hash, newest first.</param>
    /// <param name="maxOtherFileBytes">The size up to which other files, such as the index, are hashed.</param>
    public static IReadOnlyList<string> VerifyCheckpoint(
        string directory, StoreCheckpoint checkpoint, long maxLogBytes = long.MaxValue,
        long maxOtherFileBytes = long.MaxValue) =>
        CheckpointFiles.VerifyFiles(directory, checkpoint, maxLogBytes, maxOtherFileBytes);

    // Growing an index in place would duplicate the entry of every record on disk, so it is rebuilt. It must shrink
    // only with an IndexShrinkPlan.
    private static bool NeedsLargerIndex(JobStoreOptions options, StoreCheckpoint checkpoint) =>
        ComputeIndexBuckets(options, checkpoint) > checkpoint.IndexBucketCount * 2;

    // FASTER reuses the overflow buckets of compacted records, but only a rebuild frees their memory.
    private static bool IsIndexStale(StoreCheckpoint checkpoint) =>
        checkpoint.IndexEntryCount > checkpoint.IndexBucketCount * JobStoreOptions.EntriesPerBucket
        && checkpoint.IndexEntryCount > 2 * checkpoint.MaxLiveIndexEntries;

    private static long ComputeIndexBuckets(JobStoreOptions options, StoreCheckpoint checkpoint) => Math.Max(
        Math.Max(options.MinIndexBuckets, checkpoint.IndexBucketCount),
        JobStoreOptions.ComputeIndexBuckets(checkpoint.MaxLiveIndexEntries));

    // Without an index token, FASTER rebuilds the index from the log, at five million records per second.
    private static StoreCheckpoint WithIndexRebuild(StoreCheckpoint checkpoint, long bucketCount) =>
        checkpoint with { IndexBucketCount = bucketCount, IndexToken = Guid.Empty };

    private static void PrepareDirectory(string directory, StoreCheckpoint? checkpoint)
    {
        if (checkpoint is not null)
        {
            // Check that the files exist, because FASTER treats a missing file as empty and would silently lose
            // records. The contents were already verified.
            var faults = VerifyCheckpoint(directory, checkpoint, maxLogBytes: -1);
            if (faults.Count > 0)
            {
                throw new StoreFailedException(
                    $"The store at index {checkpoint.AppliedIndex} is corrupt: {string.Join(' ', faults)}");
            }

            StoreDirectory.DeleteSpikeFiles(directory);
        }
        else if (Directory.Exists(directory))
        {
            StoreDirectory.DeleteStoreFiles(directory);
        }
        else
        {
            Directory.CreateDirectory(directory);
            CheckedFile.FsyncPath(Path.GetDirectoryName(Path.GetFullPath(directory))!);
        }
    }

    // FASTER's record locking is disabled, because the store has a single writer and never updates values in place.
    private static Faster CreateFaster(
        JobStoreOptions options, long indexBuckets, MonitoredDevice log, ICheckpointManager checkpointManager) =>
        new(
            indexBuckets,
            new LogSettings
            {
                LogDevice = log,
                PageSizeBits = StoreFormat.PageSizeBits,
                SegmentSizeBits = StoreFormat.SegmentSizeBits,
                MemorySizeBits = options.LogMemorySizeBits,
                MutableFraction = 0.5,
            },
            new CheckpointSettings { CheckpointManager = checkpointManager },
            comparer: new RecordKeyComparer(),
            concurrencyControlMode: ConcurrencyControlMode.None,
            logger: options.Logger);

    // Recovers on another thread, because FASTER may hang after a failed read.
    private static void RecoverFromCheckpoint(
        Faster faster, MonitoredDevice log, FaultLatch faultLatch, StoreCheckpoint checkpoint, IndexShrinkPlan? shrink)
    {
        var recovery = Task.Run(() =>
        {
            faster.Recover(checkpoint.IndexToken, checkpoint.LogToken, PagesToPreload);
            AppendRecords(faster, shrink?.ReadRecordsToAppend() ?? []);
        });
        try
        {
            Task.WaitAny(recovery, faultLatch.WhenTripped);
            faultLatch.ThrowIfTripped();
            recovery.GetAwaiter().GetResult();
            VerifyRecoveredLogIndex(faster, checkpoint);
        }
        catch (Exception fault) when (fault is FasterException or IOException)
        {
            if (recovery.IsCompleted)
            {
                faster.Dispose();
                log.Dispose();
            }

            throw new StoreFailedException(
                $"The store at index {checkpoint.AppliedIndex} cannot be opened: {fault.Message}", fault);
        }
    }

    private static unsafe void AppendRecords(
        Faster faster, IEnumerable<(RecordKey Key, ReadOnlyMemory<byte> Value)> records)
    {
        using var session = NewFasterSession(faster);
        foreach (var record in records)
        {
            fixed (byte* pointer = record.Value.Span)
            {
                var key = record.Key;
                var value = SpanByte.FromPointer(pointer, record.Value.Length);
                session.Upsert(ref key, ref value);
            }
        }
    }

    private static void VerifyRecoveredLogIndex(Faster faster, StoreCheckpoint checkpoint)
    {
        if (!StoreCheckpointer.EncodeCommitCookie(checkpoint.AppliedIndex).AsSpan()
            .SequenceEqual(faster.RecoveredCommitCookie))
        {
            throw new StoreFailedException("Its files belong to a different log index.");
        }
    }
}
