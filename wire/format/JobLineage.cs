using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Sched.Wire.Format;

/// <summary>
/// Where a child comes from, as stored in its <see cref="JobBody"/>: <c>parent | group | index | n x ancestor 8</c>. It
/// identifies ancestors by their IDs, so a family can be found after their records have expired.
/// </summary>
/// <param name="ParentId">The parent's ID.</param>
/// <param name="Group">The name of the child's group.</param>
/// <param name="Index">The child's position in its group, from 0.</param>
/// <param name="Ancestors">The <see cref="HashId"/> of each ancestor, from the root to the parent.</param>
public sealed record JobLineage(string ParentId, string Group, int Index, long[] Ancestors)
{
    /// <summary>Shortens an ID. No submitter can find another ID with the same hash.</summary>
    public static long HashId(string id) =>
        BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(id)));

    internal static JobLineage Read(ref ByteReader input)
    {
        var (parentId, group) = (input.ReadString("parent"), input.ReadString("group"));
        var index = input.ReadVarint32("index");
        var ancestors = new long[input.ReadCount(sizeof(long), "ancestors")];
        for (var i = 0; i < ancestors.Length; i++)
        {
            ancestors[i] = input.ReadInt64("ancestors");
        }

        return new JobLineage(parentId, group, index, ancestors);
    }

    internal void Write(IBufferWriter<byte> output)
    {
        output.WriteString(ParentId);
        output.WriteString(Group);
        output.WriteVarint32(Index);
        output.WriteVarint((uint)Ancestors.Length);
        Array.ForEach(Ancestors, output.WriteInt64);
    }
}
