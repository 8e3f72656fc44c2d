using System.Text;
using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Finds batches by number, name, namespace and expiry, so that no command has to scan them.</summary>
internal sealed class BatchIndex(ApplyContext entry) : IDisposable
{
    private readonly SortedDictionary<long, BatchState> _byNumber = [];
    private readonly SortedDictionary<long, BatchState> _byName = [];
    private readonly SortedDictionary<uint, NamespaceBatches> _byNamespace = [];
    private readonly SortedSet<(long ExpiresMs, long Number)> _byExpiry = [];

    // One bit per existing batch number. It is a fast, thread-safe check before the dictionary lookup, because most
    // sequence numbers do not belong to batches.
    private readonly SeqBits _numbers = new();

    public int Count => _byNumber.Count;

    /// <summary>All batches, oldest first.</summary>
    public IEnumerable<BatchState> All => _byNumber.Values;

    public bool ContainsFromAnyThread(long number) => _numbers.TestFromAnyThread(number);

    public bool Contains(long number) => _numbers[number];

    public BatchState? Find(long number) => _numbers[number] ? _byNumber[number] : null;

    public BatchState? Find(uint space, ReadOnlySpan<byte> name) => _byName.GetValueOrDefault(KeyOf(space, name));

    /// <summary>The batch that expired first; null if none has expired.</summary>
    public BatchState? FirstExpired() =>
        _byExpiry.Count > 0 && _byExpiry.Min.ExpiresMs <= entry.SteadyMs ? Find(_byExpiry.Min.Number) : null;

    /// <summary>Returns the namespace's earliest finalized batch, or null if there is none.</summary>
    public BatchState? OldestFinal(uint space) => Find(BatchesOf(space)?.Final.Min.Number ?? 0);

    public int CountAll(uint space) => BatchesOf(space)?.All.Count ?? 0;

    public int CountUnfinished(uint space) => BatchesOf(space)?.Unfinished ?? 0;

    public bool HasPendingFollowUp(uint space) => BatchesOf(space)?.WithPendingFollowUps > 0;

    /// <summary>A namespace's batches with sequence numbers below <paramref name="before"/>, newest first.</summary>
    public IEnumerable<BatchState> Newest(uint space, long before = long.MaxValue) =>
        BatchesOf(space)?.All.GetViewBetween(0, Math.Max(0, before - 1)).Reverse()
            .Select(number => _byNumber[number]) ?? [];

    /// <summary>
    /// The oldest open and the oldest failed batches of each namespace. A schedule run's batch is listed only if the
    /// run's own job succeeded but the batch failed.
    /// </summary>
    public IEnumerable<BatchState> OpenOrFailed(int countMax) => _byNamespace.Values
        .SelectMany(batches => batches.Open.Take(countMax).Union(batches.Failed.Take(countMax)))
        .Select(number => _byNumber[number]);

    public void Add(BatchState batch)
    {
        _byNumber.Add(batch.Number, batch);
        _byName[KeyOf(batch)] = batch;
        _numbers.Set(batch.Number);
        if (!_byNamespace.TryGetValue(batch.Namespace, out var batches))
        {
            _byNamespace.Add(batch.Namespace, batches = new NamespaceBatches());
        }

        batches.All.Add(batch.Number);
        Update(batch);
    }

    /// <summary>Updates the indexes. Must be called after every change to a batch.</summary>
    public void Update(BatchState batch) => Reindex(batch, new BatchListing(
        IsUnfinished: !batch.IsFinished,
        IsOpen: batch is { Stage: BatchStage.Open, Run.Exists: false },
        HasFailed: batch.HasFailed && batch.Run is { Exists: false } or { State: RunState.Succeeded },
        batch.HasPendingFollowUp,
        FinalSinceMs: batch.IsFinal ? batch.EndedMs : null,
        batch.ExpiresMs));

    public void Remove(BatchState batch)
    {
        Reindex(batch, default);
        _byNumber.Remove(batch.Number);
        _numbers.Clear(batch.Number);
        if (_byName.GetValueOrDefault(KeyOf(batch)) == batch)
        {
            _byName.Remove(KeyOf(batch));
        }

        _byNamespace[batch.Namespace].All.Remove(batch.Number);
        if (CountAll(batch.Namespace) == 0)
        {
            _byNamespace.Remove(batch.Namespace);
        }
    }

    public void Dispose() => _numbers.Dispose();

    private void Reindex(BatchState batch, BatchListing listing)
    {
        entry.Effects.Changes?.Add(new StateChange(batch.Number, IsBatch: true, IsFinal: !listing.IsUnfinished));
        if (listing != batch.Listing)
        {
            UpdateIndexes(batch, change: -1);
            batch.Listing = listing;
            UpdateIndexes(batch, change: 1);
        }
    }

    private void UpdateIndexes(BatchState batch, int change)
    {
        var (batches, listing) = (_byNamespace[batch.Namespace], batch.Listing);
        batches.Unfinished += listing.IsUnfinished ? change : 0;
        batches.WithPendingFollowUps += listing.HasPendingFollowUp ? change : 0;
        Change(batches.Open, listing.IsOpen, batch.Number);
        Change(batches.Failed, listing.HasFailed, batch.Number);
        Change(batches.Final, listing.FinalSinceMs is not null, (listing.FinalSinceMs ?? 0, batch.Number));
        Change(_byExpiry, listing.ExpiresMs != 0, (listing.ExpiresMs, batch.Number));

        void Change<T>(SortedSet<T> set, bool isListed, T item) =>
            _ = isListed && (change > 0 ? set.Add(item) : set.Remove(item));
    }

    private NamespaceBatches? BatchesOf(uint space) => _byNamespace.GetValueOrDefault(space);

    private long KeyOf(BatchState batch) => KeyOf(batch.Namespace, Encoding.UTF8.GetBytes(batch.Name));

    private long KeyOf(uint space, ReadOnlySpan<byte> name) => JobIds.KeyNumberOf(entry.HashKey, space, name);

    /// <summary>Records which counters and sets currently include a batch.</summary>
    internal readonly record struct BatchListing(
        bool IsUnfinished, bool IsOpen, bool HasFailed, bool HasPendingFollowUp, long? FinalSinceMs, long ExpiresMs);

    private sealed class NamespaceBatches
    {
        public SortedSet<long> All { get; } = [];
        public SortedSet<long> Open { get; } = [];
        public SortedSet<long> Failed { get; } = [];
        public SortedSet<(long SinceMs, long Number)> Final { get; } = [];
        public int Unfinished { get; set; }
        public int WithPendingFollowUps { get; set; }
    }
}
