using System.Buffers.Binary;
using System.Text;

namespace Sched.Wire.Format;

/// <summary>
/// Reads values written by <see cref="ByteOutput"/>. Each length is compared with the remaining bytes before memory is
/// allocated. Every error is a <see cref="FormatException"/> that names the position and the value.
/// </summary>
/// <param name="subject">What is being read, for error messages: "Log entry", "Job body".</param>
/// <param name="offset">Offset of the bytes in the enclosing data, for error messages.</param>
internal ref struct ByteReader(ReadOnlyMemory<byte> bytes, string subject, int offset = 0)
{
    private readonly ReadOnlyMemory<byte> _bytes = bytes;
    private readonly ReadOnlySpan<byte> _span = bytes.Span;
    private int _position;

    /// <summary>Whether commands have the layouts of 1.0.0-rc.1, which has two others under the same tags.</summary>
    public bool IsRc1 { get; init; }

    public readonly int Left => _span.Length - _position;

    public byte ReadByte(string what) => Take(1, what)[0];

    public bool ReadBool(string what) => ReadByte(what) switch
    {
        0 => false,
        1 => true,
        var other => throw Corrupt(what, $"expected 0 or 1, found {other}"),
    };

    public ushort ReadUInt16(string what) => BinaryPrimitives.ReadUInt16LittleEndian(Take(sizeof(ushort), what));

    public uint ReadUInt32(string what) => BinaryPrimitives.ReadUInt32LittleEndian(Take(sizeof(uint), what));

    public ulong ReadUInt64(string what) => BinaryPrimitives.ReadUInt64LittleEndian(Take(sizeof(ulong), what));

    public long ReadInt64(string what) => (long)ReadUInt64(what);

    /// <summary>
    /// Reads a varint. Only the shortest encoding is accepted, so that equal commands serialize to identical bytes.
    /// </summary>
    public ulong ReadVarint(string what)
    {
        ulong value = 0;
        for (var shift = 0; shift < 64; shift += 7)
        {
            var next = ReadByte(what);
            value |= (ulong)(next & 0x7F) << shift;
            if (next >= 0x80) { continue; }

            if (next == 0 && shift > 0) { throw Corrupt(what, "the varint is not minimally encoded"); }
            if (shift == 63 && next > 1) { break; }
            return value;
        }

        throw Corrupt(what, "the number does not fit in 64 bits");
    }

    public long ReadVarint64(string what) => (long)ReadVarint(what);

    public int ReadVarint32(string what)
    {
        var value = ReadVarint(what);
        return value <= uint.MaxValue ? (int)(uint)value : throw Corrupt(what, $"{value} does not fit in 32 bits");
    }

    /// <summary>
    /// Reads an item count, and throws if that many items of the given minimum size cannot fit in the remaining bytes.
    /// This detects a corrupt count before an array is allocated.
    /// </summary>
    public int ReadCount(int minItemBytes, string what)
    {
        var count = ReadVarint(what);
        return count <= (ulong)(Left / minItemBytes)
            ? (int)count
            : throw Corrupt(what, $"{count} items do not fit in the remaining {Left} bytes");
    }

    /// <summary>Returns a slice of the input without copying.</summary>
    public ReadOnlyMemory<byte> ReadBytes(string what) => ReadBytes(ReadCount(1, what), what);

    public ReadOnlyMemory<byte> ReadBytes(int length, string what)
    {
        var start = _position;
        Take(length, what);
        return _bytes.Slice(start, length);
    }

    public string ReadString(string what)
    {
        var utf8 = Take(ReadCount(1, what), what);
        try
        {
            return ByteOutput.Utf8.GetString(utf8);
        }
        catch (DecoderFallbackException)
        {
            throw Corrupt(what, "the string is not valid UTF-8");
        }
    }

    public string[] ReadStrings(string what)
    {
        var values = new string[ReadCount(1, what)];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = ReadString(what);
        }

        return values;
    }

    public readonly void ExpectEnd()
    {
        if (Left > 0) { throw Corrupt("end", $"{Left} unexpected trailing bytes"); }
    }

    public readonly FormatException Corrupt(string what, string why) =>
        new($"{subject} is corrupt near byte {offset + _position} ({what}): {why}.");

    private ReadOnlySpan<byte> Take(int length, string what)
    {
        if (length > Left) { throw Corrupt(what, $"{length} bytes expected, {Left} left"); }
        var taken = _span.Slice(_position, length);
        _position += length;
        return taken;
    }
}
