using System.Numerics;
using System.Runtime.InteropServices;

namespace Sched.Wheel;

/// <summary>
/// The tickets due exactly at the start of one minute, with a list per queue and priority. When the minute starts, each
/// list is delivered whole, in creation order, so the cost depends on the number of queues rather than jobs.
/// </summary>
internal sealed unsafe class MinuteBuckets(ChunkPool pool) : IDisposable
{
    private const int Priorities = 8;
    private const int IndexPageBits = 9;
    private const int KeysInIndexPage = 1 << IndexPageBits;
    private const int GroupPageBits = 10;
    private const int GroupsInPage = 1 << GroupPageBits;

    // Maps each queue and priority to the index of its ticket list, plus one so that 0 means none. The map is paged, so
    // that only pages in use take memory and growing it copies only the page table.
    private nint[] _index = [];
    private nint[] _groupPages = [];
    private int _first;
    private int _end;

    ~MinuteBuckets() => FreePages();

    public bool IsEmpty => _first == _end;

    public int Groups => _end - _first;

    public void Append(in Ticket ticket)
    {
        ref var group = ref FindOrAdd(KeyOf(in ticket));

        // Sequence numbers follow submission order, so comparing with the last ticket is enough to rule out a
        // duplicate.
        Invariant.Holds(group.List.Count == 0 || group.List.Last().Seq < ticket.Seq);
        group.List.Append(pool, in ticket);
        group.Live++;
    }

    /// <summary>Returns whether a ticket, which must be in the wheel, is in one of the lists.</summary>
    public bool Has(in Ticket ticket)
    {
        var number = Find(KeyOf(in ticket));
        return number >= 0 && ticket.Seq <= GroupAt(number)->List.Last().Seq;
    }

    /// <summary>Marks a ticket in one of the lists as withdrawn.</summary>
    public void Withdraw(in Ticket ticket)
    {
        var group = GroupAt(Find(KeyOf(in ticket)));
        group->Live--;
        Invariant.Holds(group->Live >= 0);
    }

    /// <summary>Removes the first list and moves its tickets into an empty target list.</summary>
    public void RemoveFirst(TicketList into, out uint queue, out int priority, out long live)
    {
        Invariant.Holds(!IsEmpty);
        Invariant.Holds(into.Count == 0);
        var group = GroupAt(_first);
        (queue, priority, live) = (group->Key / Priorities, (int)(group->Key % Priorities), group->Live);
        into.TakeAll(ref group->List);
        ForgetKey(group->Key);
        _first++;
        FreeGroupsBefore(_first);
    }

    /// <summary>
    /// Scans up to <c>maxLooks</c> ticket lists in delivery order. For each list with live tickets, adds its queue ID
    /// to <c>queues</c> if not already present. Returns the new count.
    /// </summary>
    public int AddQueues(Span<uint> queues, int found, int maxLooks)
    {
        for (var i = _first; i < Math.Min(_end, _first + maxLooks) && found < queues.Length; i++)
        {
            var queue = GroupAt(i)->Key / Priorities;
            if (GroupAt(i)->Live > 0 && !queues[..found].Contains(queue))
            {
                queues[found++] = queue;
            }
        }

        return found;
    }

    /// <summary>Adds live runs to the window, in delivery order, until the window is full.</summary>
    public void AddFirst(SeqBits live, ref RunWindow window)
    {
        for (var i = _first; i < _end && !window.IsFull; i++)
        {
            GroupAt(i)->List.AddFirst(live, ref window);
        }
    }

    public void LookAt(ref MinuteScan look)
    {
        for (var i = _first; i < _end; i++)
        {
            look.At(in GroupAt(i)->List);
        }
    }

    public void AddTo(TicketScan scan)
    {
        for (var i = _first; i < _end && !scan.IsOverLimit; i++)
        {
            scan.Add(in GroupAt(i)->List);
        }
    }

    /// <summary>Drops all lists.</summary>
    public void Clear()
    {
        while (!IsEmpty)
        {
            var group = GroupAt(_first);
            group->List.Clear(pool);
            ForgetKey(group->Key);
            _first++;
            FreeGroupsBefore(_first);
        }
    }

