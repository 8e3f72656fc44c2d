using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Layout of an attempt record: <c>checksum 4 | version 1 | seq 6 | outcome 1 | session 4 | leased 8 | ended 8 |
/// previous token 8 | detail</c>.
/// </summary>
public static class AttemptRecordLayout
{
    public const byte Version = 1;

    private const int FixedBytes = RecordChecksum.Bytes + 1 + 6 + 1 + 4 + (3 * 8);

    public static int LengthMax(in AttemptRecord record) => FixedBytes + record.ErrorMessage.Length;

    /// <summary>Writes a record and returns its length.</summary>
    public static int Write(in AttemptRecord record, Span<byte> value)
    {
        var writer = new RecordWriter(value, Version);
        writer.UInt48(record.RunSeq);
        writer.Byte((byte)record.Outcome);
        writer.UInt32(record.Session);
        writer.Int64(record.LeasedMs);
        writer.Int64(record.EndedMs);
        writer.Int64(record.PreviousToken.Value);
        writer.Blob(record.ErrorMessage.Span);
        return writer.Seal(RecordKey.OfAttempt(record.Token));
    }

    /// <summary>Reads the run's sequence number from a value whose checksum was already verified.</summary>
    public static long SeqOf(ReadOnlySpan<byte> value) => RecordParser.SeqAtStart(value);

    /// <summary>
    /// Reads a record, and copies its contents. Returns false if it is corrupt or has another version.
    /// </summary>
    public static bool TryRead(RecordKey key, ReadOnlySpan<byte> value, out AttemptRecord record)
    {
        var parser = new RecordParser(key, value, Version);
        record = new AttemptRecord
        {
            Token = new FencingToken((long)key.Low),
            RunSeq = parser.UInt48(),
            Outcome = (AttemptOutcome)parser.Byte(),
            Session = parser.UInt32(),
            LeasedMs = parser.Int64(),
            EndedMs = parser.Int64(),
            PreviousToken = new FencingToken(parser.Int64()),
            ErrorMessage = parser.Blob(parser.BytesLeft).ToArray(),
        };
        return !parser.IsBroken;
    }
}
