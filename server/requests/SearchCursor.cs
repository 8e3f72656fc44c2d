using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;

namespace Sched.Server.Requests;

/// <summary>
/// The position at which a search resumes. It is valid on all nodes, so it survives a leader change. The meaning of
/// First, Second and Third depends on the list being searched.
/// </summary>
/// <param name="List">The list, in search order: 0 for unfinished jobs, 1 for finished jobs.</param>
internal readonly record struct SearchCursor(int List, long First = 0, long Second = 0, long Third = 0)
{
    private const int Bytes = 1 + (3 * sizeof(long));

    /// <summary><see cref="Third"/> as a table slot. A forged cursor may exceed every table.</summary>
    public int Slot => (int)Math.Min(Third, int.MaxValue);

    public byte[] ToBytes()
    {
        var bytes = new byte[Bytes];
        bytes[0] = (byte)List;
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(1), First);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(9), Second);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(17), Third);
        return bytes;
    }

    public string ToToken() => Base64Url.EncodeToString(ToBytes());

    /// <summary>
    /// Parses a cursor. Empty input means the start. Returns false if the bytes are not a valid cursor.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out SearchCursor place)
    {
        place = default;
        if (bytes.Length is not (0 or Bytes) || (bytes.Length > 0 && bytes[0] > 1))
        {
            return false;
        }

        if (bytes.Length > 0)
        {
            place = new SearchCursor(
                bytes[0],
                BinaryPrimitives.ReadInt64LittleEndian(bytes[1..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[9..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[17..]));
        }

        return place is { First: >= 0, Second: >= 0, Third: >= 0 };
    }

    public static bool TryParse(string token, out SearchCursor place)
    {
        place = default;
        Span<byte> bytes = stackalloc byte[Bytes];
        return token.Length <= Base64Url.GetEncodedLength(Bytes)
            && Base64Url.DecodeFromChars(token, bytes, out _, out var length) == OperationStatus.Done
            && TryRead(bytes[..length], out place);
    }
}
