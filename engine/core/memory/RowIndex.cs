using System.Runtime.CompilerServices;
using Sched.Wheel;

namespace Sched.Engine;

/// <summary>A row that is found by a sequence number. The key of a free slot is 0.</summary>
internal interface IKeyedRow
{
    long Key { get; }
}

/// <summary>
/// Finds a table's rows by their keys. A command looks up the same row several times, and a spike visits rows in the
/// order in which they were added. So the last slot and its successor are tried before the hash index, where nearly
/// every lookup in a large table misses the processor's caches. The results do not depend on that order.
/// </summary>
internal sealed class RowIndex<T>(PagedTable<T> rows) : IDisposable
    where T : unmanaged, IKeyedRow
{
    // Each range of keys has its own hash index, whose entries therefore take 8 bytes instead of 12.
    private const int RangeBits = 30;

    private readonly List<SeqIndex<int>?> _slotByKeyByRange = [];
    private int _lastSlot;

    /// <summary>The number of lookups that needed the hash index.</summary>
    public long HashLookupCount { get; private set; }

    public bool TryGetSlot(long key, out int slot)
    {
        slot = -1;
        if (rows.Count == 0 || key is <= 0 or > Ticket.MaxSeq)
        {
            return false;
        }

        slot = HasKey(_lastSlot, key) ? _lastSlot : HasKey(_lastSlot + 1, key) ? _lastSlot + 1 : FindByHash(key);
        _lastSlot = slot < 0 ? _lastSlot : slot;
        return slot >= 0;
    }

    /// <summary>Indexes a new row, as soon as its key is set.</summary>
    public void Add(int slot)
    {
        var key = rows.GetReadOnly(slot).Key;
        Invariant.Holds(key is > 0 and <= Ticket.MaxSeq);
        while (GetRange(key) >= _slotByKeyByRange.Count)
        {
            _slotByKeyByRange.Add(null);
        }

        (_slotByKeyByRange[GetRange(key)] ??= new SeqIndex<int>()).Add(GetKeyInRange(key), slot);
        _lastSlot = slot;
    }

    /// <summary>Removes a row from the index and from the table.</summary>
    public void RemoveRow(int slot)
    {
        var key = rows.GetReadOnly(slot).Key;
        var slotByKey = _slotByKeyByRange[GetRange(key)]!;
        slotByKey.Remove(GetKeyInRange(key));
        rows.Remove(slot);
        if (slotByKey.Count == 0 && GetRange(key) < _slotByKeyByRange.Count - 1)
        {
            slotByKey.Dispose();
            _slotByKeyByRange[GetRange(key)] = null;
        }
    }

    public void Dispose() => _slotByKeyByRange.ForEach(static slotByKey => slotByKey?.Dispose());

    private static int GetRange(long key) => (int)(key >> RangeBits);

    private static int GetKeyInRange(long key) => (int)(key & ((1 << RangeBits) - 1)) + 1;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool HasKey(int slot, long key) => slot < rows.Capacity && rows.GetReadOnly(slot).Key == key;

    private int FindByHash(long key)
    {
        HashLookupCount++;
        var slotByKey = GetRange(key) < _slotByKeyByRange.Count ? _slotByKeyByRange[GetRange(key)] : null;
        return slotByKey is not null && slotByKey.TryGetSlot(GetKeyInRange(key), out var slot) ? slot : -1;
    }
}
