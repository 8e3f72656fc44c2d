using System.Text;
using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Finds batches by number, name, namespace and expiry, so that no command has to scan them.</summary>
internal sealed class BatchIndex(ApplyContext entry, WaitTable waits) : IDisposable
{
    private readonly SortedDictionary<long, BatchState> _batchesByNumber = [];
    private readonly SortedDictionary<long, BatchState> _batchesByNameHash = [];
    private readonly SortedDictionary<uint, NamespaceBatches> _batchesByNamespace = [];
    private readonly SortedSet<(long ExpiresMs, long Number)> _expiryQueue = [];

    // One bit per existing batch number. It is a fast, thread-safe check before the dictionary lookup, because most
    // sequence numbers do not belong to batches.
    private readonly SeqBits _existingBatchNumbers = new();

    public int Count => _batchesByNumber.Count;

    /// <summary>All batches, oldest first.</summary>
    public IEnumerable<BatchState> AllBatches => _batchesByNumber.Values;

    public bool ContainsFromAnyThread(long number) => _existingBatchNumbers.TestFromAnyThread(number);

    public bool Contains(long number) => _existingBatchNumbers[number];

    /// <summary>The number of the next batch of any namespace; 0 if there is none.</summary>
    public long FindNextNumber(long after) => _existingBatchNumbers.Next(after);

    public BatchState? Find(long number) => _existingBatchNumbers[number] ? _batchesByNumber[number] : null;

    public BatchState? Find(uint ns, ReadOnlySpan<byte> name) =>
        _batchesByNameHash.GetValueOrDefault(ComputeNameHash(ns, name));

    /// <summary>The batch that expired first; null if none has expired.</summary>
    public BatchState? FindFirstExpired() =>
        _expiryQueue.Count > 0 && _expiryQueue.Min.ExpiresMs <= entry.SteadyMs ? Find(_expiryQueue.Min.Number) : null;

    /// <summary>Returns the namespace's earliest finalized batch, or null if there is none.</summary>
    public BatchState? FindOldestFinal(uint ns) => Find(FindNamespaceBatches(ns)?.FinalizedByTime.Min.Number ?? 0);

    public int CountInNamespace(uint ns) => FindNamespaceBatches(ns)?.AllNumbers.Count ?? 0;

    public int CountUnfinished(uint ns) => FindNamespaceBatches(ns)?.UnfinishedCount ?? 0;

    public bool HasPendingFollowUp(uint ns) => FindNamespaceBatches(ns)?.PendingFollowUpBatchCount > 0;

    /// <summary>A namespace's batches with sequence numbers below <paramref name="before"/>, newest first.</summary>
    public IEnumerable<BatchState> ListNewestFirst(uint ns, long before = long.MaxValue) =>
        FindNamespaceBatches(ns)?.AllNumbers.GetViewBetween(0, Math.Max(0, before - 1)).Reverse()
            .Select(number => _batchesByNumber[number]) ?? [];

    /// <summary>
    /// The oldest open and the oldest failed batches of each namespace. A schedule run's batch is listed only if the
    /// run's own job succeeded but the batch failed.
    /// </summary>
    public IEnumerable<BatchState> ListOpenOrFailed(int maxCount) => _batchesByNamespace.Values
        .SelectMany(batches => batches.OpenNumbers.Take(maxCount).Union(batches.FailedNumbers.Take(maxCount)))
        .Select(number => _batchesByNumber[number]);

    public void Add(BatchState batch)
    {
        _batchesByNumber.Add(batch.Number, batch);
        _batchesByNameHash[ComputeNameHash(batch)] = batch;
        _existingBatchNumbers.Set(batch.Number);
        if (!_batchesByNamespace.TryGetValue(batch.NamespaceNumber, out var batches))
        {
            _batchesByNamespace.Add(batch.NamespaceNumber, batches = new NamespaceBatches());
        }

        batches.AllNumbers.Add(batch.Number);
        Update(batch);
    }

    /// <summary>Updates the indexes. Must be called after every change to a batch.</summary>
    public void Update(BatchState batch) => Reindex(batch, new BatchListing(
        IsUnfinished: !batch.IsDoneOrCancelled,
        IsOpen: batch is { Stage: BatchStage.Open, ScheduleRun.IsScheduleRunBatch: false },
        HasFailed: batch.HasFailed
            && batch.ScheduleRun is { IsScheduleRunBatch: false } or { OwnJobState: RunState.Succeeded },
        batch.HasPendingFollowUp,
        FinalSinceMs: batch.CanNoLongerChange ? batch.LastProgressSteadyMs : null,
        GetExpiresMs(batch),
        batch.WaitStatus));

