using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Layout of the stats record for a completed period: <c>checksum 4 | version 1 | expires 8 | data</c>.
/// </summary>
public static class PeriodRecordLayout
{
    public const byte Version = 1;

    private const int FixedBytes = RecordChecksum.Bytes + 1 + 8;

    public static int LengthMax(in PeriodRecord record) => FixedBytes + record.SerializedStats.Length;

    /// <summary>Writes a record and returns its length.</summary>
    public static int Write(in PeriodRecord record, Span<byte> value)
    {
        var writer = new RecordWriter(value, Version);
        writer.Int64(record.ExpiresMs);
        writer.Blob(record.SerializedStats.Span);
        return writer.Seal(RecordKey.OfPeriod(record.Key));
    }

    /// <summary>Reads a record. Returns false if it is corrupt or has another version.</summary>
    public static bool TryRead(RecordKey key, ReadOnlySpan<byte> value, out PeriodRecord record)
    {
        var parser = new RecordParser(key, value, Version);
        record = new PeriodRecord(key.Period, parser.Int64(), parser.Blob(parser.BytesLeft).ToArray());
        return !parser.IsBroken;
    }
}
