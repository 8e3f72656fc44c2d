using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Binary layout: <c>time zone data version varint | n x step</c>. A step is <c>flags 1 | schedule varint | revision
/// varint | after ms varint | skipped range? | n x occurrence | job? | replaced ms varint? | (n x skipped day delta
/// varint)? | calendar part?</c> (<see cref="CalendarPlanLayout"/>).
/// A skipped range is <c>first ms varint | span ms varint | count varint</c>. An occurrence is <c>fire
/// time ms varint | due offset ms varint | kind 1 | day varint</c>. The job is present only if there are occurrences.
/// One occurrence takes about 38 bytes plus the job body. Times before the cluster's epoch are negative and take more
/// bytes.
/// </summary>
internal static class PlanOccurrencesLayout
{
    private const int IsLast = 1;
    private const int HasSkipped = 1 << 1;
    private const int IsAtLeast = 1 << 2;
    private const int Replaces = 1 << 3;
    private const int HasDays = 1 << 4;
    private const int HasCalendar = 1 << 5;
    private const int FlagsInUse = IsLast | HasSkipped | IsAtLeast | Replaces | HasDays | HasCalendar;

    private const int MinStepBytes = 1 + 1 + 1 + 1 + 1;
    private const int MinOccurrenceBytes = 1 + 1 + 1 + 1;

    public static void Write(IBufferWriter<byte> output, PlanOccurrences command)
    {
        output.WriteVarint32(command.Zones);
        output.WriteVarint((uint)command.Steps.Length);
        foreach (ref readonly var step in command.Steps.AsSpan())
        {
            Write(output, in step);
        }
    }

    public static PlanOccurrences Read(ref ByteReader input)
    {
        var zones = input.ReadVarint32("zones");
        var steps = new ScheduleStep[input.ReadCount(MinStepBytes, "steps")];
        for (var i = 0; i < steps.Length; i++)
        {
            steps[i] = ReadStep(ref input);
        }

        return new PlanOccurrences(steps) { Zones = zones };
    }

    private static void Write(IBufferWriter<byte> output, in ScheduleStep step)
    {
        var flags = (step.IsLast ? IsLast : 0) | (step.Skipped is null ? 0 : HasSkipped)
            | (step.Skipped is { IsAtLeast: true } ? IsAtLeast : 0) | (step.ReplacedFireTimeMs is null ? 0 : Replaces)
            | (step.SkippedDays is null ? 0 : HasDays) | (step.Calendar is null ? 0 : HasCalendar);
        output.WriteByte((byte)flags);
        output.WriteVarint64(step.Schedule);
        output.WriteVarint64(step.Revision);
        output.WriteVarint64(step.AfterMs);
        if (step.Skipped is { } skipped)
        {
            output.WriteVarint64(skipped.FirstMs);
            output.WriteVarint64(skipped.LastMs - skipped.FirstMs);
            output.WriteVarint32(skipped.Count);
        }

        output.WriteVarint((uint)step.Occurrences.Length);
        foreach (var occurrence in step.Occurrences)
        {
            output.WriteVarint64(occurrence.FireTimeMs);
            output.WriteVarint64(occurrence.DueMs - occurrence.FireTimeMs);
            output.WriteByte((byte)occurrence.Kind);
            output.WriteVarint32(occurrence.LocalEpochDay);
        }

        if (step.Occurrences.Length > 0)
        {
            NewJobLayout.Write(output, step.Job, queues: 1);
        }

        if (step.ReplacedFireTimeMs is { } replacedMs)
        {
            output.WriteVarint64(replacedMs);
        }

        if (step.SkippedDays is { } days)
        {
            WriteDays(output, days);
        }

        if (step.Calendar is { } calendar)
        {
            CalendarPlanLayout.Write(output, calendar);
        }
    }

    private static ScheduleStep ReadStep(ref ByteReader input)
    {
        var flags = input.ReadByte("step flags");
        if ((flags & ~FlagsInUse) != 0 || (flags & (HasSkipped | IsAtLeast)) == IsAtLeast)
        {
            throw input.Corrupt("step flags", $"{flags} is invalid");
        }

        var step = new ScheduleStep(
            input.ReadVarint64("schedule"),
            input.ReadVarint64("revision"),
            input.ReadVarint64("after"),
            (flags & HasSkipped) != 0 ? ReadSkipped(ref input, (flags & IsAtLeast) != 0) : null,
            ReadOccurrences(ref input),
            (flags & IsLast) != 0);
        step = step.Occurrences.Length > 0 ? step with { Job = NewJobLayout.Read(ref input, queues: 1) } : step;
        step = (flags & Replaces) != 0 ? step with { ReplacedFireTimeMs = input.ReadVarint64("replaced") } : step;
        step = (flags & HasDays) != 0 ? step with { SkippedDays = ReadDays(ref input) } : step;
        return (flags & HasCalendar) != 0 ? step with { Calendar = CalendarPlanLayout.Read(ref input) } : step;
    }

    private static void WriteDays(IBufferWriter<byte> output, int[] days)
    {
        output.WriteVarint((uint)days.Length);
        var before = 0;
        foreach (var day in days)
        {
            output.WriteVarint32(day - before);
            before = day;
        }
    }

    private static int[] ReadDays(ref ByteReader input)
    {
        var days = new int[input.ReadCount(1, "days")];
        var before = 0;
        foreach (ref var day in days.AsSpan())
        {
            before = day = before + input.ReadVarint32("day");
        }

        return days;
    }

    private static SkippedOccurrences ReadSkipped(ref ByteReader input, bool isAtLeast)
    {
        var firstMs = input.ReadVarint64("first skipped");
        return new SkippedOccurrences(
            firstMs, firstMs + input.ReadVarint64("last skipped"), input.ReadVarint32("skipped"), isAtLeast);
    }

    private static PlannedOccurrence[] ReadOccurrences(ref ByteReader input)
    {
        var occurrences = new PlannedOccurrence[input.ReadCount(MinOccurrenceBytes, "occurrences")];
        for (var i = 0; i < occurrences.Length; i++)
        {
            var fireTimeMs = input.ReadVarint64("fire time");
            occurrences[i] = new PlannedOccurrence(
                fireTimeMs, fireTimeMs + input.ReadVarint64("due"), (OccurrenceKind)input.ReadByte("kind"))
            {
                LocalEpochDay = input.ReadVarint32("day"),
            };
            if (!Enum.IsDefined(occurrences[i].Kind))
            {
                throw input.Corrupt("kind", $"unknown value {(byte)occurrences[i].Kind}");
            }
        }

        return occurrences;
    }
}
