using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Binary layout: <c>overlap 1 | max concurrency varint | misfire 1 | misfire threshold ms varint | catch-up window ms
/// varint | max missed varint | missed interval ms varint | late after ms varint | jitter ms varint | max runs varint |
/// pause after failures varint | catch up 1 | fixed delay ms varint | calendar | moves 1 | times hash varint</c>.
/// </summary>
internal static class SchedulePolicyLayout
{
    /// <summary>An upper bound on the size of an encoded policy.</summary>
    public static int BytesOf(in SchedulePolicy rules) => 4 + (12 * 10) + (3 * (rules.Calendar?.Length ?? 0));

    public static void Write(IBufferWriter<byte> output, in SchedulePolicy rules)
    {
        output.WriteByte((byte)rules.Overlap);
        output.WriteVarint32(rules.ConcurrentMax);
        output.WriteByte((byte)rules.Misfire);
        output.WriteVarint64(rules.MisfireThresholdMs);
        output.WriteVarint64(rules.WindowMs);
        output.WriteVarint32(rules.MissedMax);
        output.WriteVarint64(rules.MissedIntervalMs);
        output.WriteVarint64(rules.LateAfterMs);
        output.WriteVarint64(rules.JitterMs);
        output.WriteVarint32(rules.RunsMax);
        output.WriteVarint32(rules.PauseAfterFailures);
        output.WriteBool(rules.CatchesUp);
        output.WriteVarint64(rules.FixedDelayMs);
        output.WriteString(rules.Calendar ?? "");
        output.WriteBool(rules.MovesOccurrences);
        output.WriteVarint64(rules.TimesHash);
    }

    // Initializers run top to bottom, so keep these lines in serialization order.
    public static SchedulePolicy Read(ref ByteReader input) => new()
    {
        Overlap = ReadOverlap(ref input),
        ConcurrentMax = input.ReadVarint32("concurrent runs"),
        Misfire = ReadMisfire(ref input),
        MisfireThresholdMs = input.ReadVarint64("misfire_threshold"),
        WindowMs = input.ReadVarint64("catchup_window"),
        MissedMax = input.ReadVarint32("missed occurrences"),
        MissedIntervalMs = input.ReadVarint64("missed interval"),
        LateAfterMs = input.ReadVarint64("late after"),
        JitterMs = input.ReadVarint64("jitter"),
        RunsMax = input.ReadVarint32("runs"),
        PauseAfterFailures = input.ReadVarint32("failures"),
        CatchesUp = input.ReadBool("catches up"),
        FixedDelayMs = input.ReadVarint64("fixed delay"),
        Calendar = input.ReadString("calendar") is { Length: > 0 } calendar ? calendar : null,
        MovesOccurrences = input.ReadBool("moves"),
        TimesHash = input.ReadVarint64("times hash"),
    };

    private static ScheduleOverlap ReadOverlap(ref ByteReader input)
    {
        var overlap = (ScheduleOverlap)input.ReadByte("overlap");
        return Enum.IsDefined(overlap) ? overlap : throw input.Corrupt("overlap", $"unknown value {(byte)overlap}");
    }

    private static ScheduleMisfire ReadMisfire(ref ByteReader input)
    {
        var misfire = (ScheduleMisfire)input.ReadByte("misfire");
        return Enum.IsDefined(misfire) ? misfire : throw input.Corrupt("misfire", $"unknown value {(byte)misfire}");
    }
}
