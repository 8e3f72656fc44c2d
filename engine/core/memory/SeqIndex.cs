namespace Sched.Engine;

/// <summary>
/// Maps a positive key, such as a sequence number or fencing token, to a slot. Resizing is incremental, so no single
/// operation is slow. It cannot be enumerated, because the order would differ between nodes.
/// </summary>
internal sealed class SeqIndex : IDisposable
{
    private const int SizeMin = 64;

    // The table doubles when it is 3/4 full, and shrinks to a quarter of its size when it is 1/8 full. Migrating
    // sixteen buckets per operation empties the old table long before the next resize.
    private const int BucketsMigratedPerChange = 16;

    private SeqIndexTable _table = new(SizeMin);

    // The previous table during a resize; otherwise null.
    private SeqIndexTable? _old;

    public int Count => _table.Count + (_old?.Count ?? 0);

    /// <summary>The number of buckets in the current hash table.</summary>
    public long Size => _table.Size;

    /// <summary>The total number of buckets migrated from old hash tables during resizes.</summary>
    public long BucketsMigrated { get; private set; }

    public bool TryGet(long key, out int slot)
    {
        slot = -1;
        return key > 0 && (_table.TryGet(key, out slot) || (_old is not null && _old.TryGet(key, out slot)));
    }

    public void Add(long key, int slot)
    {
        Invariant.Holds(key > 0);
        MigrateBuckets();
        Resize();
        _table.Add(key, slot);
    }

    /// <summary>Removes a key, which must exist.</summary>
    public void Remove(long key)
    {
        MigrateBuckets();
        Resize();
        if (!_table.TryRemove(key))
        {
            var existed = _old is not null && _old.TryRemove(key);
            Invariant.Holds(existed);
        }
    }

    public void Dispose()
    {
        _table.Dispose();
        _old?.Dispose();
    }

    private void Resize()
    {
        var size = SizeFor(_table.Size);
        if (_old is not null || size == _table.Size)
        {
            return;
        }

        _old = _table;
        _table = new SeqIndexTable(size);
    }

    private long SizeFor(long size)
    {
        if ((Count + 1L) * 4 > size * 3)
        {
            return size * 2;
        }

        return Count * 8L < size ? Math.Max(size / 4, SizeMin) : size;
    }

    private void MigrateBuckets()
    {
        if (_old is null)
        {
            return;
        }

        for (var i = 0; i < BucketsMigratedPerChange && !_old.IsDrained; i++)
        {
            BucketsMigrated++;
            if (_old.TryTakeNext(out var key, out var slot))
            {
                _table.Add(key, slot);
            }
        }

        if (_old.IsDrained)
        {
            Invariant.Holds(_old.Count == 0);
            _old.Dispose();
            _old = null;
        }
    }
}
