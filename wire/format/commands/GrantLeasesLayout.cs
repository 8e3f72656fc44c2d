using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Binary layout: <c>session 4 | slots varint | window jobs varint | window bytes varint | capabilities varint?</c>.
/// </summary>
internal static class GrantLeasesLayout
{
    public static void Write(IBufferWriter<byte> output, GrantLeases command)
    {
        output.WriteUInt32(command.Session);
        output.WriteVarint32(command.Slots);
        output.WriteVarint32(command.WindowJobs);
        output.WriteVarint64(command.WindowBytes);
    }

    public static void WriteCapable(IBufferWriter<byte> output, GrantCapableLeases command)
    {
        Write(output, command);
        output.WriteVarint32((int)command.Capabilities);
    }

    public static GrantCapableLeases ReadCapable(ref ByteReader input)
    {
        var (grant, capabilities) = (Read(ref input), (WorkerCapabilities)input.ReadVarint32("capabilities"));
        return new GrantCapableLeases(grant.Session, grant.Slots, grant.WindowJobs, grant.WindowBytes, capabilities);
    }

    public static GrantLeases Read(ref ByteReader input) => new(
        input.ReadUInt32("session"),
        input.ReadVarint32("slots"),
        input.ReadVarint32("window jobs"),
        input.ReadVarint64("window bytes"));

    public static GrantResumableLeases ReadResumable(ref ByteReader input)
    {
        var grant = Read(ref input);
        return new GrantResumableLeases(grant.Session, grant.Slots, grant.WindowJobs, grant.WindowBytes);
    }
}
