using System.Text;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Layout of a value record: <c>checksum 4 | version 1 | status 1 | name length 2 | name | value</c>.
/// </summary>
public static class ValueRecordLayout
{
    public const byte Version = 1;

    private const int FixedBytes = RecordChecksum.Bytes + 1 + 1 + 2;

    public static int LengthMax(in ValueRecord record) =>
        FixedBytes + Encoding.UTF8.GetByteCount(record.Name ?? "") + record.Value.Length;

    /// <summary>Writes a record and returns its length.</summary>
    public static int Write(in ValueRecord record, Span<byte> value)
    {
        var name = Encoding.UTF8.GetBytes(record.Name ?? "");
        var writer = new RecordWriter(value, Version);
        writer.Byte((byte)record.Status);
        writer.UInt16(name.Length);
        writer.Blob(name);
        writer.Blob(record.Value.Span);
        return writer.Seal(RecordKey.OfValue(record.Key));
    }

    /// <summary>
    /// Reads a record, and copies its contents. Returns false if it is corrupt or has another version.
    /// </summary>
    public static bool TryRead(RecordKey key, ReadOnlySpan<byte> value, out ValueRecord record) =>
        TryRead(key, value, int.MaxValue, out record);

    /// <summary>Reads a record, and copies at most this many bytes of its value.</summary>
    public static bool TryRead(RecordKey key, ReadOnlySpan<byte> value, int maxBytes, out ValueRecord record)
    {
        var parser = new RecordParser(key, value, Version);
        var (status, name) = ((StepStatus)parser.Byte(), Encoding.UTF8.GetString(parser.Blob(parser.UInt16())));
        var whole = parser.Blob(parser.BytesLeft);
        var omitted = Math.Max(0, whole.Length - maxBytes);
        record = new(key.Value, whole[..^omitted].ToArray()) { Name = name, Status = status, OmittedBytes = omitted };
        return !parser.IsBroken;
    }
}
