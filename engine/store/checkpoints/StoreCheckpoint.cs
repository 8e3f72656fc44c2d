using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using Sched.Engine;
using Sched.Store.Disk;

namespace Sched.Store;

/// <summary>
/// Describes a store checkpoint, which holds the records of all Raft log entries up to and including
/// <see cref="AppliedIndex"/>. The description is saved only in the Raft checkpoint manifest; the store itself does not
/// track which checkpoint is current.
/// </summary>
public sealed record StoreCheckpoint
{
    /// <summary>The last log entry whose records are included.</summary>
    public required long AppliedIndex { get; init; }

    public required Guid LogToken { get; init; }

    /// <summary>
    /// The FASTER token of the hash index checkpoint. The index may be older than this checkpoint, in which case
    /// recovery updates it by replaying the log written after it.
    /// </summary>
    public required Guid IndexToken { get; init; }

    private const int IndexOverloadFactor = 4;

    // The header, the key and the shortest value.
    private const int MinRecordBytes = 32;

    /// <summary>
    /// The log's begin address when the checkpoint started. Earlier data may be deleted once no older checkpoint is
    /// retained.
    /// </summary>
    public required long LogBeginAddress { get; init; }

    public required long LogEndAddress { get; init; }

    /// <summary>The number of buckets in the index. FASTER requires the same number when loading it.</summary>
    public required long IndexBucketCount { get; init; }

    /// <summary>The number of entries in the index when it was written, including those of compacted records.</summary>
    public required long IndexEntryCount { get; init; }

    /// <summary>An upper bound on how many of those entries still refer to a record.</summary>
    internal long MaxLiveIndexEntries => Math.Min(IndexEntryCount, (LogEndAddress - LogBeginAddress) / MinRecordBytes);

    /// <summary>
    /// True if the hash index is overloaded, so that reads have to probe several buckets. The index is enlarged the
    /// next time the store is opened.
    /// </summary>
    public bool IsIndexOverloaded =>
        IndexEntryCount > IndexBucketCount * JobStoreOptions.EntriesPerBucket * IndexOverloadFactor;

    public required IReadOnlyList<HashedFile> Files { get; init; }

    /// <summary>
    /// The size of the log segments from the one that contains an address to the end. Hashes cover whole segments, so
    /// this many bytes must be read to verify the log after that address.
    /// </summary>
    public long CountSegmentBytesFrom(long address) =>
        Math.Max(0, LogEndAddress - (address - (address % StoreFormat.SegmentBytes)));

    /// <summary>
    /// Serializes this description. The fields and their sizes in bytes are: <c>version 1 | page bits 1 | segment bits
    /// 1 | index 8 | log token 16 | index token 16 | begin 8 | final 8 | buckets 8 | entries 8 | files 4 | per file:
    /// length 8, hash 8, name length 2, name | CRC32C 4</c>.
    /// </summary>
    public byte[] ToBytes()
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream, Encoding.UTF8);
        writer.Write(StoreFormat.Version);
        writer.Write((byte)StoreFormat.PageSizeBits);
        writer.Write((byte)StoreFormat.SegmentSizeBits);
        writer.Write(AppliedIndex);
        writer.Write(LogToken.ToByteArray());
        writer.Write(IndexToken.ToByteArray());
        writer.Write(LogBeginAddress);
        writer.Write(LogEndAddress);
        writer.Write(IndexBucketCount);
        writer.Write(IndexEntryCount);
        writer.Write(Files.Count);
        foreach (var file in Files)
        {
            var name = Encoding.UTF8.GetBytes(file.Path);
            writer.Write(file.Length);
            writer.Write(file.Hash);
            writer.Write(checked((ushort)name.Length));
            writer.Write(name);
        }

        writer.Write(ComputeChecksum(stream.GetBuffer().AsSpan(0, (int)stream.Length)));
        return stream.ToArray();
    }

    /// <summary>
    /// Deserializes a checkpoint description. Throws if it is corrupt or was written with different format constants.
    /// </summary>
    public static StoreCheckpoint FromBytes(ReadOnlySpan<byte> bytes)
    {
        VerifyChecksum(bytes);
        using var stream = new MemoryStream(bytes.ToArray());
        using var reader = new BinaryReader(stream, Encoding.UTF8);
        ValidateFormatConstant("format version", StoreFormat.Version, reader.ReadByte());
        ValidateFormatConstant("page bits", StoreFormat.PageSizeBits, reader.ReadByte());
        ValidateFormatConstant("segment bits", StoreFormat.SegmentSizeBits, reader.ReadByte());
        return new StoreCheckpoint
        {
            AppliedIndex = reader.ReadInt64(),
            LogToken = new Guid(reader.ReadBytes(16)),
            IndexToken = new Guid(reader.ReadBytes(16)),
            LogBeginAddress = reader.ReadInt64(),
            LogEndAddress = reader.ReadInt64(),
            IndexBucketCount = reader.ReadInt64(),
            IndexEntryCount = reader.ReadInt64(),
            Files = ReadFiles(reader),
        };
    }

    private static HashedFile[] ReadFiles(BinaryReader reader)
    {
        var files = new HashedFile[reader.ReadInt32()];
        for (var i = 0; i < files.Length; i++)
        {
            var length = reader.ReadInt64();
            var hash = reader.ReadUInt64();
            var name = Encoding.UTF8.GetString(reader.ReadBytes(reader.ReadUInt16()));
            ValidateFilePath(name);
            files[i] = new HashedFile(name, length, hash);
        }

        return files;
    }

    // The checkpoint's metadata may come from another node, so guard against path traversal.
    private static void ValidateFilePath(string name)
    {
        if (HashedFile.EscapesBaseDirectory(name))
        {
            throw new StoreFailedException(
                $"The store's checkpoint references a file outside its directory: '{name}'.");
        }
    }

    private static void VerifyChecksum(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length <= sizeof(uint)
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes[^sizeof(uint)..])
                != ComputeChecksum(bytes[..^sizeof(uint)]))
        {
            throw new StoreFailedException("The store's checkpoint metadata is corrupt.");
        }
    }

    private static void ValidateFormatConstant(string what, int expected, int found)
    {
        if (expected != found)
        {
            throw new UnsupportedFormatException(
                $"The store was written with {what} {found}; this build uses {expected}.");
        }
    }

    private static uint ComputeChecksum(ReadOnlySpan<byte> bytes)
    {
        var crc = uint.MaxValue;
        foreach (var each in bytes)
        {
            crc = BitOperations.Crc32C(crc, each);
        }

        return ~crc;
    }
}
