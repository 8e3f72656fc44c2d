using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>Binary layout: <c>namespace | key | version varint | owner 8</c>.</summary>
internal static class CancelByKeyLayout
{
    public static void Write(IBufferWriter<byte> output, CancelByKey command)
    {
        output.WriteString(command.Namespace);
        output.WriteBytes(command.Key.Span);
        output.WriteVarint64(command.Version);
        output.WriteInt64(command.Owner);
    }

    public static CancelByKey Read(ref ByteReader input) =>
        new(input.ReadString("namespace"), input.ReadBytes("unique key"))
        {
            Version = input.ReadVarint64("version"),
            Owner = input.ReadInt64("owner"),
        };
}
