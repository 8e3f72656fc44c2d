using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Binary layout: <c>namespace | set | build | owner 8 | process 8 | is stopping 1 | count varint | count x application
/// state 8</c>.
/// </summary>
internal static class ClaimScheduleSetLayout
{
    public static void Write(IBufferWriter<byte> output, ClaimScheduleSet command)
    {
        output.WriteString(command.Namespace);
        output.WriteString(command.Set);
        output.WriteString(command.Build);
        output.WriteInt64(command.Owner);
        output.WriteInt64(command.Process);
        output.WriteBool(command.IsStopping);
        output.WriteVarint32(command.State.Length);
        foreach (var number in command.State)
        {
            output.WriteInt64(number);
        }
    }

    public static ClaimScheduleSet Read(ref ByteReader input)
    {
        var claim = new ClaimScheduleSet(
            input.ReadString("namespace"), input.ReadString("set"), input.ReadString("build"))
        {
            Owner = input.ReadInt64("owner"),
            Process = input.ReadInt64("process"),
            IsStopping = input.ReadBool("goodbye"),
            State = new long[input.ReadCount(sizeof(long), "remember")],
        };
        for (var i = 0; i < claim.State.Length; i++)
        {
            claim.State[i] = input.ReadInt64("number");
        }

        return claim;
    }
}
