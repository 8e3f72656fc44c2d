using System.Buffers.Binary;
using System.IO.Hashing;

namespace Sched.Raft;

/// <summary>
/// Splits a connection's bytes into messages. A frame is the message's length, its hash and the message, so only
/// complete, intact messages are passed on.
/// </summary>
internal sealed class FrameReader
{
    public const int HeadBytes = sizeof(int) + sizeof(ulong);

    /// <summary>
    /// Zero padding after each message in memory, because the Raft library may read past the end of a message.
    /// </summary>
    public const int TailBytes = 64;

    private const int InitialBytes = 4 << 10;

    private byte[] _bytes = new byte[InitialBytes];
    private int _count;

    /// <summary>The longest message that is accepted. This is checked before memory is allocated.</summary>
    public required int BytesMax { get; set; }

    /// <summary>The buffer for the next read from the connection.</summary>
    public Memory<byte> Free => _bytes.AsMemory(_count);

    /// <summary>Processes the bytes that were written to <see cref="Free"/>.</summary>
    /// <param name="count">The number of bytes written.</param>
    /// <param name="message">The message, if it is complete. It stays valid until more bytes are written.</param>
    /// <exception cref="InvalidDataException">The bytes are not a frame, or the frame is corrupt.</exception>
    public bool TryTake(int count, out Memory<byte> message)
    {
        message = default;
        _count += count;
        if (_count < HeadBytes)
        {
            return false;
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(_bytes);
        if (length <= 0 || length > BytesMax)
        {
            throw new InvalidDataException($"A message of {length} bytes was rejected: at most {BytesMax} bytes are "
                + "allowed.");
        }

        var end = HeadBytes + length;
        if (_count < end)
        {
            EnsureCapacity(end);
            return false;
        }

        Check(length);
        message = _bytes.AsMemory(HeadBytes, length);
        _count = 0;
        return true;
    }

    private void EnsureCapacity(int end)
    {
        if (_bytes.Length < end + TailBytes)
        {
            Array.Resize(ref _bytes, end + TailBytes);
        }
    }

    private void Check(int length)
    {
        var end = HeadBytes + length;
        if (_count > end)
        {
            throw new InvalidDataException("A message arrived before the response to the previous message was sent.");
        }

        var message = _bytes.AsSpan(HeadBytes, length);
        if (XxHash3.HashToUInt64(message) != BinaryPrimitives.ReadUInt64LittleEndian(_bytes.AsSpan(sizeof(int))))
        {
            throw new InvalidDataException("A message is corrupt: hash mismatch.");
        }

        EnsureCapacity(end);
        _bytes.AsSpan(end, TailBytes).Clear();
    }
}
