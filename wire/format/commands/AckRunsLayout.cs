using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Binary layout: <c>session 4 | first token 8 | count varint | bitmap, count bits | mean run time us varint | n x (seq
/// varint | token 8 | ack type 1 | detail | delay ms varint? | session 4? | run time ms varint? | key?)</c>. The upper
/// bits of the ack type byte say which of the optional fields are present. Only <see cref="AckType.KeyRateLimited"/>
/// has a key. A command that acks only successes takes about 18 bytes, plus one bit per run.
/// </summary>
internal static class AckRunsLayout
{
    private const byte HasRunTime = 1 << 5;
    private const byte HasDelay = 1 << 6;
    private const byte HasSession = 1 << 7;

    /// <summary>The minimum item size: seq, token, ack type and an empty detail.</summary>
    private const int MinItemBytes = 1 + 8 + 1 + 1;

    public static void Write(IBufferWriter<byte> output, AckRuns command)
    {
        if (command.Count < 0 || command.Bitmap.Length != BitmapBytes((uint)command.Count))
        {
            throw new ArgumentException(
                $"A bitmap of {command.Bitmap.Length} bytes does not match {command.Count} bits.", nameof(command));
        }

        output.WriteUInt32(command.Session);
        output.WriteInt64(command.FirstToken.Value);
        output.WriteVarint32(command.Count);
        output.Write(command.Bitmap.Span);
        output.WriteVarint64(command.MeanRunUs);
        output.WriteVarint((uint)command.Items.Length);
        foreach (var item in command.Items)
        {
            WriteItem(output, item);
        }
    }

    public static AckRuns Read(ref ByteReader input)
    {
        var session = input.ReadUInt32("session");
        var firstToken = new FencingToken(input.ReadInt64("first token"));
        var count = ReadBits(ref input);
        var bitmap = input.ReadBytes(BitmapBytes((uint)count), "bitmap");
        var meanRunUs = input.ReadVarint64("run time");
        var items = new AckItem[input.ReadCount(MinItemBytes, "items")];
        for (var i = 0; i < items.Length; i++)
        {
            items[i] = ReadItem(ref input);
        }

        return new AckRuns(session, firstToken, count, bitmap, items) { MeanRunUs = meanRunUs };
    }

    private static int ReadBits(ref ByteReader input)
    {
        var count = input.ReadVarint("bits");
        return count <= int.MaxValue
            ? (int)count
            : throw input.Corrupt("bits", $"{count} bits exceeds the maximum bitmap size");
    }

    private static void WriteItem(IBufferWriter<byte> output, in AckItem item)
    {
        if (!Enum.IsDefined(item.AckType)) { throw new ArgumentException($"Unknown ack type {item.AckType}."); }

        output.WriteVarint64(item.Seq);
        output.WriteInt64(item.Token.Value);
        var follows = (item.DelayMs != 0 ? HasDelay : 0) | (item.Session != 0 ? HasSession : 0)
            | (item.RunMs != 0 ? HasRunTime : 0);
        output.WriteByte((byte)((int)item.AckType | follows));
        output.WriteBytes(item.Detail.Span);
        if (item.DelayMs != 0) { output.WriteVarint64(item.DelayMs); }
        if (item.Session != 0) { output.WriteUInt32(item.Session); }
        if (item.RunMs != 0) { output.WriteVarint32(item.RunMs); }
        if (item.AckType == AckType.KeyRateLimited) { output.WriteBytes(item.Key.Span); }
    }

    private static AckItem ReadItem(ref ByteReader input)
    {
        var seq = input.ReadVarint64("seq");
        var token = new FencingToken(input.ReadInt64("token"));
        var flags = input.ReadByte("ack type");
        var ackType = (AckType)(flags & ~(HasDelay | HasSession | HasRunTime));
        if (!Enum.IsDefined(ackType)) { throw input.Corrupt("ack type", $"unknown value {(byte)ackType}"); }

        return new AckItem(seq, token, ackType, input.ReadBytes("detail"))
        {
            DelayMs = (flags & HasDelay) != 0 ? NotZero(ref input, input.ReadVarint64("delay"), "delay") : 0,
            Session = (flags & HasSession) != 0 ? (uint)NotZero(ref input, input.ReadUInt32("session"), "session") : 0,
            RunMs = (flags & HasRunTime) != 0 ? (int)NotZero(ref input, input.ReadVarint32("run time"), "run time") : 0,
            Key = ackType == AckType.KeyRateLimited ? input.ReadBytes("key") : default,
        };
    }

    private static long NotZero(ref ByteReader input, long value, string what) =>
        value != 0 ? value : throw input.Corrupt(what, "flagged as present but zero");

    private static int BitmapBytes(uint bits) => (int)((bits + 7) / 8);
}
