using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Binary layout: <c>namespace | name | policy | queue limit | per-key limit | success retention hours varint | failure
/// retention hours varint | aging ms varint | application 8 | resets declared 1 | ordering 1</c>.
/// </summary>
internal static class PutQueueLayout
{
    public static void Write(IBufferWriter<byte> output, PutQueue command)
    {
        output.WriteString(command.Namespace);
        output.WriteString(command.Name);
        RunPolicyLayout.Write(output, command.Defaults);
        WriteLimit(output, command.Limits.All);
        WriteLimit(output, command.Limits.PerKey);
        output.WriteVarint32(command.History.SucceededHours);
        output.WriteVarint32(command.History.FailedHours);
        output.WriteVarint64(command.AgingMs);
        output.WriteInt64(command.Application);
        output.WriteBool(command.ResetsDeclared);
        output.WriteByte((byte)command.Ordering);
    }

    public static PutQueue Read(ref ByteReader input) =>
        new(input.ReadString("namespace"), input.ReadString("queue"), RunPolicyLayout.Read(ref input))
        {
            Limits = new QueueLimits(ReadLimit(ref input), ReadLimit(ref input)),
            History = new RetentionPolicy(input.ReadVarint32("hours kept"), input.ReadVarint32("hours kept")),
            AgingMs = input.ReadVarint64("aging"),
            Application = input.ReadInt64("application"),
            ResetsDeclared = input.ReadBool("resets declared"),
            Ordering = (KeyOrdering)input.ReadByte("ordering") is var ordering && Enum.IsDefined(ordering)
                ? ordering
                : throw input.Corrupt("ordering", $"unknown value {(byte)ordering}"),
        };

    // Layout: max concurrency varint | rate count varint | period ms varint | burst varint.
    private static void WriteLimit(IBufferWriter<byte> output, in RunLimit limit)
    {
        output.WriteVarint32(limit.MaxConcurrency);
        output.WriteVarint32(limit.Rate.Count);
        output.WriteVarint64(limit.Rate.PeriodMs);
        output.WriteVarint32(limit.Rate.Burst);
    }

    private static RunLimit ReadLimit(ref ByteReader input) => new(
        input.ReadVarint32("max concurrency"),
        new Rate(input.ReadVarint32("rate"), input.ReadVarint64("period"), input.ReadVarint32("burst")));
}
