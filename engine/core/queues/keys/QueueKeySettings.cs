using System.Collections.Immutable;
using System.Numerics;

namespace Sched.Engine;

/// <summary>
/// The rows of one queue, indexed by name, by hash and by the end of their pauses. It has its own totals, so that
/// deleting the queue takes constant time.
/// </summary>
internal sealed class QueueKeySettings
{
    private const int MaxBucketsPerRow = 8;

    private static readonly Comparer<KeySettingsRow> NameOrder = Comparer<KeySettingsRow>.Create(
        static (left, right) => string.CompareOrdinal(left.Key, right.Key) is not 0 and var order
            ? order
            : left.KeyHash.CompareTo(right.KeyHash));

    private readonly SortedSet<(long AtMs, long KeyHash)> _pauseEnds = [];

    // A hash table, because every lease looks up its key. A SeqIndex would take 48 KB for a queue with a single row.
    private KeySettingsRow[]?[] _buckets = new KeySettingsRow[1][];

    private int _weightedKeyCount;

    /// <summary>All rows, ordered by key. A snapshot keeps the current set without copying it.</summary>
    public ImmutableSortedSet<KeySettingsRow> Rows { get; private set; } =
        ImmutableSortedSet<KeySettingsRow>.Empty.WithComparer(NameOrder);

    public bool IsQueuePaused { get; private set; }

    public bool HasWeights => _weightedKeyCount > 0;

    /// <summary>See <see cref="KeySettingsRow.UsesQuota"/>.</summary>
    public int QuotaKeyCount { get; private set; }

    public int HandlerPausedKeyCount { get; private set; }

    /// <summary>The XOR of the rows' hashes.</summary>
    public ulong StateHash { get; private set; }

    /// <summary>When the first pause ends; <see cref="long.MaxValue"/> for never.</summary>
    public long NextPauseEndMs => _pauseEnds.Count > 0 ? _pauseEnds.Min.AtMs : long.MaxValue;

    /// <summary>The rows that have a pause with an end, earliest end first.</summary>
    public IEnumerable<KeySettingsRow> RowsByPauseEnd => _pauseEnds.Select(end => Find(end.KeyHash)!);

    public KeySettingsRow? Find(long keyHash)
    {
        foreach (var row in _buckets[GetBucketIndex(keyHash)].AsSpan())
        {
            if (row.KeyHash == keyHash)
            {
                return row;
            }
        }

        return null;
    }

    /// <summary>Lists the rows of the keys that follow a name, in ordinal order.</summary>
    public IEnumerable<KeySettingsRow> ListAfter(string key)
    {
        var rows = Rows;
        var index = rows.IndexOf(new KeySettingsRow(long.MaxValue, key));
        var first = index < 0 ? ~index : index + 1;
        return Enumerable.Range(first, rows.Count - first).Select(i => rows[i]);
    }

    /// <summary>Replaces the row with the same hash. An empty row is not stored.</summary>
    public void Put(KeySettingsRow row)
    {
        if (Find(row.KeyHash) is { } old)
        {
            Remove(old);
        }

        if (!row.IsEmpty)
        {
            Add(row);
        }

        if (Rows.Count > _buckets.Length || Rows.Count * MaxBucketsPerRow < _buckets.Length)
        {
            ResizeBuckets();
        }
    }

    private void Add(KeySettingsRow row)
    {
        Rows = Rows.Add(row);
        AddToBucket(row);
        AdjustTotals(row, 1);
        if (row.NextPauseEndMs < long.MaxValue)
        {
            _pauseEnds.Add((row.NextPauseEndMs, row.KeyHash));
        }
    }

    private void Remove(KeySettingsRow row)
    {
        Rows = Rows.Remove(row);
        var index = GetBucketIndex(row.KeyHash);
        _buckets[index] = Array.FindAll(_buckets[index]!, other => other.KeyHash != row.KeyHash);
        AdjustTotals(row, -1);
        _pauseEnds.Remove((row.NextPauseEndMs, row.KeyHash));
    }

    private void AdjustTotals(KeySettingsRow row, int delta)
    {
        IsQueuePaused = row.IsWholeQueue ? delta > 0 : IsQueuePaused;
        _weightedKeyCount += row.Override.EffectiveWeight > 1 ? delta : 0;
        QuotaKeyCount += row.UsesQuota ? delta : 0;
        HandlerPausedKeyCount += row.IsHandlerPausedKey ? delta : 0;
        StateHash ^= row.ComputeStateHash();
    }

    private void ResizeBuckets()
    {
        _buckets = new KeySettingsRow[BitOperations.RoundUpToPowerOf2((uint)Rows.Count + 1)][];
        foreach (var row in Rows)
        {
            AddToBucket(row);
        }
    }

    private void AddToBucket(KeySettingsRow row)
    {
        var index = GetBucketIndex(row.KeyHash);
        _buckets[index] = _buckets[index] is { } bucket ? [.. bucket, row] : [row];
    }

    // The low bits are skipped, so that a hash and its replacement after a collision usually share a bucket.
    private int GetBucketIndex(long keyHash) => (int)((keyHash >> 16) & (_buckets.Length - 1));
}
