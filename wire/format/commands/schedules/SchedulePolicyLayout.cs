using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>The layout of a schedule's policy in log entries and records.</summary>
internal static class SchedulePolicyLayout
{
    /// <summary>An upper bound on the size of an encoded policy.</summary>
    public static int BytesOf(in SchedulePolicy rules) => 4 + (12 * 10) + (3 * (rules.CalendarName?.Length ?? 0));

    public static void Write(IBufferWriter<byte> output, in SchedulePolicy rules) =>
        LayoutFields.Write(output, rules, Serialize);

    public static SchedulePolicy Read(ref ByteReader input) =>
        LayoutFields.Read(ref input, default(SchedulePolicy), Serialize);

    private static SchedulePolicy Serialize(ref LayoutFields fields, SchedulePolicy rules) => new()
    {
        Overlap = fields.SerializeEnum(rules.Overlap),
        MaxConcurrent = fields.SerializeVarint(rules.MaxConcurrent),
        Misfire = fields.SerializeEnum(rules.Misfire),
        MisfireThresholdMs = fields.SerializeVarint(rules.MisfireThresholdMs),
        CatchUpWindowMs = fields.SerializeVarint(rules.CatchUpWindowMs),
        MaxMissed = fields.SerializeVarint(rules.MaxMissed),
        CatchUpIntervalMs = fields.SerializeVarint(rules.CatchUpIntervalMs),
        LateAfterMs = fields.SerializeVarint(rules.LateAfterMs),
        JitterMs = fields.SerializeVarint(rules.JitterMs),
        MaxRuns = fields.SerializeVarint(rules.MaxRuns),
        PauseAfterFailures = fields.SerializeVarint(rules.PauseAfterFailures),
        CatchesUpOnResume = fields.Serialize(rules.CatchesUpOnResume),
        FixedDelayMs = fields.SerializeVarint(rules.FixedDelayMs),
        CalendarName = fields.Serialize(rules.CalendarName ?? "") is { Length: > 0 } calendar ? calendar : null,
        MovesOccurrences = fields.Serialize(rules.MovesOccurrences),
        FireTimesHash = fields.SerializeVarint(rules.FireTimesHash),
    };
}
