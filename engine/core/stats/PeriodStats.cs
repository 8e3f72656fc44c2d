namespace Sched.Engine;

/// <summary>The stats of an hour or day, as stored in <see cref="PeriodRecord.Data"/>.</summary>
/// <param name="Sum">The totals for the whole period.</param>
/// <param name="Quarters">The counts for each quarter hour; empty if the period is a day.</param>
public sealed record PeriodStats(JobStats Sum, WorkCounts[] Quarters)
{
    public const int QuartersPerHour = 4;

    private const int NumbersPerQuarter = 5;

    // The continuation bit of the varint encoding (seven bits per byte, low bits first). Varints are used because most
    // values are zero.
    private const int ContinuationBit = 0x80;

    /// <summary>Decodes the stats of a queue or namespace. The store has already verified the bytes.</summary>
    public static PeriodStats Read(ReadOnlySpan<byte> data)
    {
        JobStats sum = default;
        foreach (ref var number in sum.Numbers)
        {
            number = ReadNumber(ref data);
        }

        var quarters = new WorkCounts[data.IsEmpty ? 0 : QuartersPerHour];
        foreach (ref var quarter in quarters.AsSpan())
        {
            quarter.Started = ReadNumber(ref data);
            quarter.Succeeded = ReadNumber(ref data);
            quarter.Failed = ReadNumber(ref data);
            quarter.Dead = ReadNumber(ref data);
            quarter.Expired = ReadNumber(ref data);
        }

        return new PeriodStats(sum, quarters);
    }

    internal byte[] Write()
    {
        var sum = Sum;
        var numbers = new List<long>(sum.Numbers.Length + (QuartersPerHour * NumbersPerQuarter));
        numbers.AddRange(sum.Numbers);
        foreach (var quarter in Quarters)
        {
            numbers.AddRange([quarter.Started, quarter.Succeeded, quarter.Failed, quarter.Dead, quarter.Expired]);
        }

        var data = new List<byte>(numbers.Count * 2);
        foreach (var number in numbers)
        {
            var left = (ulong)number;
            for (; left >= ContinuationBit; left >>= 7)
            {
                data.Add((byte)(left | ContinuationBit));
            }

            data.Add((byte)left);
        }

        return [.. data];
    }

    private static long ReadNumber(ref ReadOnlySpan<byte> data)
    {
        ulong number = 0;
        for (var shift = 0; ; shift += 7)
        {
            var next = data[0];
            data = data[1..];
            number |= (ulong)(next & (ContinuationBit - 1)) << shift;
            if (next < ContinuationBit)
            {
                return (long)number;
            }
        }
    }
}