    /// <summary>
    /// Writes the list count, then for each list: key, live count and ticket count (8 bytes each), followed by the
    /// tickets.
    /// </summary>
    public void WriteTo(SnapshotPieces output)
    {
        output.WriteInt64(Groups);
        for (var i = _first; i < _end; i++)
        {
            var group = GroupAt(i);
            output.WriteInt64(group->Key);
            output.WriteInt64(group->Live);
            output.WriteInt64(group->List.Count);
            output.Add(group->List.Prefix);
        }
    }

    /// <summary>Loads this minute from a snapshot; it must be empty. Returns the number of tickets.</summary>
    public long ReadFrom(ref SnapshotInput reader)
    {
        Invariant.Holds(IsEmpty);
        var read = 0L;
        for (var left = reader.ReadInt64(); left > 0; left--)
        {
            ref var group = ref FindOrAdd(reader.ReadUInt32());
            group.Live = reader.ReadInt64();
            var tickets = reader.ReadInt64();
            group.List.ReadFrom(ref reader, tickets, pool);
            Invariant.Holds(group.Live <= tickets);
            read += tickets;
        }

        return read;
    }

    /// <summary>
    /// Frees this object's lookup tables, but not the ticket lists' chunks, which belong to the pool. Call
    /// <see cref="Clear"/> first to return those.
    /// </summary>
    public void Dispose()
    {
        FreePages();
        GC.SuppressFinalize(this);
    }

    private static uint KeyOf(in Ticket ticket) => (ticket.Queue * Priorities) + (uint)ticket.Priority;

    private Group* GroupAt(int number)
    {
        Invariant.Holds(number >= _first);
        Invariant.Holds(number < _end);
        return (Group*)_groupPages[number >> GroupPageBits] + (number & (GroupsInPage - 1));
    }

    private int Find(uint key)
    {
        var page = key >> IndexPageBits;
        if (page >= _index.Length || _index[page] == 0)
        {
            return -1;
        }

        return ((IndexPage*)_index[page])->Numbers[key & (KeysInIndexPage - 1)] - 1;
    }

    private ref Group FindOrAdd(uint key)
    {
        var number = Find(key);
        return ref *GroupAt(number >= 0 ? number : Add(key));
    }

    private int Add(uint key)
    {
        var groupPage = _end >> GroupPageBits;
        FreeCapacity(ref _groupPages, groupPage);
        if (_groupPages[groupPage] == 0)
        {
            _groupPages[groupPage] = (nint)NativeMemory.AllocZeroed(GroupsInPage, (nuint)sizeof(Group));
        }

        var indexPage = (int)(key >> IndexPageBits);
        FreeCapacity(ref _index, indexPage);
        if (_index[indexPage] == 0)
        {
            _index[indexPage] = (nint)NativeMemory.AllocZeroed((nuint)sizeof(IndexPage));
        }

        var number = _end++;
        var index = (IndexPage*)_index[indexPage];
        index->Numbers[key & (KeysInIndexPage - 1)] = number + 1;
        index->Count++;
        *GroupAt(number) = new Group { Key = key };
        return number;
    }

    private void ForgetKey(uint key)
    {
        var index = (IndexPage*)_index[key >> IndexPageBits];
        index->Numbers[key & (KeysInIndexPage - 1)] = 0;
        index->Count--;
        if (index->Count == 0)
        {
            NativeMemory.Free(index);
            _index[key >> IndexPageBits] = 0;
        }
    }

    private void FreeGroupsBefore(int number)
    {
        if (number == _end || (number & (GroupsInPage - 1)) == 0)
        {
            var page = (number - 1) >> GroupPageBits;
            NativeMemory.Free((void*)_groupPages[page]);
            _groupPages[page] = 0;
        }

        if (IsEmpty)
        {
            _first = _end = 0;
        }
    }

    private static void FreeCapacity(ref nint[] pages, int page)
    {
        if (page >= pages.Length)
        {
            Array.Resize(ref pages, (int)BitOperations.RoundUpToPowerOf2((uint)page + 1));
        }
    }

    private void FreePages()
    {
        foreach (var page in _index)
        {
            NativeMemory.Free((void*)page);
        }

        foreach (var page in _groupPages)
        {
            NativeMemory.Free((void*)page);
        }

        _index = [];
        _groupPages = [];
        _first = _end = 0;
    }

    private struct Group
    {
        public ChunkList List;

        /// <summary>Number of tickets that were not withdrawn.</summary>
        public long Live;

        public uint Key;
    }

    private struct IndexPage
    {
        public fixed int Numbers[KeysInIndexPage];
        public int Count;
    }
}
