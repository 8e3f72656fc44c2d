using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;

namespace Sched.Server.Requests;

/// <summary>
/// The position at which a search resumes. It is valid on all nodes, so it survives a leader change. The meaning of
/// First, Second and Third depends on the list being searched.
/// </summary>
/// <param name="ListIndex">The list, in search order: 0 for unfinished jobs, 1 for finished jobs.</param>
internal readonly record struct SearchCursor(
    int ListIndex, long PrimaryPosition = 0, long SecondaryPosition = 0, long TertiaryPosition = 0)
{
    private const int EncodedBytes = 1 + (3 * sizeof(long));

    /// <summary><see cref="TertiaryPosition"/> as a table slot. A forged cursor may exceed every table.</summary>
    public int TableSlot => (int)Math.Min(TertiaryPosition, int.MaxValue);

    public byte[] ToBytes()
    {
        var bytes = new byte[EncodedBytes];
        bytes[0] = (byte)ListIndex;
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(1), PrimaryPosition);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(9), SecondaryPosition);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(17), TertiaryPosition);
        return bytes;
    }

    public string ToPageToken() => Base64Url.EncodeToString(ToBytes());

    /// <summary>
    /// Parses a cursor. Empty input means the start. Returns false if the bytes are not a valid cursor.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out SearchCursor cursor)
    {
        cursor = default;
        if (bytes.Length is not (0 or EncodedBytes) || (bytes.Length > 0 && bytes[0] > 1))
        {
            return false;
        }

        if (bytes.Length > 0)
        {
            cursor = new SearchCursor(
                bytes[0],
                BinaryPrimitives.ReadInt64LittleEndian(bytes[1..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[9..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[17..]));
        }

        return cursor is { PrimaryPosition: >= 0, SecondaryPosition: >= 0, TertiaryPosition: >= 0 };
    }

    public static bool TryParse(string token, out SearchCursor cursor)
    {
        cursor = default;
        Span<byte> bytes = stackalloc byte[EncodedBytes];
        return token.Length <= Base64Url.GetEncodedLength(EncodedBytes)
            && Base64Url.DecodeFromChars(token, bytes, out _, out var length) == OperationStatus.Done
            && TryRead(bytes[..length], out cursor);
    }
}
