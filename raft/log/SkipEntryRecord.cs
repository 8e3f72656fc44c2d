using System.Buffers.Binary;
using System.IO.Hashing;

namespace Sched.Raft;

/// <summary>
/// A log record that makes every node skip an earlier entry. The Raft library does not transmit an entry's kind, so
/// this record is recognized by its first bytes.
/// </summary>
/// <param name="SkippedIndex">The entry to skip.</param>
/// <param name="SkippedTerm">The term of that entry.</param>
/// <param name="SkippedAtMs">The cluster time of the leader's decision, in Unix milliseconds.</param>
/// <param name="RequestFingerprint">The hash of the failed request, used to reject its retries; 0 if unknown.</param>
/// <param name="IsForcedByOperator">True if an operator requested the skip, false if the policy decided.</param>
internal sealed record SkipEntryRecord(
    long SkippedIndex, long SkippedTerm, long SkippedAtMs, ulong RequestFingerprint, bool IsForcedByOperator)
{
    /// <summary>
    /// The layout: <c>mark 8 | index 8 | term 8 | at 8 | request 8 | record 8 | forced 1 | zeros 7 | hash 8</c>.
    /// </summary>
    public const int EncodedSize = 64;

    private const int ForcedFlagOffset = 48;
    private const int HashOffset = EncodedSize - sizeof(ulong);

    private static ReadOnlySpan<byte> MagicPrefix => "LEAVEOUT"u8;

    /// <summary>
    /// The log index of this skip record itself. In a log entry's bytes this field is 0, and it is filled in when the
    /// entry is read.
    /// </summary>
    public long OwnLogIndex { get; init; }

    /// <summary>Determines an entry's kind from its bytes.</summary>
    public static RecordKind DetectRecordKind(bool isMemberList, ReadOnlySpan<byte> entry) =>
        isMemberList ? RecordKind.MemberList
        : entry.IsEmpty ? RecordKind.TermStartNoOp
        : entry.StartsWith(MagicPrefix) ? RecordKind.SkipEntry
        : RecordKind.Commands;

    public byte[] Encode()
    {
        var bytes = new byte[EncodedSize];
        MagicPrefix.CopyTo(bytes);
        bytes[ForcedFlagOffset] = IsForcedByOperator ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(8), SkippedIndex);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(16), SkippedTerm);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(24), SkippedAtMs);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(32), RequestFingerprint);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(40), OwnLogIndex);
        BinaryPrimitives.WriteUInt64LittleEndian(
            bytes.AsSpan(HashOffset), XxHash3.HashToUInt64(bytes.AsSpan(0, HashOffset)));
        return bytes;
    }

    /// <summary>Reads the record at an index of the log.</summary>
    /// <exception cref="InvalidDataException">The record is corrupt.</exception>
    public static SkipEntryRecord DecodeAtIndex(long index, ReadOnlySpan<byte> bytes) =>
        Decode(bytes) with { OwnLogIndex = index };

    /// <exception cref="InvalidDataException">The record is corrupt.</exception>
    public static SkipEntryRecord Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length != EncodedSize
            || BinaryPrimitives.ReadUInt64LittleEndian(bytes[HashOffset..])
                != XxHash3.HashToUInt64(bytes[..HashOffset]))
        {
            throw new InvalidDataException("The log has a corrupt skip record.");
        }

        return new SkipEntryRecord(
            BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[24..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[32..]),
            bytes[ForcedFlagOffset] != 0)
        {
            OwnLogIndex = BinaryPrimitives.ReadInt64LittleEndian(bytes[40..]),
        };
    }
}
