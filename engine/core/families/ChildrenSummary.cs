using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Sched.Engine;

/// <summary>A parent's groups, without their rows. The store keeps it after the engine has dropped them.</summary>
/// <param name="HasStartedOver">Whether the parent may have earlier children, which are in none of the groups.</param>
/// <param name="Groups">The groups, oldest first.</param>
public sealed record ChildrenSummary(bool HasStartedOver, IReadOnlyList<GroupSummary> Groups)
{
    /// <summary>Reads the result of <see cref="ToBytes"/>.</summary>
    public static ChildrenSummary FromBytes(ReadOnlyMemory<byte> bytes)
    {
        var (position, groups) = (1, new List<GroupSummary>());
        while (position < bytes.Length)
        {
            groups.Add(new GroupSummary(
                Encoding.UTF8.GetString(Take(NextInt())), NextLong(), NextLong(),
                new ChildCounts(NextInt(), NextInt(), NextInt(), NextInt(), NextInt(), NextInt())));
        }

        return new ChildrenSummary(bytes.Span[0] != 0, groups);

        ReadOnlySpan<byte> Take(int count) => bytes.Span[position..(position += count)];
        int NextInt() => BinaryPrimitives.ReadInt32LittleEndian(Take(sizeof(int)));
        long NextLong() => BinaryPrimitives.ReadInt64LittleEndian(Take(sizeof(long)));
    }

    /// <summary>
    /// The value of a record of <see cref="ValueKind.Children"/>:
    /// <c>started over 1 | n x (name length 4 | name | first 8 | last 8 | 6 x count 4)</c>.
    /// </summary>
    public ReadOnlyMemory<byte> ToBytes()
    {
        var bytes = new ArrayBufferWriter<byte>();
        bytes.Write([HasStartedOver ? (byte)1 : (byte)0]);
        foreach (var (name, firstSeq, lastSeq, (live, succeeded, dead, unknown, cancelled, expired)) in Groups)
        {
            AddInt(Encoding.UTF8.GetByteCount(name));
            Encoding.UTF8.GetBytes(name, bytes);
            Array.ForEach([firstSeq, lastSeq], AddLong);
            Array.ForEach([live, succeeded, dead, unknown, cancelled, expired], AddInt);
        }

        return bytes.WrittenMemory;

        void AddInt(int value) => BinaryPrimitives.WriteInt32LittleEndian(Reserve(sizeof(int)), value);
        void AddLong(long value) => BinaryPrimitives.WriteInt64LittleEndian(Reserve(sizeof(long)), value);

        Span<byte> Reserve(int count)
        {
            var span = bytes.GetSpan(count);
            bytes.Advance(count);
            return span;
        }
    }
}

/// <summary>A group of children.</summary>
/// <param name="Name">The group's name.</param>
/// <param name="FirstSeq">Its first child; 0 for none.</param>
/// <param name="LastSeq">Its last child. Other jobs lie in between if the group was submitted in parts.</param>
/// <param name="Counts">Its children by state.</param>
public readonly record struct GroupSummary(string Name, long FirstSeq, long LastSeq, ChildCounts Counts);
