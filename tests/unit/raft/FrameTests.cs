using FsCheck.Xunit;
using Sched.Raft;
using Xunit;

namespace Sched.Tests.Raft;

/// <summary>Framing without a network: the reader returns only complete, intact messages.</summary>
public sealed class FrameTests
{
    private const int MaxBytes = 10_000;

    [Property]
    public bool A_message_is_reassembled_however_its_bytes_are_split(byte[] text, byte pieceBytes)
    {
        byte[] message = [1, .. text];
        var reader = new FrameReader { MaxMessageBytes = MaxBytes };

        // Read it twice, because the reader is reused for the next message.
        return Feed(reader, FrameOf(message), pieceBytes + 1).SequenceEqual(message)
            && Feed(reader, FrameOf(message), pieceBytes + 1).SequenceEqual(message);
    }

    [Property]
    public bool A_message_with_a_flipped_bit_is_never_returned(byte[] text, int place)
    {
        var frame = FrameOf([1, .. text]);
        var bit = (int)((uint)place % (frame.Length * 8));
        frame[bit / 8] ^= (byte)(1 << (bit % 8));
        try
        {
            // If the flipped bit increased the length, the reader waits for more bytes.
            return Feed(new FrameReader { MaxMessageBytes = MaxBytes }, frame, frame.Length).Length == 0;
        }
        catch (InvalidDataException)
        {
            return true;
        }
    }

    [Theory]
    [InlineData(MaxBytes + 1)]
    [InlineData(int.MaxValue)]
    [InlineData(0)]
    [InlineData(-1)]
    public void An_impossible_length_is_rejected_before_memory_is_allocated(int length)
    {
        byte[] head = [.. BitConverter.GetBytes(length), .. new byte[8]];
        var reader = new FrameReader { MaxMessageBytes = MaxBytes };
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Throws<InvalidDataException>(() => Feed(reader, head, head.Length));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
    }

    [Fact]
    public void A_second_message_before_the_response_is_rejected() =>
        Assert.Throws<InvalidDataException>(() => Feed(
            new FrameReader { MaxMessageBytes = MaxBytes }, [.. FrameOf([1]), .. FrameOf([2])], MaxBytes));

    private static byte[] FrameOf(byte[] message)
    {
        var writer = new FrameWriter();
        writer.Write(message);
        return writer.CompleteFrame().ToArray();
    }

    // Feeds the bytes in chunks. Returns the message, or an empty array if it is incomplete.
    private static byte[] Feed(FrameReader reader, byte[] bytes, int pieceBytes)
    {
        Memory<byte> message = default;
        var rest = bytes.AsMemory();
        while (!rest.IsEmpty)
        {
            var count = Math.Min(Math.Min(pieceBytes, rest.Length), reader.UnfilledBuffer.Length);
            rest[..count].CopyTo(reader.UnfilledBuffer);
            rest = rest[count..];
            reader.TryReadMessage(count, out message);
        }

        return message.ToArray();
    }
}
