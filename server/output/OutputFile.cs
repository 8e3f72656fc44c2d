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
    public const int RetainedBytesPerEnd = 64 * 1_024;

    // The header size. The header holds the total output length and the offset just after the last gap in the output.
    private const int HeaderBytes = 2 * sizeof(long);

    // The size of the ring buffer: the retained tail plus one piece. Writing a piece therefore never overwrites
    // retained data, so the file stays valid if the process crashes before updating the header.
    private const int RingBufferBytes = 2 * RetainedBytesPerEnd;

    /// <summary>Appends a piece. Does nothing if it is a duplicate or would leave a gap.</summary>
    /// <returns>The output length so far, including skipped bytes.</returns>
    public static long Append(SafeFileHandle file, OutputPiece piece)
    {
        var (length, tailStart) = ReadHeader(file);
        var next = piece.Offset + piece.Data.Length;
        if (next <= length
            || piece.Offset - piece.Skipped > length
            || (piece.Offset > length && length < RetainedBytesPerEnd))
        {
            return length;
        }

        var at = Math.Max(piece.Offset, length);
        if (at > length)
        {
            // The sender skipped some output, so discard the previous tail before overwriting its space in the ring
            // buffer.
            tailStart = at;
            WriteHeader(file, at, tailStart);
        }

        for (var data = piece.Data.Span[(int)(at - piece.Offset)..]; !data.IsEmpty;)
        {
            var (filePosition, capacity) = MapToFilePosition(at);
            var part = data[..Math.Min(capacity, data.Length)];
            RandomAccess.Write(file, part, filePosition);
            at += part.Length;
            data = data[part.Length..];
        }

        WriteHeader(file, next, tailStart);
        return next;
    }

    /// <summary>Reads up to 64 KiB of retained output at or after an offset. Returns no data at the end.</summary>
    public static OutputPiece Read(SafeFileHandle file, long from)
    {
        var (length, tailStart) = ReadHeader(file);
        var isFirstPart = from < Math.Min(length, RetainedBytesPerEnd);
        var offset = isFirstPart
            ? from
            : Math.Max(from, Math.Max(length - RetainedBytesPerEnd, Math.Max(tailStart, RetainedBytesPerEnd)));
        var data = new byte[Math.Clamp(
            (isFirstPart ? Math.Min(length, RetainedBytesPerEnd) : length) - offset, 0, RetainedBytesPerEnd)];
        for (var done = 0; done < data.Length;)
        {
            var (filePosition, capacity) = MapToFilePosition(offset + done);
            var part = data.AsSpan(done, Math.Min(capacity, data.Length - done));
            if (RandomAccess.Read(file, part, filePosition) < part.Length)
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

    private static (long Length, long EndFrom) ReadHeader(SafeFileHandle file)
    {
        Span<byte> header = stackalloc byte[HeaderBytes];
        var isWhole = RandomAccess.Read(file, header, 0) == HeaderBytes;
        var length = BinaryPrimitives.ReadInt64LittleEndian(header);
        var tailStart = BinaryPrimitives.ReadInt64LittleEndian(header[sizeof(long)..]);

        // A file with a corrupt header counts as empty.
        return isWhole && tailStart >= 0 && tailStart <= length ? (length, tailStart) : default;
    }

    private static void WriteHeader(SafeFileHandle file, long length, long tailStart)
    {
        Span<byte> header = stackalloc byte[HeaderBytes];
        BinaryPrimitives.WriteInt64LittleEndian(header, length);
        BinaryPrimitives.WriteInt64LittleEndian(header[sizeof(long)..], tailStart);
        RandomAccess.Write(file, header, 0);
    }

    /// <summary>Maps an output offset to a file position and the number of contiguous bytes from there.</summary>
    private static (long Place, int Capacity) MapToFilePosition(long position)
    {
        var inRing = (int)((position - RetainedBytesPerEnd) % RingBufferBytes);
        return position < RetainedBytesPerEnd
            ? (HeaderBytes + position, RetainedBytesPerEnd - (int)position)
            : (HeaderBytes + RetainedBytesPerEnd + inRing, RingBufferBytes - inRing);
    }
}
