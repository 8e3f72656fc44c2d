using System.IO.Hashing;
using Sched.Server.Platform;
using Sched.Store.Disk;
using Sched.Wire.Format;

namespace Sched.Server.Storage;

/// <summary>
/// Finds the extents of one snapshot by their content, so that the next snapshot can refer to them. It exists only in
/// memory, and is built while the snapshot is written or loaded.
/// </summary>
internal sealed class SegmentIndex(int expectedExtents = 0)
{
    /// <summary>The directory of all segments, inside the data directory.</summary>
    public const string DirectoryName = "segments";

    // Tenants choose some of an extent's bytes, so they must not be able to predict its hash.
    private static readonly long Seed = (long)SecureRandom.NextUInt64();

    private readonly Dictionary<UInt128, ExtentReference> _extentsByHash = new(expectedExtents);
    private readonly List<long> _usedBytesBySegment = [];

    /// <summary>The segments, in the order of <see cref="ExtentReference.Segment"/>.</summary>
    public List<HashedFile> Files { get; } = [];

    public int ExtentCount => _extentsByHash.Count;

    public static UInt128 Hash(ReadOnlySpan<byte> extent) => XxHash128.HashToUInt128(extent, Seed);

    /// <summary>Adds a segment and returns its number.</summary>
    public int AddSegment(HashedFile file)
    {
        Files.Add(file);
        _usedBytesBySegment.Add(0);
        return Files.Count - 1;
    }

    public void AddExtent(UInt128 hash, in ExtentReference extent)
    {
        _extentsByHash[hash] = extent;
        _usedBytesBySegment[extent.Segment] += extent.Length;
    }

    public bool TryFind(UInt128 hash, out ExtentReference extent) => _extentsByHash.TryGetValue(hash, out extent);

    /// <summary>Whether the snapshot uses at least half of a segment.</summary>
    public bool IsMostlyUsed(int segment) => 2 * _usedBytesBySegment[segment] >= Files[segment].Length;
}
