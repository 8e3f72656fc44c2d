using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Sched.Server.Platform;

/// <summary>Unpredictable numbers, for values such as the cluster's hash key.</summary>
internal static class SecureRandom
{
    public static ulong NextUInt64()
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        RandomNumberGenerator.Fill(bytes);
        return BinaryPrimitives.ReadUInt64LittleEndian(bytes);
    }
}
