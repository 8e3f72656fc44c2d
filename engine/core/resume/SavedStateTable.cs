using System.Collections.Immutable;

namespace Sched.Engine;

/// <summary>
/// A row for each run that was admitted to save state or submit children. The row stays while the run can run again:
/// while it is live, or dead and retained.
/// </summary>
internal sealed partial class SavedStateTable(ApplyContext entry, QueueTable queues, WaitTable waits, PinTable pins)
    : ISnapshotPart
{
    private readonly SortedSet<(uint Namespace, long Seq)> _seqsByNamespace = [];

    // Immutable, so that a snapshot copies nothing.
    private ImmutableSortedDictionary<long, SavedStateView> _rowsBySeq =
        ImmutableSortedDictionary<long, SavedStateView>.Empty;

    public int Count => _rowsBySeq.Count;

    public SavedStateView? Find(long seq) =>
        !_rowsBySeq.IsEmpty && _rowsBySeq.TryGetValue(seq, out var row) ? row : null;

    public bool HasStateOrGroups(long seq) => Find(seq) is { HasStateOrGroups: true };

    /// <summary>Whether a run is half done even without a lease, so that nothing may replace it.</summary>
    public bool HasBegun(long seq) => HasStateOrGroups(seq) && entry.Rules.ProtectsBegunJobs;

    /// <summary>Whether a save was accepted in the current lease of a leased run.</summary>
    public bool HasSavedInLease(in RunRow run) => Find(run.Seq) is { } row && row.SaveToken.Value == run.LeaseToken;

    /// <summary>What counts toward the limit on saved states.</summary>
    public (long InCluster, long InNamespace) CountUsage(uint ns) => (Count, queues.GetNamespace(ns).SavedStateCount);

    /// <summary>The oldest run of a namespace that has a row; 0 for none.</summary>
    public long FindFirstInNamespace(uint ns) => _seqsByNamespace.GetViewBetween((ns, 0), (ns, long.MaxValue)).Min.Seq;

    /// <summary>Adds or replaces a run's row. It must not refer to the log entry's buffer.</summary>
    public void Put(SavedStateView row)
    {
        if (Find(row.RunSeq) is { } old)
        {
            AdjustTotals(old, -1);
        }

        _rowsBySeq = _rowsBySeq.SetItem(row.RunSeq, row);
        AdjustTotals(row, 1);
    }

    /// <summary>Removes the row of a run that cannot run again, if it has one.</summary>
    public void Remove(long seq)
    {
        ForgetUngroupedChildren(seq);
        if (Find(seq) is { } row)
        {
            _rowsBySeq = _rowsBySeq.Remove(seq);
            AdjustTotals(row, -1);
        }
    }

    /// <summary>Resets a run's counts along with its attempts. The run must not be suspended.</summary>
    /// <param name="startsOver">
    /// Whether to also discard the state, the counts of children and the last suspension.
    /// </param>
    public void OnRequeued(long seq, bool startsOver)
    {
        if (Find(seq) is not { } row)
        {
            return;
        }

        if (!startsOver)
        {
            Put(row with { SuspensionCount = 0, EarlierFailureCount = 0 });
            return;
        }

        ForgetUngroupedChildren(seq);
        waits.RemoveSuspension(seq);
        Put(new SavedStateView(seq, row.NamespaceNumber)
        {
            Generation = Math.Min(row.Generation, int.MaxValue - 1) + 1,
            Ancestors = row.Ancestors,
            HasChildren = row.HasChildren,
        });
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.SerializeImmutable(
        _rowsBySeq, KeyValuePair.Create(0L, new SavedStateView(0, 0)), SerializeRow, pair => Restore(pair.Value));

    private static KeyValuePair<long, SavedStateView> SerializeRow(
        ref SnapshotFields fields, KeyValuePair<long, SavedStateView> pair) =>
        new(pair.Key, fields.Version == 2
            ? SerializeWithoutGroups(ref fields, pair.Value)
            : SavedStateView.Serialize(ref fields, pair.Value));

    private void Restore(SavedStateView row)
    {
        _rowsBySeq = _rowsBySeq.Add(row.RunSeq, row);
        AdjustUsage(row, 1);
    }

    private void AdjustTotals(SavedStateView row, int sign)
    {
        var counts = entry.Rules.HasChildGroups ? row.HashCounts() : HashCountsWithoutGroups(row);
        entry.XorIntoStateHash(row.ComputeStateHash(counts));
        AdjustUsage(row, sign);
    }

    private void AdjustUsage(SavedStateView row, int sign)
    {
        var ns = queues.GetNamespace(row.NamespaceNumber);
        ns.ResumeBytes += sign * row.QuotaBytes;
        ns.SavedStateCount += sign;
        _ = sign > 0 ? _seqsByNamespace.Add((ns.Number, row.RunSeq)) : _seqsByNamespace.Remove((ns.Number, row.RunSeq));
    }
}