    /// <summary>Updates the expiry of a batch, if it exists, after a wait for it was added or removed.</summary>
    public void UpdateExpiry(long number)
    {
        if (Find(number) is { } batch)
        {
            SetListing(batch, batch.IndexMembership with { ExpiresMs = GetExpiresMs(batch) });
        }
    }

    public void Remove(BatchState batch)
    {
        Reindex(batch, default);
        _batchesByNumber.Remove(batch.Number);
        _existingBatchNumbers.Clear(batch.Number);
        if (_batchesByNameHash.GetValueOrDefault(ComputeNameHash(batch)) == batch)
        {
            _batchesByNameHash.Remove(ComputeNameHash(batch));
        }

        _batchesByNamespace[batch.NamespaceNumber].AllNumbers.Remove(batch.Number);
        if (CountInNamespace(batch.NamespaceNumber) == 0)
        {
            _batchesByNamespace.Remove(batch.NamespaceNumber);
        }
    }

    public void Dispose() => _existingBatchNumbers.Dispose();

    private void Reindex(BatchState batch, BatchListing listing)
    {
        entry.Effects.StateChanges?.Add(new StateChange(batch.Number, IsBatch: true, IsFinal: !listing.IsUnfinished));
        if (listing.WaitStatus != batch.IndexMembership.WaitStatus)
        {
            var status = listing.WaitStatus == TargetStatus.None ? TargetStatus.Gone : listing.WaitStatus;
            waits.OnTargetChanged(new WaitTarget(batch.Number, IsBatch: true), status);
        }

        SetListing(batch, listing);
    }

    // A job that runs again must find the batch that it waited for, or it would submit the batch's jobs again. A failed
    // batch expires regardless, because that cancels the dependents that it blocks.
    private long GetExpiresMs(BatchState batch) =>
        waits.NamesBatch(batch.Number) && batch.WaitStatus != TargetStatus.Failed ? 0 : batch.ExpiresAtMs;

    private void SetListing(BatchState batch, BatchListing listing)
    {
        if (listing != batch.IndexMembership)
        {
            UpdateIndexes(batch, delta: -1);
            batch.IndexMembership = listing;
            UpdateIndexes(batch, delta: 1);
        }
    }

    private void UpdateIndexes(BatchState batch, int delta)
    {
        var (batches, listing) = (_batchesByNamespace[batch.NamespaceNumber], batch.IndexMembership);
        batches.UnfinishedCount += listing.IsUnfinished ? delta : 0;
        batches.PendingFollowUpBatchCount += listing.HasPendingFollowUp ? delta : 0;
        Change(batches.OpenNumbers, listing.IsOpen, batch.Number);
        Change(batches.FailedNumbers, listing.HasFailed, batch.Number);
        Change(batches.FinalizedByTime, listing.FinalSinceMs is not null, (listing.FinalSinceMs ?? 0, batch.Number));
        Change(_expiryQueue, listing.ExpiresMs != 0, (listing.ExpiresMs, batch.Number));

        void Change<T>(SortedSet<T> set, bool isListed, T item) =>
            _ = isListed && (delta > 0 ? set.Add(item) : set.Remove(item));
    }

    private NamespaceBatches? FindNamespaceBatches(uint ns) => _batchesByNamespace.GetValueOrDefault(ns);

    private long ComputeNameHash(BatchState batch) =>
        ComputeNameHash(batch.NamespaceNumber, Encoding.UTF8.GetBytes(batch.Name));

    private long ComputeNameHash(uint ns, ReadOnlySpan<byte> name) => JobIds.ComputeKeyHash(entry.HashKey, ns, name);

    /// <summary>Records which counters and sets currently include a batch, and its last reported status.</summary>
    internal readonly record struct BatchListing(
        bool IsUnfinished, bool IsOpen, bool HasFailed, bool HasPendingFollowUp, long? FinalSinceMs, long ExpiresMs,
        TargetStatus WaitStatus);

    private sealed class NamespaceBatches
    {
        public SortedSet<long> AllNumbers { get; } = [];
        public SortedSet<long> OpenNumbers { get; } = [];
        public SortedSet<long> FailedNumbers { get; } = [];
        public SortedSet<(long SinceMs, long Number)> FinalizedByTime { get; } = [];
        public int UnfinishedCount { get; set; }
        public int PendingFollowUpBatchCount { get; set; }
    }
}
