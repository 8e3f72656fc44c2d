using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Layout of a name record, which maps a job ID to its sequence number: <c>checksum 4 | version 1 | seq 6 | content
/// hash 8 | id</c>. If the ID is a UUID, it is omitted because the record's key already contains it, and the record
/// takes 19 bytes.
/// </summary>
public static class NameRecordLayout
{
    public const byte Version = 1;

    private const int FixedBytes = RecordChecksum.Bytes + 1 + 6 + 8;

    public static int LengthMax(in NameRecord record) => FixedBytes + record.FullJobId.Length;

    /// <summary>Writes a record and returns its length.</summary>
    public static int Write(in NameRecord record, Span<byte> value)
    {
        var writer = new RecordWriter(value, Version);
        writer.UInt48(record.JobSeq);
        writer.UInt64(record.ContentHash);
        writer.Blob(record.FullJobId.Span);
        return writer.Seal(RecordKey.OfName(record.LookupKey));
    }

    /// <summary>Reads the run's sequence number from a value whose checksum was already verified.</summary>
    public static long SeqOf(ReadOnlySpan<byte> value) => RecordParser.SeqAtStart(value);

    /// <summary>
    /// Reads a record, and copies its contents. Returns false if it is corrupt or has another version.
    /// </summary>
    public static bool TryRead(RecordKey key, ReadOnlySpan<byte> value, out NameRecord record)
    {
        var parser = new RecordParser(key, value, Version);
        record = new NameRecord
        {
            LookupKey = key.Name,
            JobSeq = parser.UInt48(),
            ContentHash = parser.UInt64(),
            FullJobId = parser.Blob(parser.BytesLeft).ToArray(),
        };
        return !parser.IsBroken;
    }
}
