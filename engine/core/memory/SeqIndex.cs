using System.Numerics;

namespace Sched.Engine;

/// <inheritdoc cref="SeqIndex{TKey}"/>
internal sealed class SeqIndex : SeqIndex<long>;

/// <summary>
/// Maps a positive key, such as a sequence number or fencing token, to a slot. Resizing is incremental, so no single
/// operation is slow. It cannot be enumerated, because the order would differ between nodes.
/// </summary>
internal class SeqIndex<TKey> : IDisposable
    where TKey : unmanaged, IBinaryInteger<TKey>
{
    private const int MinBucketCount = 64;

    // The table doubles when it is 3/4 full, and shrinks to a quarter of its size when it is 1/8 full. Migrating
    // sixteen buckets per operation empties the old table long before the next resize.
    private const int BucketsMigratedPerChange = 16;

    private SeqIndexTable<TKey> _table = new(MinBucketCount);

    // The previous table during a resize; otherwise null.
    private SeqIndexTable<TKey>? _drainingTable;

    public int Count => _table.Count + (_drainingTable?.Count ?? 0);

    /// <summary>The number of buckets in the current hash table.</summary>
    public long BucketCount => _table.BucketCount;

    /// <summary>The total number of buckets migrated from old hash tables during resizes.</summary>
    public long MigratedBucketCount { get; private set; }

    public bool TryGetSlot(TKey key, out int slot)
    {
        slot = -1;
        return key > TKey.Zero && (_table.TryGetSlot(key, out slot)
            || (_drainingTable is not null && _drainingTable.TryGetSlot(key, out slot)));
    }

    public void Add(TKey key, int slot)
    {
        Invariant.Holds(key > TKey.Zero);
        MigrateBuckets();
        ResizeIfNeeded();
        _table.Add(key, slot);
    }

    /// <summary>Removes a key, which must exist.</summary>
    public void Remove(TKey key)
    {
        MigrateBuckets();
        ResizeIfNeeded();
        if (!_table.TryRemove(key))
        {
            var existed = _drainingTable is not null && _drainingTable.TryRemove(key);
            Invariant.Holds(existed);
        }
    }

    public void Dispose()
    {
        _table.Dispose();
        _drainingTable?.Dispose();
    }

    private void ResizeIfNeeded()
    {
        var size = ComputeTargetSize(_table.BucketCount);
        if (_drainingTable is not null || size == _table.BucketCount)
        {
            return;
        }

        _drainingTable = _table;
        _table = new SeqIndexTable<TKey>(size);
    }

    private long ComputeTargetSize(long size)
    {
        if ((Count + 1L) * 4 > size * 3)
        {
            return size * 2;
        }

        return Count * 8L < size ? Math.Max(size / 4, MinBucketCount) : size;
    }

    private void MigrateBuckets()
    {
        if (_drainingTable is null)
        {
            return;
        }

        for (var i = 0; i < BucketsMigratedPerChange && !_drainingTable.IsDrained; i++)
        {
            MigratedBucketCount++;
            if (_drainingTable.TryDrainNextBucket(out var key, out var slot))
            {
                _table.Add(key, slot);
            }
        }

        if (_drainingTable.IsDrained)
        {
            Invariant.Holds(_drainingTable.Count == 0);
            _drainingTable.Dispose();
            _drainingTable = null;
        }
    }
}
