using System.Buffers.Binary;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Format;

/// <summary>Corrupts bytes in various ways and checks the results of reading them.</summary>
internal static class Corruptor
{
    /// <summary>
    /// The maximum number of bytes that a reader may allocate per input byte. Valid input needs up to 16 (an empty ID
    /// is 1 byte in the log and 16 in memory), whereas trusting a corrupt length would allocate gigabytes.
    /// </summary>
    private const int MaxBytesAByte = 32;
    private const int BytesForAFault = 64 * 1024;

    public static void ReadsOrIsRejected(int inputBytes, Action read)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        try
        {
            read();
        }
        catch (Exception fault) when (fault is FormatException or InvalidDataException)
        {
            Assert.NotEmpty(fault.Message);
        }

        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.InRange(allocated, 0, ((long)inputBytes * MaxBytesAByte) + BytesForAFault);
    }

    public static IEnumerable<byte[]> EachBitFlipped(byte[] bytes)
    {
        for (var bit = 0; bit < bytes.Length * 8; bit++)
        {
            var flipped = (byte[])bytes.Clone();
            flipped[bit / 8] ^= (byte)(1 << (bit % 8));
            yield return flipped;
        }
    }

    /// <summary>Flips each bit in place, because a copy per bit takes seconds for a large record.</summary>
    public static bool IsAnyBitFlipAccepted(byte[] bytes, Func<byte[], bool> read)
    {
        var isAccepted = false;
        for (var bit = 0; bit < bytes.Length * 8; bit++)
        {
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
            isAccepted |= read(bytes);
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
        }

        return isAccepted;
    }

    public static IEnumerable<byte[]> EachPrefix(byte[] bytes)
    {
        for (var length = 0; length < bytes.Length; length++)
        {
            yield return bytes[..length];
        }
    }

    /// <summary>Fixes up the length and checksum, so that only the decoder can detect the corruption.</summary>
    public static byte[] Resealed(byte[] entry)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(entry.AsSpan(EntryLayout.LengthAt), (uint)entry.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(entry.AsSpan(^Crc32C.Size), Crc32C.Of(entry.AsSpan(..^Crc32C.Size)));
        return entry;
    }
}
