using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Sched.Engine;

/// <summary>
/// One hash table of a <see cref="SeqIndex"/>: open addressing with linear probing, in lazily allocated pages.
/// Lookups keep working while a resize drains the table into its replacement.
/// </summary>
internal sealed unsafe class SeqIndexTable<TKey>(long size) : IDisposable
    where TKey : unmanaged, IBinaryInteger<TKey>
{
    private const int BucketsPerPageLog2 = 12;
    private const int BucketsPerPage = 1 << BucketsPerPageLog2;

    private static readonly PagePool BucketPagePool = new(BucketsPerPage * sizeof(Entry));

    private readonly nint[] _pages = new nint[Math.Max(1, size >> BucketsPerPageLog2)];

    // All buckets before this index are empty.
    private long _drainedBucketCount;

    ~SeqIndexTable() => FreePages();

    public long BucketCount { get; } = size;

    public int Count { get; private set; }

    public bool IsDrained => _drainedBucketCount == BucketCount;

    private static TKey EmptyKey => TKey.Zero;

    // Tombstone for a key removed while the table is being drained. Probing continues past it.
    private static TKey TombstoneKey => -TKey.One;

    public bool TryGetSlot(TKey key, out int slot)
    {
        var bucket = FindBucket(key);
        slot = bucket < 0 ? -1 : GetEntry(bucket)->Slot;
        return bucket >= 0;
    }

    public void Add(TKey key, int slot)
    {
        Invariant.Holds(Count + 1 < BucketCount);
        Invariant.Holds(_drainedBucketCount == 0);
        var bucket = GetHomeBucket(key);
        while (GetKeyAt(bucket) != EmptyKey)
        {
            Invariant.Holds(GetKeyAt(bucket) != key);
            bucket = GetNextBucket(bucket);
        }

        *GetOrAllocateEntry(bucket) = new Entry { Key = key, Slot = slot };
        Count++;
    }

    public bool TryRemove(TKey key)
    {
        var bucket = FindBucket(key);
        if (bucket < 0)
        {
            return false;
        }

        Count--;
        if (_drainedBucketCount > 0)
        {
            GetEntry(bucket)->Key = TombstoneKey;
        }
        else
        {
            ShiftBackIntoGap(bucket);
        }

        return true;
    }

    /// <summary>Drains the next bucket. Returns false if it had no key.</summary>
    public bool TryDrainNextBucket(out TKey key, out int slot)
    {
        Invariant.Holds(!IsDrained);
        var bucket = _drainedBucketCount++;
        key = GetKeyAt(bucket);
        var exists = key != EmptyKey && key != TombstoneKey;
        slot = exists ? GetEntry(bucket)->Slot : -1;
        Count -= exists ? 1 : 0;
        if (_drainedBucketCount % BucketsPerPage == 0)
        {
            FreePage(bucket >> BucketsPerPageLog2);
        }

        return exists;
    }

    public void Dispose()
    {
        FreePages();
        GC.SuppressFinalize(this);
    }

    // Skips the buckets that a resize has already drained. A key that hashes to one of them may still be in a later
    // bucket, because of collisions.
    private long FindBucket(TKey key)
    {
        for (var bucket = Math.Max(GetHomeBucket(key), _drainedBucketCount); bucket < BucketCount; bucket++)
        {
            var found = GetKeyAt(bucket);
            if (found == key)
            {
                return bucket;
            }

            if (found == EmptyKey)
            {
                return -1;
            }
        }

        return FindBucketAfterWrap(key);
    }

    // Continues a probe that reached the end of the table, wrapping around to the first bucket that has not been
    // drained.
    private long FindBucketAfterWrap(TKey key)
    {
        for (var bucket = _drainedBucketCount; bucket < BucketCount && GetKeyAt(bucket) != EmptyKey; bucket++)
        {
            if (GetKeyAt(bucket) == key)
            {
                return bucket;
            }
        }

        return -1;
    }

    // Backward-shift deletion, which avoids tombstones that would slow later lookups.
    private void ShiftBackIntoGap(long gap)
    {
        for (var bucket = GetNextBucket(gap); GetKeyAt(bucket) != EmptyKey; bucket = GetNextBucket(bucket))
        {
            var home = GetHomeBucket(GetKeyAt(bucket));
            var stays = gap < bucket ? home > gap && home <= bucket : home > gap || home <= bucket;
            if (!stays)
            {
                *GetEntry(gap) = *GetEntry(bucket);
                gap = bucket;
            }
        }

        GetEntry(gap)->Key = EmptyKey;
    }

    // Hashes the key, because consecutive keys in adjacent buckets would cluster and lengthen probe sequences.
    private long GetHomeBucket(TKey key) =>
        (long)(HashMixer.Mix(ulong.CreateTruncating(key)) & (ulong)(BucketCount - 1));

    private long GetNextBucket(long bucket) => (bucket + 1) & (BucketCount - 1);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private TKey GetKeyAt(long bucket) => _pages[bucket >> BucketsPerPageLog2] == 0 ? EmptyKey : GetEntry(bucket)->Key;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Entry* GetEntry(long bucket) =>
        (Entry*)_pages[bucket >> BucketsPerPageLog2] + (bucket & (BucketsPerPage - 1));

    private Entry* GetOrAllocateEntry(long bucket)
    {
        ref var page = ref _pages[bucket >> BucketsPerPageLog2];
        if (page == 0)
        {
            page = (nint)BucketPagePool.Rent();
            new Span<Entry>((void*)page, (int)Math.Min(BucketCount, BucketsPerPage)).Clear();
        }

        return GetEntry(bucket);
    }

    private void FreePage(long page)
    {
        if (_pages[page] != 0)
        {
            BucketPagePool.Return((void*)_pages[page]);
            _pages[page] = 0;
        }
    }

    private void FreePages()
    {
        for (var page = 0; page < _pages.Length; page++)
        {
            FreePage(page);
        }
    }

    // Packed to save four bytes of padding, because each job and schedule has at least two index entries.
    [StructLayout(LayoutKind.Sequential, Pack = sizeof(int))]
    private struct Entry
    {
        public TKey Key;
        public int Slot;
    }
}
