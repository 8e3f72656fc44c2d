using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// The bulk cancellations that can be undone, and their jobs. A retained job keeps its ID and records whatever the
/// retention of its outcome, and counts toward the byte quota as if it were live.
/// </summary>
/// <param name="entry">The current log entry.</param>
/// <param name="queues">Has the namespaces' quota usage.</param>
/// <param name="maxJobs">Above this many jobs, the largest cancellations expire after an hour.</param>
internal sealed class UndoTable(ApplyContext entry, QueueTable queues, long maxJobs = Limits.MaxOutcomesPerCluster)
    : ISnapshotPart, IDisposable
{
    private const int MaxRemovalsPerAdvance = 4_096;

    // An undo that has started must not lose its remaining jobs, even during a change of leader.
    private const long GraceForUndoMs = 10 * 60_000;

    private readonly SortedDictionary<string, UndoableCancellation> _cancellationsByKey = new(StringComparer.Ordinal);
    private readonly SortedSet<UndoableCancellation> _cancellationsByExpiry = new(Comparer<UndoableCancellation>.Create(
        static (one, other) => (one.ExpiresMs, one.Number).CompareTo((other.ExpiresMs, other.Number))));

    private readonly UndoHeaps _heaps = new();

    // Both have the retained jobs, which are the rows without a skip reason. Only the bits are thread-safe.
    private readonly SeqIndex _slotBySeq = new();
    private readonly SeqBits _retainedSeqs = new();

    // The jobs of all cancellations that have not expired.
    private long _jobCount;

    // The jobs of expired cancellations, which are released a few at a time.
    private int _expiredHeap = UndoHeaps.Empty;

    /// <summary>Whether <see cref="RemoveExpired"/> has jobs left to release.</summary>
    public bool HasExpiredJobs => _expiredHeap != UndoHeaps.Empty;

    public bool IsRetained(long seq) => _slotBySeq.TryGetSlot(seq, out _);

    public bool IsRetainedFromAnyThread(long seq) => _retainedSeqs.TestFromAnyThread(seq);

    /// <summary>The next retained job of any namespace, and that namespace; 0 if there is none.</summary>
    public (long Seq, uint Namespace) FindNextRetained(long afterSeq) =>
        _retainedSeqs.Next(afterSeq) is > 0 and var seq && _slotBySeq.TryGetSlot(seq, out var slot)
            ? (seq, _heaps[slot].NamespaceNumber)
            : default;

    /// <summary>The due time of a retained job; null for other jobs.</summary>
    public long? FindDueMs(long seq) => _slotBySeq.TryGetSlot(seq, out var slot) ? _heaps[slot].DueMs : null;

    /// <summary>Finds a cancellation that can still be undone.</summary>
    public UndoableCancellation? Find(string ns, string id) =>
        queues.TryFindNamespace(ns, out var found)
        && _cancellationsByKey.GetValueOrDefault(GetKey(found.Number, id)) is { } cancellation
        && entry.SteadyMs < cancellation.ExpiresMs
            ? cancellation
            : null;

    /// <summary>Records that a cancellation has started or made a step. Its retention counts from then.</summary>
    public UndoableCancellation RecordCancelStep(long number, uint ns, string id)
    {
        var cancellation = _cancellationsByKey.GetValueOrDefault(GetKey(ns, id));
        if (cancellation is not null && cancellation.Number != number)
        {
            Expire(cancellation);
            cancellation = null;
        }

        if (cancellation is null)
        {
            AddToIndexes(cancellation = new UndoableCancellation(number, ns, id));
        }

        Extend(cancellation, Limits.UndoRetentionMs, Limits.MinRetentionMs);
        return cancellation;
    }

    /// <summary>Records that an undo has started or made a step.</summary>
    public void RecordUndoStep(UndoableCancellation cancellation) =>
        Extend(cancellation, GraceForUndoMs, GraceForUndoMs);

    /// <summary>Retains a waiting run that is about to be cancelled.</summary>
    public void Add(UndoableCancellation cancellation, in RunRow run, long latenessMs)
    {
        var heap = cancellation.Heap;
        var slot = _heaps.Add(ref heap, new UndoRow
        {
            Seq = run.Seq,
            DueMs = ReadyRuns.IsParked(in run) ? run.FirstDueMs : run.DueMs,
            FirstDueMs = run.FirstDueMs,
            LatenessMs = latenessMs,
            DueClockEra = run.DueClockEra,
            NamespaceNumber = cancellation.NamespaceNumber,
            SizeBytesLog2 = run.SizeBytesLog2,
        });
        SetHeap(cancellation, heap, 1);
        AddToIndexes(slot);
        entry.XorIntoStateHash(ComputeStateHash(slot));
    }

    /// <summary>Releases a job that must stay cancelled. Does nothing if it is not retained.</summary>
    public void Withdraw(long seq, UndoSkipReason reason)
    {
        if (_slotBySeq.TryGetSlot(seq, out var slot))
        {
            Release(slot);
            _heaps.SetSkipReason(slot, reason);
        }
    }

    /// <summary>The job that is due first; a default row if there is none.</summary>
    public UndoRow PeekFirst(UndoableCancellation cancellation) =>
        cancellation.Heap == UndoHeaps.Empty ? default : _heaps[cancellation.Heap];

    public List<UndoRow> ListFirst(UndoableCancellation cancellation, int maxCount) =>
        _heaps.ListFirst(cancellation.Heap, maxCount);

    public void RemoveFirst(UndoableCancellation cancellation) =>
        SetHeap(cancellation, RemoveFirst(cancellation.Heap), -1);

    /// <summary>Ends a cancellation's undo window. <see cref="RemoveExpired"/> then releases its jobs.</summary>
    public void Expire(UndoableCancellation cancellation)
    {
        _cancellationsByKey.Remove(GetKey(cancellation.NamespaceNumber, cancellation.Id));
        _cancellationsByExpiry.Remove(cancellation);
        _expiredHeap = _heaps.Merge(_expiredHeap, cancellation.Heap);
        _jobCount -= cancellation.JobCount;
    }

    public void RemoveExpired()
    {
        for (var left = MaxRemovalsPerAdvance;
            left > 0 && _cancellationsByExpiry.Min is { } oldest && oldest.ExpiresMs <= entry.SteadyMs; left--)
        {
            Expire(oldest);
        }

        // The largest gives way, so that one namespace's mistake does not cost the others their undo.
        if (_jobCount > maxJobs
            && _cancellationsByExpiry.MaxBy(static each => each.JobCount) is { } largest
            && largest.EvictableMs <= entry.SteadyMs)
        {
            Expire(largest);
        }

        for (var left = MaxRemovalsPerAdvance; left > 0 && HasExpiredJobs; left--)
        {
            _expiredHeap = RemoveFirst(_expiredHeap);
        }
    }

    public void RemoveAllInNamespace(uint ns) =>
        Array.ForEach(_cancellationsByExpiry.Where(each => each.NamespaceNumber == ns).ToArray(), Expire);

    public void SerializeFields(ref SnapshotFields fields)
    {
        _jobCount = fields.Serialize(_jobCount);
        _expiredHeap = fields.Serialize(_expiredHeap);
        fields.SerializeList(
            _cancellationsByExpiry, new UndoableCancellation(0, 0, ""), UndoableCancellation.Serialize, AddToIndexes);
        _heaps.SerializeFields(ref fields, AddToIndexes);
    }

    public void Dispose()
    {
        _heaps.Dispose();
        _slotBySeq.Dispose();
        _retainedSeqs.Dispose();
    }

    private void Extend(UndoableCancellation cancellation, long retentionMs, long minRetentionMs)
    {
        _cancellationsByExpiry.Remove(cancellation);
        cancellation.ExpiresMs = Math.Max(cancellation.ExpiresMs, entry.SteadyMs + retentionMs);
        cancellation.EvictableMs = Math.Max(cancellation.EvictableMs, entry.SteadyMs + minRetentionMs);
        _cancellationsByExpiry.Add(cancellation);
    }

    private void SetHeap(UndoableCancellation cancellation, int heap, int addedJobs)
    {
        cancellation.Heap = heap;
        cancellation.JobCount += addedJobs;
        _jobCount += addedJobs;
    }

    // Returns the rest of the heap.
    private int RemoveFirst(int heap)
    {
        if (_heaps[heap].SkipReason == UndoSkipReason.None)
        {
            Release(heap);
        }

        _heaps.RemoveFirst(ref heap);
        return heap;
    }

    private void AddToIndexes(UndoableCancellation cancellation)
    {
        _cancellationsByKey.Add(GetKey(cancellation.NamespaceNumber, cancellation.Id), cancellation);
        _cancellationsByExpiry.Add(cancellation);
    }

    private void AddToIndexes(int slot)
    {
        ref readonly var row = ref _heaps[slot];
        if (row.SkipReason == UndoSkipReason.None)
        {
            _slotBySeq.Add(row.Seq, slot);
            _retainedSeqs.Set(row.Seq);
            queues.GetNamespace(row.NamespaceNumber).UndoBytes += 1L << row.SizeBytesLog2;
        }
    }

    private void Release(int slot)
    {
        ref readonly var row = ref _heaps[slot];
        _slotBySeq.Remove(row.Seq);
        _retainedSeqs.Clear(row.Seq);
        queues.GetNamespace(row.NamespaceNumber).UndoBytes -= 1L << row.SizeBytesLog2;
        entry.XorIntoStateHash(ComputeStateHash(slot));
    }

    private ulong ComputeStateHash(int slot)
    {
        ref readonly var row = ref _heaps[slot];
        var hash = HashMixer.Combine(~(ulong)row.Seq, (ulong)row.DueMs);
        return HashMixer.Combine(HashMixer.Combine(hash, (ulong)row.FirstDueMs), (ulong)row.LatenessMs);
    }

    private static string GetKey(uint ns, string id) => FormattableString.Invariant($"{ns}/{id}");
}
