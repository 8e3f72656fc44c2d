using System.Buffers.Binary;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using Sched.V1;

namespace Sched.Server.Output;

/// <summary>
/// The output file of one lease. The first 64 KiB are kept, followed by a ring buffer for the tail, so the file never
/// exceeds 192 KiB.
/// </summary>
internal static class OutputFile
{
    /// <summary>How many bytes are kept at each end of the output. Also the maximum size of one append.</summary>
    public const int PartBytes = 64 * 1_024;

    // The header size. The header holds the total output length and the offset just after the last gap in the output.
    private const int HeadBytes = 2 * sizeof(long);

    // The size of the ring buffer: the retained tail plus one piece. Writing a piece therefore never overwrites
    // retained data, so the file stays valid if the process crashes before updating the header.
    private const int RingBytes = 2 * PartBytes;

    /// <summary>Appends a piece. Does nothing if it is a duplicate or would leave a gap.</summary>
    /// <returns>The output length so far, including skipped bytes.</returns>
    public static long Append(SafeFileHandle file, OutputPiece piece)
    {
        var (length, endFrom) = ReadHead(file);
        var next = piece.Offset + piece.Data.Length;
        if (next <= length || piece.Offset - piece.Skipped > length || (piece.Offset > length && length < PartBytes))
        {
            return length;
        }

        var at = Math.Max(piece.Offset, length);
        if (at > length)
        {
            // The sender skipped some output, so discard the previous tail before overwriting its space in the ring
            // buffer.
            endFrom = at;
            WriteHead(file, at, endFrom);
        }

        for (var data = piece.Data.Span[(int)(at - piece.Offset)..]; !data.IsEmpty;)
        {
            var (place, space) = PlaceOf(at);
            var part = data[..Math.Min(space, data.Length)];
            RandomAccess.Write(file, part, place);
            at += part.Length;
            data = data[part.Length..];
        }

        WriteHead(file, next, endFrom);
        return next;
    }

    /// <summary>Reads up to 64 KiB of retained output at or after an offset. Returns no data at the end.</summary>
    public static OutputPiece Read(SafeFileHandle file, long from)
    {
        var (length, endFrom) = ReadHead(file);
        var isFirstPart = from < Math.Min(length, PartBytes);
        var offset = isFirstPart ? from : Math.Max(from, Math.Max(length - PartBytes, Math.Max(endFrom, PartBytes)));
        var data = new byte[Math.Clamp((isFirstPart ? Math.Min(length, PartBytes) : length) - offset, 0, PartBytes)];
        for (var done = 0; done < data.Length;)
        {
            var (place, space) = PlaceOf(offset + done);
            var part = data.AsSpan(done, Math.Min(space, data.Length - done));
            if (RandomAccess.Read(file, part, place) < part.Length)
            {
                throw new EndOfStreamException("An output file is shorter than its header states.");
            }

            done += part.Length;
        }

        return new OutputPiece
        {
            Offset = data.Length == 0 ? from : offset,
            Skipped = data.Length == 0 ? 0 : offset - from,
            Data = UnsafeByteOperations.UnsafeWrap(data),
        };
    }

    private static (long Length, long EndFrom) ReadHead(SafeFileHandle file)
    {
        Span<byte> head = stackalloc byte[HeadBytes];
        var isWhole = RandomAccess.Read(file, head, 0) == HeadBytes;
        var length = BinaryPrimitives.ReadInt64LittleEndian(head);
        var endFrom = BinaryPrimitives.ReadInt64LittleEndian(head[sizeof(long)..]);

        // A file with a corrupt header counts as empty.
        return isWhole && endFrom >= 0 && endFrom <= length ? (length, endFrom) : default;
    }

    private static void WriteHead(SafeFileHandle file, long length, long endFrom)
    {
        Span<byte> head = stackalloc byte[HeadBytes];
        BinaryPrimitives.WriteInt64LittleEndian(head, length);
        BinaryPrimitives.WriteInt64LittleEndian(head[sizeof(long)..], endFrom);
        RandomAccess.Write(file, head, 0);
    }

    /// <summary>Maps an output offset to a file position and the number of contiguous bytes from there.</summary>
    private static (long Place, int Capacity) PlaceOf(long position)
    {
        var inRing = (int)((position - PartBytes) % RingBytes);
        return position < PartBytes
            ? (HeadBytes + position, PartBytes - (int)position)
            : (HeadBytes + PartBytes + inRing, RingBytes - inRing);
    }
}
