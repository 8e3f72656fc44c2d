namespace Sched.Engine;

/// <summary>
/// Records that one log entry has read or written, by key. The last write wins. The table is cleared for each entry and
/// sized to recent demand.
/// </summary>
internal sealed class ReadTable<TValue>
{
    private const int SizeMin = 256;

    // The table never shrinks below this size, to avoid repeated resizing when large submissions alternate with small
    // log entries. Above this size, it halves after each entry that leaves it mostly empty.
    private const int KeptSize = 4_096;

    private UInt128[] _keys = new UInt128[SizeMin];
    private TValue[] _values = new TValue[SizeMin];
    private bool[] _isTaken = new bool[SizeMin];
    private int[] _usedSlots = new int[SizeMin];
    private int _count;

    /// <summary>The table's capacity.</summary>
    public int Size => _keys.Length;

    public void Clear()
    {
        if (Size > KeptSize && _count < Size / 16)
        {
            Allocate(Size / 2);
            return;
        }

        foreach (var slot in _usedSlots.AsSpan(0, _count))
        {
            _values[slot] = default!;
            _isTaken[slot] = false;
        }

        _count = 0;
    }

    public bool TryGet(UInt128 key, out TValue value)
    {
        var i = HomeSlot(key);
        while (_isTaken[i])
        {
            if (_keys[i] == key)
            {
                value = _values[i];
                return true;
            }

            i = Next(i);
        }

        value = default!;
        return false;
    }

    public void Set(UInt128 key, in TValue value)
    {
        if ((_count + 1) * 4 > Size * 3)
        {
            Grow();
        }

        var i = HomeSlot(key);
        while (_isTaken[i] && _keys[i] != key)
        {
            i = Next(i);
        }

        if (!_isTaken[i])
        {
            _usedSlots[_count++] = i;
        }

        _keys[i] = key;
        _values[i] = value;
        _isTaken[i] = true;
        Invariant.Holds(_count < Size);
    }

    private void Grow()
    {
        var (keys, values, usedSlots, count) = (_keys, _values, _usedSlots, _count);
        Allocate(Size * 2);
        foreach (var slot in usedSlots.AsSpan(0, count))
        {
            Set(keys[slot], values[slot]);
        }
    }

    private void Allocate(int size)
    {
        _keys = new UInt128[size];
        _values = new TValue[size];
        _isTaken = new bool[size];
        _usedSlots = new int[size];
        _count = 0;
    }

    private int HomeSlot(UInt128 key) =>
        (int)(HashMixer.Mix((ulong)key ^ HashMixer.Mix((ulong)(key >> 64))) & (ulong)(Size - 1));

    private int Next(int i) => (i + 1) & (Size - 1);
}
