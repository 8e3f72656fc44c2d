using FASTER.core;
using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Store;

using Faster = FasterKV<RecordKey, SpanByte>;
using Session = ClientSession<RecordKey, SpanByte, Slot, Slot, long, RecordFunctions>;

/// <summary>Decodes a value. Returns false when it is corrupt.</summary>
internal delegate bool RecordLayoutReader<TRecord>(RecordKey key, ReadOnlySpan<byte> value, out TRecord record);

/// <summary>
/// Reads records in batches: starts all reads, waits for them, checks the fault latch, then verifies and decodes each
/// value. A corrupt key or value throws <see cref="CorruptRecordException"/>; later reads still work. Not thread-safe.
/// </summary>
internal sealed class RecordBatchReader(Session session, Faster faster, FaultLatch faultLatch)
{
    // Other readers wait behind these reads. At 3,000 reads per second, they take 10 ms.
    private const int MaxConcurrentReads = 32;

    private readonly List<Slot> _valueBuffers = [];
    private readonly RecordKeyComparer _keyComparer = (RecordKeyComparer)faster.Comparer;

    /// <summary>How many batches needed bytes that were not in memory or in the page cache.</summary>
    public long DiskWaitCount { get; private set; }

    /// <summary>If false, a read that needs the disk sets <see cref="HasPendingReads"/> instead of waiting.</summary>
    public bool MayWait { get; set; } = true;

    /// <summary>While this is true, every read finds nothing, so its result must be discarded.</summary>
    public bool HasPendingReads { get; private set; }

    /// <summary>Creates the exception for a record whose key or value is corrupt on disk.</summary>
    public static CorruptRecordException CorruptRecordError(RecordKey key) =>
        new($"Record {key.High:x16}:{key.Low:x16} is corrupt.");

    public void Read<TKey, TRecord>(
        ReadOnlySpan<TKey> keys,
        Span<TRecord> found,
        Func<TKey, RecordKey> toRecordKey,
        RecordLayoutReader<TRecord> read)
        where TRecord : struct
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(found.Length, keys.Length);

        for (var start = 0; start < keys.Length; start += MaxConcurrentReads)
        {
            var count = Math.Min(MaxConcurrentReads, keys.Length - start);
            ReadBatch(keys.Slice(start, count), found.Slice(start, count), toRecordKey, read);
        }
    }

    public void FinishPendingReads()
    {
        if (HasPendingReads)
        {
            DiskWaitCount++;
            session.CompletePending(wait: true);
            HasPendingReads = false;
        }
    }

    private void ReadBatch<TKey, TRecord>(
        ReadOnlySpan<TKey> keys,
        Span<TRecord> found,
        Func<TKey, RecordKey> toRecordKey,
        RecordLayoutReader<TRecord> read)
        where TRecord : struct
    {
        found.Clear();
        if (HasPendingReads)
        {
            return;
        }

        for (var i = 0; i < keys.Length; i++)
        {
            GetOrAddBuffer(i).Clear();
        }

        // Compaction may move a record to the tail during the read, causing a false miss. If the log's begin address
        // moved, reread the missing records.
        long begin;
        var corruptKeysSeen = _keyComparer.CorruptKeyHitCount;
        do
        {
            begin = faster.Log.BeginAddress;
            ReadMissingValues(keys, toRecordKey);
            if (HasPendingReads)
            {
                return;
            }

            faultLatch.ThrowIfTripped();
        }
        while (begin != faster.Log.BeginAddress);

        for (var i = 0; i < keys.Length; i++)
        {
            // Fail if the lookup encountered a corrupt key, even if it found a record: the corrupt key may belong to a
            // newer version of that record.
            var key = toRecordKey(keys[i]);
            if (_keyComparer.HasHitCorruptKey(key, corruptKeysSeen)
                || (_valueBuffers[i].IsFound && !read(key, _valueBuffers[i].Value, out found[i])))
            {
                throw CorruptRecordError(key);
            }
        }
    }

    private void ReadMissingValues<TKey>(ReadOnlySpan<TKey> keys, Func<TKey, RecordKey> toRecordKey)
    {
        var isPending = false;
        for (var i = 0; i < keys.Length; i++)
        {
            isPending |= !_valueBuffers[i].IsFound && StartRead(toRecordKey(keys[i]), _valueBuffers[i]);
        }

        HasPendingReads = isPending && !session.CompletePending(wait: false);
        if (MayWait)
        {
            FinishPendingReads();
        }
    }

    private bool StartRead(RecordKey key, Slot slot)
    {
        var status = session.Read(ref key, ref slot, ref slot);
        if (!status.IsPending && !status.Found)
        {
            slot.Clear();
        }

        return status.IsPending;
    }

    private Slot GetOrAddBuffer(int position)
    {
        if (position == _valueBuffers.Count)
        {
            _valueBuffers.Add(new Slot());
        }

        return _valueBuffers[position];
    }
}
