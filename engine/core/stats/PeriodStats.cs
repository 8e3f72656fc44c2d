namespace Sched.Engine;

/// <summary>The stats of an hour or day, as stored in <see cref="PeriodRecord.SerializedStats"/>.</summary>
/// <param name="Totals">The totals for the whole period.</param>
/// <param name="Quarters">The counts for each quarter hour; empty if the period is a day.</param>
public sealed record PeriodStats(JobStats Totals, WorkCounts[] Quarters)
{
    public const int QuartersPerHour = 4;

    private const int CountersPerQuarter = 5;

    // The continuation bit of the varint encoding (seven bits per byte, low bits first). Varints are used because most
    // values are zero.
    private const int VarintContinuationBit = 0x80;

    /// <summary>Decodes the stats of a queue or namespace. The store has already verified the bytes.</summary>
    public static PeriodStats Decode(ReadOnlySpan<byte> data)
    {
        JobStats sum = default;
        foreach (ref var number in sum.FieldsAsInt64Span)
        {
            number = ReadVarint(ref data);
        }

        var quarters = new WorkCounts[data.IsEmpty ? 0 : QuartersPerHour];
        foreach (ref var quarter in quarters.AsSpan())
        {
            quarter.StartedAttempts = ReadVarint(ref data);
            quarter.Succeeded = ReadVarint(ref data);
            quarter.FailedAttempts = ReadVarint(ref data);
            quarter.Dead = ReadVarint(ref data);
            quarter.Expired = ReadVarint(ref data);
        }

        return new PeriodStats(sum, quarters);
    }

    internal byte[] Encode()
    {
        var sum = Totals;
        var numbers = new List<long>(sum.FieldsAsInt64Span.Length + (QuartersPerHour * CountersPerQuarter));
        numbers.AddRange(sum.FieldsAsInt64Span);
        foreach (var quarter in Quarters)
        {
            numbers.AddRange(
                [quarter.StartedAttempts, quarter.Succeeded, quarter.FailedAttempts, quarter.Dead, quarter.Expired]);
        }

        var data = new List<byte>(numbers.Count * 2);
        foreach (var number in numbers)
        {
            var left = (ulong)number;
            for (; left >= VarintContinuationBit; left >>= 7)
            {
                data.Add((byte)(left | VarintContinuationBit));
            }

            data.Add((byte)left);
        }

        return [.. data];
    }

    private static long ReadVarint(ref ReadOnlySpan<byte> data)
    {
        ulong number = 0;
        for (var shift = 0; ; shift += 7)
        {
            var next = data[0];
            data = data[1..];
            number |= (ulong)(next & (VarintContinuationBit - 1)) << shift;
            if (next < VarintContinuationBit)
            {
                return (long)number;
            }
        }
    }
}
