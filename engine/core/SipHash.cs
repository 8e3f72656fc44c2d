using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Sched.Engine;

/// <summary>
/// SipHash-2-4 with a 128-bit result (Aumasson and Bernstein): a keyed hash for short inputs. Collisions cannot be
/// constructed without the key. .NET has no such hash that is stable across nodes.
/// </summary>
public static class SipHash
{
    /// <summary>Hashes bytes to 128 bits.</summary>
    public static (ulong Low, ulong High) Hash128(HashKey key, ReadOnlySpan<byte> bytes)
    {
        var v0 = key.Low ^ 0x736f6d6570736575UL;
        var v1 = key.High ^ 0x646f72616e646f6dUL ^ 0xee;
        var v2 = key.Low ^ 0x6c7967656e657261UL;
        var v3 = key.High ^ 0x7465646279746573UL;

        var rest = bytes;
        while (rest.Length >= 8)
        {
            CompressWord(BinaryPrimitives.ReadUInt64LittleEndian(rest), ref v0, ref v1, ref v2, ref v3);
            rest = rest[8..];
        }

        Span<byte> lastWord = stackalloc byte[8];
        lastWord.Clear();
        rest.CopyTo(lastWord);
        lastWord[7] = (byte)bytes.Length;
        CompressWord(BinaryPrimitives.ReadUInt64LittleEndian(lastWord), ref v0, ref v1, ref v2, ref v3);

        v2 ^= 0xee;
        ApplyRounds(4, ref v0, ref v1, ref v2, ref v3);
        var low = v0 ^ v1 ^ v2 ^ v3;
        v1 ^= 0xdd;
        ApplyRounds(4, ref v0, ref v1, ref v2, ref v3);
        return (low, v0 ^ v1 ^ v2 ^ v3);
    }

    // Inlining keeps the four state words in registers.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void CompressWord(ulong word, ref ulong v0, ref ulong v1, ref ulong v2, ref ulong v3)
    {
        v3 ^= word;
        ApplyRounds(2, ref v0, ref v1, ref v2, ref v3);
        v0 ^= word;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void ApplyRounds(int count, ref ulong v0, ref ulong v1, ref ulong v2, ref ulong v3)
    {
        for (var i = 0; i < count; i++)
        {
            v0 += v1;
            v1 = BitOperations.RotateLeft(v1, 13) ^ v0;
            v0 = BitOperations.RotateLeft(v0, 32);
            v2 += v3;
            v3 = BitOperations.RotateLeft(v3, 16) ^ v2;
            v0 += v3;
            v3 = BitOperations.RotateLeft(v3, 21) ^ v0;
            v2 += v1;
            v1 = BitOperations.RotateLeft(v1, 17) ^ v2;
            v2 = BitOperations.RotateLeft(v2, 32);
        }
    }
}
