using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// The calendar part of a planning step: <c>revision varint | outcome of skipped 1 | n x (first ms varint | last ms
/// varint | count varint | is lower bound 1)</c>.
/// </summary>
internal static class CalendarPlanLayout
{
    private const int MinMergedBytes = 4;

    public static void Write(IBufferWriter<byte> output, CalendarPlan plan)
    {
        output.WriteVarint64(plan.CalendarRevision);
        output.WriteByte((byte)plan.SkippedOutcome);
        output.WriteVarint((uint)plan.MergedOccurrences.Length);
        foreach (var merged in plan.MergedOccurrences)
        {
            output.WriteVarint64(merged.FirstMs);
            output.WriteVarint64(merged.LastMs);
            output.WriteVarint32(merged.Count);
            output.WriteBool(merged.IsAtLeast);
        }
    }

    public static CalendarPlan Read(ref ByteReader input)
    {
        var plan = new CalendarPlan(input.ReadVarint64("calendar revision"))
        {
            SkippedOutcome = (ScheduleOutcome)input.ReadByte("outcome"),
            MergedOccurrences = new SkippedOccurrences[input.ReadCount(MinMergedBytes, "merged")],
        };
        foreach (ref var merged in plan.MergedOccurrences.AsSpan())
        {
            merged = new SkippedOccurrences(
                input.ReadVarint64("first merged"), input.ReadVarint64("last merged"), input.ReadVarint32("merged"),
                input.ReadBool("is lower bound"));
        }

        return Enum.IsDefined(plan.SkippedOutcome)
            ? plan
            : throw input.Corrupt("outcome", $"unknown value {(byte)plan.SkippedOutcome}");
    }
}
