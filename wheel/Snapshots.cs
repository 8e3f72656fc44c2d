using System.Buffers;
using System.Buffers.Binary;

namespace Sched.Wheel;

/// <summary>Writes numbers to a snapshot, little-endian.</summary>
public static class SnapshotWriting
{
    extension(IBufferWriter<byte> output)
    {
        public void WriteByte(byte value)
        {
            output.GetSpan(1)[0] = value;
            output.Advance(1);
        }

        public void WriteUInt16(ushort value)
        {
            BinaryPrimitives.WriteUInt16LittleEndian(output.GetSpan(2), value);
            output.Advance(2);
        }

        public void WriteInt64(long value)
        {
            BinaryPrimitives.WriteInt64LittleEndian(output.GetSpan(8), value);
            output.Advance(8);
        }
    }
}

/// <summary>
/// Reads a snapshot section block by block, so that the section need not fit in memory. Checksums were already
/// verified, so an invalid value here indicates a bug rather than disk corruption.
/// </summary>
/// <param name="next">Returns the next block, valid until the next call; empty at the end.</param>
/// <param name="isCheck">See <see cref="IsCheck"/>.</param>
public ref struct SnapshotInput(Func<ReadOnlySpan<byte>> next, bool isCheck = false)
{
    // The maximum size of a single contiguous read, which is large enough for any table row or bitmap page.
    private const int MaxPieceBytes = 16 * 1024;

    private ReadOnlySpan<byte> _block;

    /// <summary>
    /// True if the snapshot is only being verified. Everything is decoded and discarded, so memory use stays low for
    /// any size.
    /// </summary>
    public readonly bool IsCheck => isCheck;

    /// <summary>True at the end of the section.</summary>
    public bool IsAtEnd
    {
        get
        {
            if (_block.IsEmpty)
            {
                _block = next();
            }

            return _block.IsEmpty;
        }
    }

    public byte ReadByte() => ReadPiece(1)[0];

    public bool ReadFlag()
    {
        var value = ReadByte();
        Invariant.Holds(value <= 1);
        return value == 1;
    }

    public long ReadInt64() => BinaryPrimitives.ReadInt64LittleEndian(ReadPiece(sizeof(long)));

    /// <summary>Reads an integer stored in eight bytes. Throws if it does not fit in four bytes.</summary>
    public int ReadInt32() => checked((int)ReadInt64());

    /// <inheritdoc cref="ReadInt32"/>
    public uint ReadUInt32() => checked((uint)ReadInt64());

    /// <summary>Reads contiguous bytes, at most a few thousand.</summary>
    public ReadOnlySpan<byte> ReadPiece(int bytes)
    {
        if (bytes <= _block.Length)
        {
            var piece = _block[..bytes];
            _block = _block[bytes..];
            return piece;
        }

        // The value spans a block boundary, so copy it into one buffer.
        Invariant.Holds(bytes <= MaxPieceBytes);
        var joined = new byte[bytes];
        Read(joined);
        return joined;
    }

    /// <summary>
    /// Reads a length-prefixed byte array. The buffer grows as the bytes are read, so an invalid length cannot cause a
    /// huge allocation.
    /// </summary>
    public byte[] ReadArray()
    {
        var bytes = new ArrayBufferWriter<byte>();
        for (var left = ReadInt64(); left > 0;)
        {
            var part = ReadPart(left);
            bytes.Write(part);
            left -= part.Length;
        }

        return bytes.WrittenSpan.ToArray();
    }

    public void Read(scoped Span<byte> into)
    {
        while (!into.IsEmpty)
        {
            var part = ReadPart(into.Length);
            part.CopyTo(into);
            into = into[part.Length..];
        }
    }

    public void Skip(long bytes)
    {
        for (var left = bytes; left > 0;)
        {
            left -= ReadPart(left).Length;
        }
    }

    private ReadOnlySpan<byte> ReadPart(long maxBytes)
    {
        Invariant.Holds(!IsAtEnd);
        return ReadPiece((int)Math.Min(maxBytes, _block.Length));
    }
}
