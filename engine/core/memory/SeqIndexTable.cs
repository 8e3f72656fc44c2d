using System.Runtime.InteropServices;

namespace Sched.Engine;

/// <summary>
/// One hash table of a <see cref="SeqIndex"/>: open addressing with linear probing, in lazily allocated 48 KB pages.
/// Lookups keep working while a resize drains the table into its replacement.
/// </summary>
internal sealed unsafe class SeqIndexTable(long size) : IDisposable
{
    private const int PageBits = 12;
    private const int BucketsInPage = 1 << PageBits;
    private const long Free = 0;

    // Tombstone for a key removed while the table is being drained. Probing continues past it.
    private const long Removed = -1;

    private static readonly PagePool Pool = new(BucketsInPage * sizeof(Entry));

    private readonly nint[] _pages = new nint[Math.Max(1, size >> PageBits)];

    // All buckets before this index are empty.
    private long _drainedTo;

    ~SeqIndexTable() => FreePages();

    public long Size { get; } = size;

    public int Count { get; private set; }

    public bool IsDrained => _drainedTo == Size;

    public bool TryGet(long key, out int slot)
    {
        var bucket = Find(key);
        slot = bucket < 0 ? -1 : At(bucket)->Slot;
        return bucket >= 0;
    }

    public void Add(long key, int slot)
    {
        Invariant.Holds(Count + 1 < Size);
        Invariant.Holds(_drainedTo == 0);
        var bucket = HomeBucket(key);
        while (KeyAt(bucket) != Free)
        {
            Invariant.Holds(KeyAt(bucket) != key);
            bucket = Next(bucket);
        }

        *AtOrNew(bucket) = new Entry { Key = key, Slot = slot };
        Count++;
    }

    public bool TryRemove(long key)
    {
        var bucket = Find(key);
        if (bucket < 0)
        {
            return false;
        }

        Count--;
        if (_drainedTo > 0)
        {
            At(bucket)->Key = Removed;
        }
        else
        {
            CloseGap(bucket);
        }

        return true;
    }

    /// <summary>Drains the next bucket. Returns false if it had no key.</summary>
    public bool TryTakeNext(out long key, out int slot)
    {
        Invariant.Holds(!IsDrained);
        var bucket = _drainedTo++;
        key = KeyAt(bucket);
        var exists = key is not (Free or Removed);
        slot = exists ? At(bucket)->Slot : -1;
        Count -= exists ? 1 : 0;
        if (_drainedTo % BucketsInPage == 0)
        {
            FreePage(bucket >> PageBits);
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
    private long Find(long key)
    {
        for (var bucket = Math.Max(HomeBucket(key), _drainedTo); bucket < Size; bucket++)
        {
            var found = KeyAt(bucket);
            if (found == key)
            {
                return bucket;
            }

            if (found == Free)
            {
                return -1;
            }
        }

        return FindFromStart(key);
    }

    // Continues a probe that reached the end of the table, wrapping around to the first bucket that has not been
    // drained.
    private long FindFromStart(long key)
    {
        for (var bucket = _drainedTo; bucket < Size && KeyAt(bucket) != Free; bucket++)
        {
            if (KeyAt(bucket) == key)
            {
                return bucket;
            }
        }

        return -1;
    }

    // Backward-shift deletion, which avoids tombstones that would slow later lookups.
    private void CloseGap(long gap)
    {
        for (var bucket = Next(gap); KeyAt(bucket) != Free; bucket = Next(bucket))
        {
            var home = HomeBucket(KeyAt(bucket));
            var stays = gap < bucket ? home > gap && home <= bucket : home > gap || home <= bucket;
            if (!stays)
            {
                *At(gap) = *At(bucket);
                gap = bucket;
            }
        }

        At(gap)->Key = Free;
    }

    // Hashes the key, because consecutive keys in adjacent buckets would cluster and lengthen probe sequences.
    private long HomeBucket(long key) => (long)(HashMixer.Mix((ulong)key) & (ulong)(Size - 1));

    private long Next(long bucket) => (bucket + 1) & (Size - 1);

    private long KeyAt(long bucket) => _pages[bucket >> PageBits] == 0 ? Free : At(bucket)->Key;

    private Entry* At(long bucket) => (Entry*)_pages[bucket >> PageBits] + (bucket & (BucketsInPage - 1));

    private Entry* AtOrNew(long bucket)
    {
        ref var page = ref _pages[bucket >> PageBits];
        if (page == 0)
        {
            page = (nint)Pool.Rent();
            new Span<Entry>((void*)page, (int)Math.Min(Size, BucketsInPage)).Clear();
        }

        return At(bucket);
    }

    private void FreePage(long page)
    {
        if (_pages[page] != 0)
        {
            Pool.Return((void*)_pages[page]);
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
        public long Key;
        public int Slot;
    }
}
