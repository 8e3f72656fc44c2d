using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace Sched.Raft;

/// <summary>Collects the parts of a message and creates a frame for <see cref="FrameReader"/>.</summary>
internal sealed class FrameWriter
{
    private readonly ArrayBufferWriter<byte> _buffer = new();

    /// <summary>True when a message was written that has not been sent.</summary>
    public bool HasUnsentMessage => _buffer.WrittenCount > 0;

    /// <summary>The type code (first byte) of the pending message.</summary>
    public byte MessageType => _buffer.WrittenSpan[FrameReader.HeaderBytes];

    public void Write(ReadOnlySpan<byte> part)
    {
        if (!HasUnsentMessage)
        {
            _buffer.Write(stackalloc byte[FrameReader.HeaderBytes]);
        }

        _buffer.Write(part);
    }

    /// <summary>Completes the frame. Send it before the next message begins.</summary>
    public ReadOnlyMemory<byte> CompleteFrame()
    {
        var frame = MemoryMarshal.AsMemory(_buffer.WrittenMemory);
        var message = frame.Span[FrameReader.HeaderBytes..];
        BinaryPrimitives.WriteInt32LittleEndian(frame.Span, message.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(frame.Span[sizeof(int)..], XxHash3.HashToUInt64(message));
        _buffer.ResetWrittenCount();
        return frame;
    }
}
