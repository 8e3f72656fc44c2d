using System.Runtime.InteropServices;

namespace Sched.Wheel;

/// <summary>
/// A FIFO list of tickets, used by <see cref="TicketList"/> and the wheel's buckets. An empty list has no chunks and
/// all its fields are zero, so zeroed memory is a valid array of empty lists. Tickets in a chunk never change, which
/// <see cref="ListPrefix"/> relies on.
/// </summary>
public unsafe record struct ChunkList
{
    private nint _head;
    private nint _tail;
    private int _start;
    private uint _count;

    internal Chunk* Head
    {
        readonly get => (Chunk*)_head;
        private set => _head = (nint)value;
    }

    internal Chunk* Tail
    {
        readonly get => (Chunk*)_tail;
        private set => _tail = (nint)value;
    }

    /// <summary>Position of the first ticket in the first chunk. Earlier tickets were removed.</summary>
    internal readonly int Start => _start;

    public readonly long Count => _count;

    public readonly ListPrefix Prefix => new(Head, _start, _count);

    public void Append(ChunkPool pool, in Ticket ticket)
    {
        var tail = Tail;
        if (tail == null || tail->Space == 0)
        {
            tail = Grow(pool);
        }

        Invariant.Holds(_count < uint.MaxValue);
        *Chunk.At(tail, tail->End) = ticket;
        tail->End++;
        _count++;
    }

    public readonly ref readonly Ticket First()
    {
        Invariant.Holds(Count > 0);
        return ref *Chunk.At(Head, _start);
    }

    public readonly ref readonly Ticket Last()
    {
        Invariant.Holds(Count > 0);
        return ref *Chunk.At(Tail, Tail->End - 1);
    }

    public Ticket RemoveFirst(ChunkPool pool)
    {
        Invariant.Holds(Count > 0);
        var head = Head;
        var ticket = *Chunk.At(head, _start);
        _start++;
        _count--;
        if (_start == head->End)
        {
            RemoveHead(pool);
        }

        return ticket;
    }

    /// <summary>Appends all tickets of another list of the same pool, in constant time.</summary>
    public void TakeAll(TicketList other) => TakeAll(other.Pool, ref other.List);

    internal void TakeAll(ChunkPool pool, ref ChunkList other)
    {
        if (Count > 0 && other._start > 0)
        {
            // A partly consumed chunk is valid only at the head of a list, so copy its remaining tickets instead of
            // linking it.
            other.MoveHead(pool, ref this);
        }

        if (Count == 0)
        {
            this = other;
        }
        else if (other.Count > 0)
        {
            Invariant.Holds(Count + other.Count <= uint.MaxValue);
            Tail->Next = other.Head;
            Tail = other.Tail;
            _count += other._count;
        }

        other = default;
    }

    public void Clear(ChunkPool pool)
    {
        while (Head != null)
        {
            _count -= (uint)(Head->End - _start);
            RemoveHead(pool);
        }

        Invariant.Holds(Count == 0);
    }

    /// <summary>Enumerates from oldest to newest. The list must not change during enumeration.</summary>
    public readonly TicketList.Enumerator GetEnumerator() => new(in this);

    /// <summary>Whether the list contains a run, by linear search.</summary>
    public readonly bool Has(long seq)
    {
        for (var chunk = Head; chunk != null; chunk = chunk->Next)
        {
            var start = chunk == Head ? _start : 0;
            foreach (ref readonly var ticket in Chunk.Tickets(chunk, start))
            {
                if (ticket.Seq == seq)
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>
    /// Adds up to <paramref name="maxRuns"/> of the oldest live runs to the window, stopping early if it fills up.
    /// </summary>
    public readonly void AddFirst(SeqBits live, ref RunWindow window, int maxRuns = int.MaxValue)
    {
        var tickets = new TicketList.Enumerator(in this);
        while (!window.IsFull && maxRuns > 0 && tickets.MoveNext())
        {
            if (tickets.Current.Kind is TicketKind.Job or TicketKind.Retry && live[tickets.Current.Seq])
            {
                window.Add(tickets.Current);
                maxRuns--;
            }
        }
    }

    /// <summary>Appends tickets written by <see cref="ListPrefix.WriteTo"/>.</summary>
    public void ReadFrom(ref SnapshotInput input, long tickets, ChunkPool pool)
    {
        Invariant.Holds(BitConverter.IsLittleEndian);
        Invariant.Holds(tickets >= 0);
        Invariant.Holds(tickets <= uint.MaxValue - _count);
        if (input.IsCheck)
        {
            input.Skip(tickets * Chunk.TicketBytes);
            return;
        }

        for (var left = tickets; left > 0;)
        {
            var tail = Tail == null || Tail->Space == 0 ? Grow(pool) : Tail;
            var count = (int)Math.Min(tail->Space, left);
            input.Read(MemoryMarshal.AsBytes(new Span<Ticket>(Chunk.At(tail, tail->End), count)));
            tail->End += count;
            _count += (uint)count;
            left -= count;
        }
    }

    private void Append(ChunkPool pool, ReadOnlySpan<Ticket> tickets)
    {
        while (!tickets.IsEmpty)
        {
            var tail = Tail == null || Tail->Space == 0 ? Grow(pool) : Tail;
            var count = Math.Min(tail->Space, tickets.Length);
            tickets[..count].CopyTo(new Span<Ticket>(Chunk.At(tail, tail->End), count));
            tail->End += count;
            _count += (uint)count;
            tickets = tickets[count..];
        }
    }

    private Chunk* Grow(ChunkPool pool)
    {
        // Each chunk is one size larger than the previous one, because a list that has grown will probably grow
        // further.
        var chunk = pool.Rent(Tail == null ? 0 : Math.Min(Tail->Size + 1, Chunk.Sizes - 1));
        if (Tail == null)
        {
            Head = chunk;
        }
        else
        {
            Tail->Next = chunk;
        }

        Tail = chunk;
        return chunk;
    }

    private void MoveHead(ChunkPool pool, ref ChunkList to)
    {
        var tickets = Chunk.Tickets(Head, _start);
        to.Append(pool, tickets);
        _count -= (uint)tickets.Length;
        RemoveHead(pool);
    }

    private void RemoveHead(ChunkPool pool)
    {
        var head = Head;
        Head = head->Next;
        Tail = Head == null ? null : Tail;
        _start = 0;
        pool.Return(head);
    }
}
