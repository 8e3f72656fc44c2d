using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>Layout of a history page: <c>checksum 4 | version 1 | ended 8 | n x outcome reference 16</c>.</summary>
public static class OutcomePageLayout
{
    public const byte Version = 1;

    private const int FixedBytes = RecordChecksum.Bytes + 1 + 8;
    private const int EndBytes = 16;

    public static int LengthMax(in OutcomePage page) => FixedBytes + (page.Outcomes!.Length * EndBytes);

    /// <summary>Writes a record and returns its length.</summary>
    public static int Write(in OutcomePage page, Span<byte> value)
    {
        var writer = new RecordWriter(value, Version);
        writer.Int64(page.LastFinishedAtMs);
        foreach (var (high, low) in page.Outcomes!)
        {
            writer.UInt64(high);
            writer.UInt64(low);
        }

        return writer.Seal(RecordKey.OfEnds(page.PageNumber));
    }

    /// <summary>Reads a record. Returns false if it is corrupt or has another version.</summary>
    public static bool TryRead(RecordKey key, ReadOnlySpan<byte> value, out OutcomePage page)
    {
        var parser = new RecordParser(key, value, Version);
        var endedMs = parser.Int64();
        var ends = new OutcomeRef[parser.BytesLeft / EndBytes];
        for (var i = 0; i < ends.Length; i++)
        {
            ends[i] = new OutcomeRef(parser.UInt64(), parser.UInt64());
        }

        page = new OutcomePage((long)key.Low, endedMs, ends);
        return !parser.IsBroken && parser.BytesLeft == 0;
    }
}
