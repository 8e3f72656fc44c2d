using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// The hashes of the fairness keys of a job's ancestors and predecessors, oldest first, without the job's own key. They
/// let an erasure find the job after the records of those jobs have expired.
/// </summary>
public static class OriginKeys
{
    /// <summary>Beyond this many keys, the oldest half and the newest half are kept.</summary>
    public const int MaxCount = 32;

    /// <summary>The origin keys of a child or follow-up.</summary>
    /// <param name="origin">Its parent or predecessor.</param>
    /// <param name="key">Its own key.</param>
    public static long[] Inherit(in JobSpec origin, ReadOnlySpan<byte> key)
    {
        var inherited = JobBody.Read(origin.Body).OriginKeys;
        if (origin.Key.Span.SequenceEqual(key))
        {
            return inherited;
        }

        long[] all = [.. inherited.Union(origin.Key.IsEmpty ? [] : [Hash(origin.Key.Span)]).Except([Hash(key)])];
        return all.Length <= MaxCount ? all : [.. all[..(MaxCount / 2)], .. all[^(MaxCount / 2)..]];
    }

    /// <summary>Shortens a key. No submitter can find another key with the same hash.</summary>
    public static long Hash(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(key));

    internal static long[] Read(ref ByteReader input)
    {
        var keys = new long[input.ReadCount(sizeof(long), "origin keys")];
        for (var i = 0; i < keys.Length; i++)
        {
            keys[i] = input.ReadInt64("origin keys");
        }

        return keys;
    }

    // Writes nothing for a job without origin keys.
    internal static void Write(IBufferWriter<byte> output, long[] keys)
    {
        if (keys is [_, ..])
        {
            output.WriteVarint((uint)keys.Length);
            Array.ForEach(keys, output.WriteInt64);
        }
    }
}
