namespace Sched.Raft;

/// <summary>Where an entry is stored. A new entry is in memory; once it is flushed, it is also in a file.</summary>
internal struct EntrySlot
{
    public long Term;
    public long Position;

    /// <summary>The encoded record; null if it is only on disk.</summary>
    public byte[]? Record;

    public int Length;
    public RecordKind Kind;
}

/// <summary>The entries after the previous checkpoint, by index. The caller holds the log's lock.</summary>
/// <param name="bytesMax">The maximum number of bytes of records to keep in memory.</param>
internal sealed class EntryTable(long bytesMax)
{
    private EntrySlot[] _slots = new EntrySlot[1024];
    private long _bytes;

    // Entries below this index have been evicted from memory.
    private long _firstInMemory = 1;

    /// <summary>The index before the first entry.</summary>
    public long Base { get; private set; }

    /// <summary>The term of the entry at <see cref="Base"/>.</summary>
    public long BaseTerm { get; private set; }

    /// <summary>The index of the last entry.</summary>
    public long Last { get; private set; }

    public long LastTerm => TermOf(Last);

    /// <summary>The entry at an index between <see cref="Base"/> and <see cref="Last"/>.</summary>
    public ref EntrySlot this[long index] => ref _slots[index & (_slots.Length - 1)];

    public long TermOf(long index) => index <= Base ? BaseTerm : this[index].Term;

    public void Add(in EntrySlot slot)
    {
        if (Last - Base == _slots.Length)
        {
            Grow();
        }

        Last++;
        this[Last] = slot;
        _bytes += slot.Record?.Length ?? 0;
    }

    /// <summary>Removes the entries after an index.</summary>
    public void TruncateAfter(long index)
    {
        Invariant.Holds(index >= Base);
        for (; Last > index; Last--)
        {
            Remove(Last);
        }

        _firstInMemory = Math.Min(_firstInMemory, Last + 1);
    }

    /// <summary>Removes the entries up to the given index, which a checkpoint now covers.</summary>
    public void RemoveThrough(long index, long term)
    {
        Invariant.Holds(index >= Base);
        Invariant.Holds(index <= Last);
        for (var i = Base + 1; i <= index; i++)
        {
            Remove(i);
        }

        (Base, BaseTerm) = (index, term);
        _firstInMemory = Math.Max(_firstInMemory, index + 1);
    }

    /// <summary>Removes all entries. The log continues after the given index.</summary>
    public void Restart(long index, long term)
    {
        TruncateAfter(Base);
        (Base, BaseTerm, Last, _firstInMemory) = (index, term, index, index + 1);
    }

    /// <summary>Evicts the oldest flushed entries from memory when over the limit.</summary>
    public void Evict(long flushed)
    {
        for (; _bytes > bytesMax && _firstInMemory <= Last; _firstInMemory++)
        {
            ref var slot = ref this[_firstInMemory];
            if (slot.Position >= flushed)
            {
                return;
            }

            _bytes -= slot.Record?.Length ?? 0;
            slot.Record = null;
        }
    }

    private void Remove(long index)
    {
        ref var slot = ref this[index];
        _bytes -= slot.Record?.Length ?? 0;
        slot = default;
    }

    private void Grow()
    {
        var old = _slots;
        _slots = new EntrySlot[old.Length * 2];
        for (var i = Base + 1; i <= Last; i++)
        {
            this[i] = old[i & (old.Length - 1)];
        }
    }
}
