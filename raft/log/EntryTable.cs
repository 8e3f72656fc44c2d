namespace Sched.Raft;

/// <summary>Where an entry is stored. A new entry is in memory; once it is flushed, it is also in a file.</summary>
internal struct EntrySlot
{
    public long Term;
    public long LogPosition;

    /// <summary>The encoded record; null if it is only on disk.</summary>
    public byte[]? CachedRecord;

    public int PayloadLength;
    public RecordKind Kind;
}

/// <summary>The entries after the previous checkpoint, by index. The caller holds the log's lock.</summary>
/// <param name="maxCachedBytes">The maximum number of bytes of records to keep in memory.</param>
internal sealed class EntryTable(long maxCachedBytes)
{
    private EntrySlot[] _slots = new EntrySlot[1024];
    private long _cachedBytes;

    // Entries below this index have been evicted from memory.
    private long _firstCachedIndex = 1;

    /// <summary>The index before the first entry.</summary>
    public long IndexBeforeFirstEntry { get; private set; }

    /// <summary>The term of the entry at <see cref="IndexBeforeFirstEntry"/>.</summary>
    public long BaseTerm { get; private set; }

    /// <summary>The index of the last entry.</summary>
    public long LastIndex { get; private set; }

    public long LastTerm => GetTermAt(LastIndex);

    /// <summary>
    /// The entry at an index between <see cref="IndexBeforeFirstEntry"/> and <see cref="LastIndex"/>.
    /// </summary>
    public ref EntrySlot this[long index] => ref _slots[index & (_slots.Length - 1)];

    public long GetTermAt(long index) => index <= IndexBeforeFirstEntry ? BaseTerm : this[index].Term;

    public void Add(in EntrySlot slot)
    {
        if (LastIndex - IndexBeforeFirstEntry == _slots.Length)
        {
            DoubleCapacity();
        }

        LastIndex++;
        Invariant.Holds(this[LastIndex].CachedRecord is null);
        this[LastIndex] = slot;
        _cachedBytes += slot.CachedRecord?.Length ?? 0;
    }

    /// <summary>Removes the entries after an index.</summary>
    public void TruncateAfter(long index)
    {
        Invariant.Holds(index >= IndexBeforeFirstEntry);
        for (; LastIndex > index; LastIndex--)
        {
            ClearSlot(LastIndex);
        }

        _firstCachedIndex = Math.Min(_firstCachedIndex, LastIndex + 1);
    }

    /// <summary>Removes the entries up to the given index, which a checkpoint now covers.</summary>
    public void RemoveThrough(long index, long term)
    {
        Invariant.Holds(index >= IndexBeforeFirstEntry);
        Invariant.Holds(index <= LastIndex);
        for (var i = IndexBeforeFirstEntry + 1; i <= index; i++)
        {
            ClearSlot(i);
        }

        (IndexBeforeFirstEntry, BaseTerm) = (index, term);
        _firstCachedIndex = Math.Max(_firstCachedIndex, index + 1);
    }

    /// <summary>Removes all entries. The log continues after the given index.</summary>
    public void ResetToIndex(long index, long term)
    {
        TruncateAfter(IndexBeforeFirstEntry);
        Invariant.Holds(_cachedBytes == 0);
        (IndexBeforeFirstEntry, BaseTerm, LastIndex, _firstCachedIndex) = (index, term, index, index + 1);
    }

    /// <summary>Evicts the oldest flushed entries from memory when over the limit.</summary>
    public void EvictFlushedRecords(long flushedPosition)
    {
        for (; _cachedBytes > maxCachedBytes && _firstCachedIndex <= LastIndex; _firstCachedIndex++)
        {
            ref var slot = ref this[_firstCachedIndex];
            if (slot.LogPosition >= flushedPosition)
            {
                return;
            }

            _cachedBytes -= slot.CachedRecord?.Length ?? 0;
            slot.CachedRecord = null;
        }
    }

    private void ClearSlot(long index)
    {
        ref var slot = ref this[index];
        _cachedBytes -= slot.CachedRecord?.Length ?? 0;
        Invariant.Holds(_cachedBytes >= 0);
        slot = default;
    }

    private void DoubleCapacity()
    {
        var old = _slots;
        _slots = new EntrySlot[old.Length * 2];
        for (var i = IndexBeforeFirstEntry + 1; i <= LastIndex; i++)
        {
            this[i] = old[i & (old.Length - 1)];
        }
    }
}
