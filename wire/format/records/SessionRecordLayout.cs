using System.Text;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Layout of a session record: <c>checksum 4 | version 1 | namespace 4 | opened 8 | closed 8 | name length 2 | worker
/// name | worker version</c>.
/// </summary>
public static class SessionRecordLayout
{
    public const byte Version = 1;

    private const int FixedBytes = RecordChecksum.Bytes + 1 + 4 + (2 * 8) + 2;

    public static int LengthMax(in SessionRecord record) =>
        FixedBytes + Encoding.UTF8.GetMaxByteCount(record.WorkerName.Length + record.WorkerVersion.Length);

    /// <summary>Writes a record and returns its length.</summary>
    public static int Write(in SessionRecord record, Span<byte> value)
    {
        var writer = new RecordWriter(value, Version);
        writer.UInt32(record.NamespaceId);
        writer.Int64(record.OpenedMs);
        writer.Int64(record.ClosedMs);
        var name = Encoding.UTF8.GetBytes(record.WorkerName);
        writer.UInt16(name.Length);
        writer.Blob(name);
        writer.Blob(Encoding.UTF8.GetBytes(record.WorkerVersion));
        return writer.Seal(RecordKey.OfSession(record.Number));
    }

    /// <summary>Reads a record. Returns false if it is corrupt or has another version.</summary>
    public static bool TryRead(RecordKey key, ReadOnlySpan<byte> value, out SessionRecord record)
    {
        var parser = new RecordParser(key, value, Version);
        record = new SessionRecord
        {
            Number = (uint)key.Low,
            NamespaceId = parser.UInt32(),
            OpenedMs = parser.Int64(),
            ClosedMs = parser.Int64(),
            WorkerName = Encoding.UTF8.GetString(parser.Blob(parser.UInt16())),
            WorkerVersion = Encoding.UTF8.GetString(parser.Blob(parser.BytesLeft)),
        };
        return !parser.IsBroken;
    }
}
