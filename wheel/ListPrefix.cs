using System.Buffers;
using System.Runtime.InteropServices;

namespace Sched.Wheel;

/// <summary>
/// A point-in-time view of a ticket list, which can be serialized later from any thread. This is safe because a list
/// only grows at the tail and shrinks at the head, so stored tickets are never modified. The chunk pool must stay
/// pinned while the view is in use; otherwise the list's chunks could be reused.
/// </summary>
public readonly unsafe record struct ListPrefix
{
    private readonly nint _head;
    private readonly int _start;

    internal ListPrefix(Chunk* head, int start, long count)
    {
        _head = (nint)head;
        _start = start;
        Count = count;
    }

    public long Count { get; }

    /// <summary>Number of bytes that <see cref="WriteTo"/> writes.</summary>
    public long Length => Count * Chunk.TicketBytes;

    /// <summary>Writes the tickets, oldest first, as two little-endian words each.</summary>
    public void WriteTo(IBufferWriter<byte> output)
    {
        ArgumentNullException.ThrowIfNull(output);
        Invariant.Holds(BitConverter.IsLittleEndian);
        var (chunk, start, left) = (_head, _start, Count);
        while (left > 0)
        {
            var tickets = Chunk.Tickets((Chunk*)chunk, start);
            tickets = tickets[..(int)Math.Min(tickets.Length, left)];
            ExtentOutput.Write(output, MemoryMarshal.AsBytes(tickets));
            left -= tickets.Length;
            start = 0;
            chunk = left > 0 ? (nint)((Chunk*)chunk)->Next : 0;
        }
    }
}
