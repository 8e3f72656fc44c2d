using System.Numerics;
using FASTER.core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Sched.Store;

/// <summary>
/// Store settings that may differ from node to node. Page size and segment size are not configurable, because nodes
/// exchange store files and must agree on them.
/// </summary>
public sealed record JobStoreOptions
{
    internal const int BucketBytes = 64;

    // The target number of index entries per hash bucket. A bucket holds only seven entries and spills the rest into
    // overflow buckets, but an average of twelve used the least memory and CPU time in benchmarks.
    internal const int EntriesPerBucket = 12;

    // The number of index entries per job: one for its job record and one for its name record. Entries for results are
    // not counted, because retention limits their number.
    private const int IndexEntriesPerJob = 2;

    // FASTER opens a handle for each concurrent write of a segment, up to this many, and never closes it.
    internal const int MaxHandlesPerFile = 8;

    private const long SmallestIndexBytes = 4 << 20;

    /// <summary>Gives a 64 MB index.</summary>
    public const long DefaultExpectedJobs = 5_000_000;

    /// <summary>
    /// The number of jobs the index is initially sized for. A store that holds many more gets a larger index when it is
    /// opened, and an index that is far too large for both shrinks. Default: 5,000,000.
    /// </summary>
    public long ExpectedJobs { get; init; } = DefaultExpectedJobs;

    /// <summary>
    /// The size of the in-memory part of the log, as a power of two in bytes. The minimum is 26 (64 MB, or sixteen
    /// pages).
    /// </summary>
    public int LogMemorySizeBits
    {
        get => field == 0 ? (ExpectedJobs <= DefaultExpectedJobs ? StoreFormat.MinMemorySizeBits : 28) : field;
        init => field = Math.Max(value, StoreFormat.MinMemorySizeBits);
    }

    /// <summary>The minimum number of index buckets.</summary>
    public long MinIndexBuckets => ComputeIndexBuckets(Math.Max(0, ExpectedJobs) * IndexEntriesPerJob);

    /// <summary>A FASTER call without progress for this long is treated as a disk fault. Default: 10 s.</summary>
    public TimeSpan CallTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// A checkpoint that takes longer than this is treated as a disk fault. The default of 10 min leaves ample margin,
    /// because writing the largest index takes about four minutes.
    /// </summary>
    public TimeSpan CheckpointTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Receives FASTER's disk error messages.</summary>
    public ILogger Logger { get; init; } = NullLogger.Instance;

    /// <summary>Receives the failures of the spike cache's files.</summary>
    public ILogger SpikeCacheLogger { get; init; } = NullLogger.Instance;

    /// <summary>Settings for a laptop and for tests.</summary>
    public static JobStoreOptions SmallPreset => new() { ExpectedJobs = 10_000 };

    /// <summary>The size of a new store's index.</summary>
    public long MinIndexBytes => MinIndexBuckets * BucketBytes;

    /// <summary>These settings, with an index of at least this size.</summary>
    internal JobStoreOptions WithIndexBuckets(long buckets) => this with
    {
        ExpectedJobs = Math.Max(ExpectedJobs, buckets * EntriesPerBucket / IndexEntriesPerJob),
        LogMemorySizeBits = LogMemorySizeBits,
    };

    /// <summary>The number of hash buckets needed for the given number of index entries.</summary>
    internal static long ComputeIndexBuckets(long entries) => Math.Max(
        SmallestIndexBytes / BucketBytes, (long)BitOperations.RoundUpToPowerOf2((ulong)(entries / EntriesPerBucket)));

    /// <summary>Opens a file. Tests replace this to inject faults. Reads use the OS page cache.</summary>
    internal Func<string, IDevice> OpenFile { get; init; } = path => new SegmentDevice(
        new ManagedLocalStorageDevice(path, osReadBuffering: true) { ThrottleLimit = MaxHandlesPerFile });
}
