using System.Buffers.Binary;
using System.IO.Hashing;

namespace Sched.Raft;

/// <summary>
/// The header of a log file record. If a record's index is already in the log, the record replaces that entry and all
/// later ones.
/// </summary>
/// <param name="Kind">The record type.</param>
/// <param name="Index">The entry's index in the log.</param>
/// <param name="Term">The term of the leader that created the entry.</param>
/// <param name="FlushedPosition">
/// The position up to which the log had been flushed when the record was created. An unreadable record before this
/// position indicates corruption rather than a torn write.
/// </param>
/// <param name="CommitIndex">The node's commit index when the record was created.</param>
/// <param name="PayloadLength">The length of the entry, in bytes.</param>
internal readonly record struct LogRecord(
    RecordKind Kind, long Index, long Term, long FlushedPosition, long CommitIndex, int PayloadLength)
{
    /// <summary>
    /// The layout: <c>hash 8 | index 8 | term 8 | flushed 8 | commit 8 | length 4 | kind 1 | zeros 3 | entry</c>, then
    /// zeros up to a multiple of eight.
    /// </summary>
    public const int HeaderBytes = 48;

    private const int AlignmentBytes = 8;

    /// <summary>The size of the record in the file, in bytes.</summary>
    public int EncodedSize => GetEncodedSize(PayloadLength);

    public static int GetEncodedSize(int entryLength) =>
        (HeaderBytes + entryLength + AlignmentBytes - 1) & -AlignmentBytes;

    /// <summary>Encodes the record.</summary>
    /// <param name="position">The record's position, which is part of the hash.</param>
    /// <param name="entry">The entry's bytes.</param>
    public byte[] Encode(long position, ReadOnlySpan<byte> entry)
    {
        var bytes = new byte[EncodedSize];
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(8), Index);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(16), Term);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(24), FlushedPosition);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(32), CommitIndex);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(40), PayloadLength);
        bytes[44] = (byte)Kind;
        entry.CopyTo(bytes.AsSpan(HeaderBytes));
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, ComputeHash(bytes, position));
        return bytes;
    }

    /// <summary>
    /// Reads <see cref="FlushedPosition"/> from a possible record header, without validating the record.
    /// </summary>
    public static long ReadFlushedPosition(ReadOnlySpan<byte> bytes) =>
        BinaryPrimitives.ReadInt64LittleEndian(bytes[24..]);

    /// <summary>
    /// Decodes the record at the start of the buffer. Returns false if there is no complete, valid record.
    /// </summary>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, long position, out LogRecord record)
    {
        record = default;
        if (bytes.Length < HeaderBytes || bytes[44] is < (byte)RecordKind.Commands or > (byte)RecordKind.SkipEntry)
        {
            return false;
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(bytes[40..]);
        if (length < 0 || length > bytes.Length - HeaderBytes || GetEncodedSize(length) > bytes.Length
            || BinaryPrimitives.ReadUInt64LittleEndian(bytes) != ComputeHash(bytes[..GetEncodedSize(length)], position))
        {
            return false;
        }

        record = new LogRecord(
            (RecordKind)bytes[44],
            BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[24..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[32..]),
            length);
        return true;
    }

    private static ulong ComputeHash(ReadOnlySpan<byte> record, long position) =>
        XxHash3.HashToUInt64(record[sizeof(ulong)..], position);
}
