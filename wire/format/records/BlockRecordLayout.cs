using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Layout of a <see cref="BlockRecord"/>: <c>checksum 4 | version 1 | first seq varint | namespace varint | queue
/// varint | due ms varint | submitted ms varint | first name key 16 | block</c>.
/// </summary>
public static class BlockRecordLayout
{
    public const byte Version = 1;

    private const int MaxFixedBytes = RecordChecksum.Bytes + 1 + (5 * 10) + 16;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _buffer;

    public static int LengthMax(in BlockRecord record) => MaxFixedBytes + JobBlockLayout.LengthMax(record.Jobs);

    public static int Write(RecordKey key, in BlockRecord record, Span<byte> value)
    {
        var output = _buffer ??= new ArrayBufferWriter<byte>();
        output.ResetWrittenCount();
        output.WriteVarint64(record.FirstSeq);
        output.WriteVarint32((int)record.NamespaceId);
        output.WriteVarint32((int)record.QueueId);
        output.WriteVarint64(record.DueMs);
        output.WriteVarint64(record.SubmittedMs);
        output.WriteUInt64(record.FirstIdKey.High);
        output.WriteUInt64(record.FirstIdKey.Low);
        JobBlockLayout.Write(output, record.Jobs);
        var writer = new RecordWriter(value, Version);
        writer.Blob(output.WrittenSpan);
        return writer.Seal(key);
    }

    /// <summary>
    /// Reads a record, and copies its contents. Returns false if it is corrupt or has another version.
    /// </summary>
    public static bool TryRead(RecordKey key, ReadOnlySpan<byte> value, out BlockRecord record)
    {
        record = default;
        var parser = new RecordParser(key, value, Version);
        if (parser.IsBroken)
        {
            return false;
        }

        var input = new ByteReader(parser.Blob(parser.BytesLeft).ToArray(), "Block record");
        try
        {
            record = new BlockRecord
            {
                FirstSeq = input.ReadVarint64("first seq"),
                NamespaceId = (uint)input.ReadVarint32("namespace"),
                QueueId = (uint)input.ReadVarint32("queue"),
                DueMs = input.ReadVarint64("due"),
                SubmittedMs = input.ReadVarint64("submitted"),
                FirstIdKey = new NameKey(input.ReadUInt64("first name"), input.ReadUInt64("first name")),
                Jobs = JobBlockLayout.Read(ref input),
            };
            input.ExpectEnd();
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
    }
}
