using System.Buffers.Binary;
using System.IO.Hashing;

namespace Sched.Raft;

/// <summary>
/// Splits a connection's bytes into messages. A frame is the message's length, its hash and the message, so only
/// complete, intact messages are passed on.
/// </summary>
internal sealed class FrameReader
{
    public const int HeaderBytes = sizeof(int) + sizeof(ulong);

    /// <summary>
    /// Zero padding after each message in memory, because the Raft library may read past the end of a message.
    /// </summary>
    public const int PaddingBytes = 64;

    private const int InitialBufferBytes = 4 << 10;

    private byte[] _buffer = new byte[InitialBufferBytes];
    private int _bufferedBytes;

    /// <summary>The longest message that is accepted. This is checked before memory is allocated.</summary>
    public required int MaxMessageBytes { get; set; }

    /// <summary>The buffer for the next read from the connection.</summary>
    public Memory<byte> UnfilledBuffer => _buffer.AsMemory(_bufferedBytes);

    /// <summary>Processes the bytes that were written to <see cref="UnfilledBuffer"/>.</summary>
    /// <param name="count">The number of bytes written.</param>
    /// <param name="message">The message, if it is complete. It stays valid until more bytes are written.</param>
    /// <exception cref="InvalidDataException">The bytes are not a frame, or the frame is corrupt.</exception>
    public bool TryReadMessage(int count, out Memory<byte> message)
    {
        message = default;
        _bufferedBytes += count;
        if (_bufferedBytes < HeaderBytes)
        {
            return false;
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(_buffer);
        if (length <= 0 || length > MaxMessageBytes)
        {
            throw new InvalidDataException(
                $"A message of {length} bytes was rejected: at most {MaxMessageBytes} bytes are allowed.");
        }

        var end = HeaderBytes + length;
        if (_bufferedBytes < end)
        {
            EnsureCapacity(end);
            return false;
        }

        ValidateFrame(length);
        message = _buffer.AsMemory(HeaderBytes, length);
        _bufferedBytes = 0;
        return true;
    }

    private void EnsureCapacity(int end)
    {
        if (_buffer.Length < end + PaddingBytes)
        {
            Array.Resize(ref _buffer, end + PaddingBytes);
        }
    }

    private void ValidateFrame(int length)
    {
        var end = HeaderBytes + length;
        if (_bufferedBytes > end)
        {
            throw new InvalidDataException("A message arrived before the response to the previous message was sent.");
        }

        var message = _buffer.AsSpan(HeaderBytes, length);
        if (XxHash3.HashToUInt64(message) != BinaryPrimitives.ReadUInt64LittleEndian(_buffer.AsSpan(sizeof(int))))
        {
            throw new InvalidDataException("A message is corrupt: hash mismatch.");
        }

        EnsureCapacity(end);
        _buffer.AsSpan(end, PaddingBytes).Clear();
    }
}
