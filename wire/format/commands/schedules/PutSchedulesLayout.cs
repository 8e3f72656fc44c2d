using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Binary layout: <c>namespace | call varint | queues | n x (flags 1 | name | revision varint | job | policy |
/// definition | backfill after ms varint? | (version varint | owner 8)?)</c>, with one group per schedule.
/// </summary>
internal static class PutSchedulesLayout
{
    private const int IsPaused = 1;
    private const int IsBackfill = 1 << 1;
    private const int HasVersion = 1 << 2;
    private const int FlagsInUse = IsPaused | IsBackfill | HasVersion;

    /// <summary>
    /// The minimum schedule size: flags, an empty name, revision, job, policy and an empty definition.
    /// </summary>
    private const int MinScheduleBytes = 1 + 1 + 1 + NewJobLayout.MinBytes + 10 + 1;

    public static void Write(IBufferWriter<byte> output, PutSchedules command)
    {
        output.WriteString(command.Namespace);
        output.WriteVarint64(command.Call);
        output.WriteStrings(command.Queues);
        output.WriteVarint((uint)command.Schedules.Length);
        foreach (ref readonly var schedule in command.Schedules.AsSpan())
        {
            var flags = (schedule.IsPaused ? IsPaused : 0) | (schedule.BackfillAfterMs is null ? 0 : IsBackfill)
                | (schedule.Version == 0 ? 0 : HasVersion);
            output.WriteByte((byte)flags);
            output.WriteBytes(schedule.Name.Span);
            output.WriteVarint64(schedule.Revision);
            NewJobLayout.Write(output, schedule.Job, command.Queues.Length);
            SchedulePolicyLayout.Write(output, schedule.Rules);
            output.WriteBytes(schedule.Definition.Span);
            if (schedule.BackfillAfterMs is { } afterMs) { output.WriteVarint64(afterMs); }
            if (schedule.Version != 0)
            {
                output.WriteVarint64(schedule.Version);
                output.WriteInt64(schedule.VersionOwner);
            }
        }
    }

    public static PutSchedules Read(ref ByteReader input)
    {
        var ns = input.ReadString("namespace");
        var call = input.ReadVarint64("call");
        var queues = input.ReadStrings("queues");
        var schedules = new ScheduleSpec[input.ReadCount(MinScheduleBytes, "schedules")];
        for (var i = 0; i < schedules.Length; i++)
        {
            schedules[i] = ReadSchedule(ref input, queues.Length);
        }

        return new PutSchedules(ns, queues, schedules) { Call = call };
    }

    private static ScheduleSpec ReadSchedule(ref ByteReader input, int queues)
    {
        var flags = input.ReadByte("schedule flags");
        if ((flags & ~FlagsInUse) != 0)
        {
            throw input.Corrupt("schedule flags", $"{flags} has undefined bits set");
        }

        // Initializers run top to bottom, so keep these lines in serialization order.
        return new ScheduleSpec
        {
            IsPaused = (flags & IsPaused) != 0,
            Name = input.ReadBytes("schedule name"),
            Revision = input.ReadVarint64("revision"),
            Job = NewJobLayout.Read(ref input, queues),
            Rules = SchedulePolicyLayout.Read(ref input),
            Definition = input.ReadBytes("definition"),
            BackfillAfterMs = (flags & IsBackfill) != 0 ? input.ReadVarint64("backfill") : null,
            Version = (flags & HasVersion) != 0 ? input.ReadVarint64("version") : 0,
            VersionOwner = (flags & HasVersion) != 0 ? input.ReadInt64("version owner") : 0,
        };
    }
}
