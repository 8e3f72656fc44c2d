namespace Sched.Engine;

/// <summary>
/// Records that one log entry has read or written, by key. The last write wins. The table is cleared for each entry and
/// sized to recent demand.
/// </summary>
internal sealed class RecordCacheTable<TValue>
{
    private const int MinCapacity = 256;

    // The table never shrinks below this size, to avoid repeated resizing when large submissions alternate with small
    // log entries. Above this size, it halves after each entry that leaves it mostly empty.
    private const int MaxIdleCapacity = 4_096;

    private UInt128[] _keys = new UInt128[MinCapacity];
    private TValue[] _values = new TValue[MinCapacity];
    private bool[] _isSlotUsed = new bool[MinCapacity];
    private int[] _usedSlots = new int[MinCapacity];
    private int _count;

    /// <summary>The table's capacity.</summary>
    public int Capacity => _keys.Length;

    public int Count => _count;

    public void Clear()
    {
        if (Capacity > MaxIdleCapacity && _count < Capacity / 16)
        {
            AllocateArrays(Capacity / 2);
            return;
        }

        foreach (var slot in _usedSlots.AsSpan(0, _count))
        {
            _values[slot] = default!;
            _isSlotUsed[slot] = false;
        }

        _count = 0;
    }

    public bool TryGet(UInt128 key, out TValue value)
    {
        var i = GetHomeSlot(key);
        while (_isSlotUsed[i])
        {
            if (_keys[i] == key)
            {
                value = _values[i];
                return true;
            }

            i = GetNextProbeSlot(i);
        }

        value = default!;
        return false;
    }

    public void Set(UInt128 key, in TValue value)
    {
        if ((_count + 1) * 4 > Capacity * 3)
        {
            Grow();
        }

        var i = GetHomeSlot(key);
        while (_isSlotUsed[i] && _keys[i] != key)
        {
            i = GetNextProbeSlot(i);
        }

        if (!_isSlotUsed[i])
        {
            _usedSlots[_count++] = i;
        }

        _keys[i] = key;
        _values[i] = value;
        _isSlotUsed[i] = true;
        Invariant.Holds(_count < Capacity);
    }

    private void Grow()
    {
        var (keys, values, usedSlots, count) = (_keys, _values, _usedSlots, _count);
        AllocateArrays(Capacity * 2);
        foreach (var slot in usedSlots.AsSpan(0, count))
        {
            Set(keys[slot], values[slot]);
        }
    }

    private void AllocateArrays(int size)
    {
        _keys = new UInt128[size];
        _values = new TValue[size];
        _isSlotUsed = new bool[size];
        _usedSlots = new int[size];
        _count = 0;
    }

    private int GetHomeSlot(UInt128 key) =>
        (int)(HashMixer.Mix((ulong)key ^ HashMixer.Mix((ulong)(key >> 64))) & (ulong)(Capacity - 1));

    private int GetNextProbeSlot(int i) => (i + 1) & (Capacity - 1);
}
