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

    /// <summary>
    /// Opens the store from a checkpoint, or creates an empty store if none is given. Call <see cref="Verify"/> on the
    /// checkpoint first. Creating an empty store deletes any existing store files. Opening an older checkpoint modifies
    /// files that newer checkpoints depend on, so durably record which checkpoint was chosen before calling this.
    /// </summary>
    /// <param name="options">The store's settings.</param>
    /// <param name="directory">The store's directory.</param>
    /// <param name="from">The checkpoint; null for an empty store.</param>
    /// <param name="failed">
    /// Called once, on any thread, if the store fails later; the node must then stop. Errors while opening are thrown
    /// instead, so that the caller can try another checkpoint.
    /// </param>
    public static JobStore Open(JobStoreOptions options, string directory, StoreCheckpoint? from, Action<string> failed)
    {
        PrepareDirectory(directory, from);
        var latch = new FaultLatch();
        var log = new MonitoredDevice(options.OpenFile(StoreDirectory.Log(directory)), latch);
        var tokens = new DeviceLogCommitCheckpointManager(
            new MonitoredFactory(latch, options.OpenFile),
            new DefaultCheckpointNamingScheme(StoreDirectory.Checkpoints(directory)),
            removeOutdated: false);
        from = from is not null && NeedsIndexResize(options, from) ? WithNewIndex(options, from) : from;
        var faster = NewFaster(options, from?.IndexBuckets ?? options.IndexBucketsMin, log, tokens);
        if (from is not null)
        {
            Recover(faster, log, latch, from);
        }

        var checkpoints = new StoreCheckpointer(faster, tokens, latch, directory, options.CheckpointMax, from);
        var store = new JobStore(latch, new HangDetector(latch, options.CallMax), log, faster, checkpoints);
        latch.Arm(failed);
        return store;
    }

    /// <summary>Deletes the files of a store that is not open.</summary>
    public static void Delete(string directory)
    {
        if (Directory.Exists(directory))
        {
            StoreDirectory.Clear(directory);
        }
    }

    /// <summary>
    /// Verifies a checkpoint's files. Returns one message per problem; empty if the checkpoint can be opened.
    /// </summary>
    /// <param name="directory">The store's directory.</param>
    /// <param name="checkpoint">The checkpoint.</param>
    /// <param name="logBytesMax">How many log bytes to verify by hash, newest first.</param>
    public static IReadOnlyList<string> Verify(
        string directory, StoreCheckpoint checkpoint, long logBytesMax = long.MaxValue) =>
        CheckpointFiles.FindFaults(directory, checkpoint, logBytesMax);

    /// <summary>
    /// Recomputes a checkpoint's file hashes after another checkpoint, <paramref name="opened"/>, was opened in the
    /// same directory. Opening rewrites the last sector of their shared log.
    /// </summary>
    public static StoreCheckpoint AfterOpening(string directory, StoreCheckpoint checkpoint, StoreCheckpoint opened) =>
        checkpoint with { Files = CheckpointFiles.Rehash(directory, checkpoint, opened.LastPage) };

    // Whether the hash index must be rebuilt at a different size. FASTER cannot shrink an index in place, and growing
    // it duplicates the index entry of every on-disk record.
    private static bool NeedsIndexResize(JobStoreOptions options, StoreCheckpoint checkpoint)
    {
        var buckets = BucketsFor(options, checkpoint);
        return buckets > checkpoint.IndexBuckets * 2 || buckets < checkpoint.IndexBuckets / 4;
    }

    private static long BucketsFor(JobStoreOptions options, StoreCheckpoint checkpoint) =>
        Math.Max(options.IndexBucketsMin, JobStoreOptions.BucketsFor(checkpoint.IndexEntries));

    // Without an index token, FASTER rebuilds the index from the log, at five million records per second.
    private static StoreCheckpoint WithNewIndex(JobStoreOptions options, StoreCheckpoint checkpoint) =>
        checkpoint with { IndexBuckets = BucketsFor(options, checkpoint), IndexToken = Guid.Empty };

    private static void PrepareDirectory(string directory, StoreCheckpoint? from)
    {
        if (from is not null)
        {
            // Check that the files exist, because FASTER treats a missing file as empty and would silently lose
            // records. The contents were already verified.
            var faults = Verify(directory, from, logBytesMax: -1);
            if (faults.Count > 0)
            {
                throw new StoreFailedException(
                    $"The store at index {from.Index} is corrupt: {string.Join(' ', faults)}");
            }
        }
        else if (Directory.Exists(directory))
        {
            StoreDirectory.Clear(directory);
        }
        else
        {
            Directory.CreateDirectory(directory);
            CheckedFile.FsyncPath(Path.GetDirectoryName(Path.GetFullPath(directory))!);
        }
    }

    // FASTER's record locking is disabled, because the store has a single writer and never updates values in place.
    private static Faster NewFaster(
        JobStoreOptions options, long indexBuckets, MonitoredDevice log, ICheckpointManager tokens) =>
        new(
            indexBuckets,
            new LogSettings
            {
                LogDevice = log,
                PageSizeBits = StoreFormat.PageBits,
                SegmentSizeBits = StoreFormat.SegmentBits,
                MemorySizeBits = options.MemoryBits,
                MutableFraction = 0.5,
            },
            new CheckpointSettings { CheckpointManager = tokens },
            comparer: new RecordKeyComparer(),
            concurrencyControlMode: ConcurrencyControlMode.None,
            logger: options.Logger);

    // Recovers on another thread, because FASTER may hang after a failed read.
    private static void Recover(Faster faster, MonitoredDevice log, FaultLatch faultLatch, StoreCheckpoint from)
    {
        var recovery = Task.Run(() =>
        {
            faster.Recover(from.IndexToken, from.LogToken, PagesToPreload);
            RewriteLastSector(faster);
        });
        try
        {
            Task.WaitAny(recovery, faultLatch.WhenTripped);
            faultLatch.ThrowIfTripped();
            recovery.GetAwaiter().GetResult();
            CheckIndex(faster, from);
        }
        catch (Exception fault) when (fault is FasterException or StoreFailedException)
        {
            if (recovery.IsCompleted)
            {
                faster.Dispose();
                log.Dispose();
            }

            throw new StoreFailedException($"The store at index {from.Index} cannot be opened: {fault.Message}", fault);
        }
    }

    // Forces a flush of the log's last sector by appending a dummy record. Recovery changes record flags in memory, and
    // FASTER would otherwise flush them at some later time, altering a sector that a checkpoint has already hashed.
    private static unsafe void RewriteLastSector(Faster faster)
    {
        using var session = NewSession(faster);
        var key = RecordKey.OfOpening;
        var nothing = 0L;
        var value = SpanByte.FromPointer((byte*)&nothing, sizeof(long));
        session.Upsert(ref key, ref value);
        faster.Log.ShiftReadOnlyAddress(faster.Log.TailAddress, wait: true);
    }

    private static void CheckIndex(Faster faster, StoreCheckpoint from)
    {
        if (!StoreCheckpointer.CookieOf(from.Index).AsSpan().SequenceEqual(faster.RecoveredCommitCookie))
        {
            throw new StoreFailedException("Its files belong to a different log index.");
        }
    }
}
