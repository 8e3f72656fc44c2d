using System.Collections.Immutable;

namespace Sched.Engine;

/// <summary>
/// A row for each run that has saved state or submitted children. The row stays while the run can run again: while it
/// is live, or dead and retained.
/// </summary>
internal sealed class SavedStateTable(ApplyContext entry, QueueTable queues, WaitTable waits, PinTable pins)
    : ISnapshotPart
{
    private readonly SortedSet<(uint Namespace, long Seq)> _seqsByNamespace = [];

    // Immutable, so that a snapshot copies nothing.
    private ImmutableSortedDictionary<long, SavedStateView> _rowsBySeq =
        ImmutableSortedDictionary<long, SavedStateView>.Empty;

    public int Count => _rowsBySeq.Count;

    public SavedStateView? Find(long seq) =>
        !_rowsBySeq.IsEmpty && _rowsBySeq.TryGetValue(seq, out var row) ? row : null;

    public bool HasState(long seq) => Find(seq) is { HasState: true };

    /// <summary>Whether a save was accepted in the current lease of a leased run.</summary>
    public bool HasSavedInLease(in RunRow run) => Find(run.Seq) is { } row && row.SaveToken.Value == run.LeaseToken;

    /// <summary>Whether the run has a row, or the limits allow another row.</summary>
    public bool HasCapacityFor(long seq, uint ns) => _rowsBySeq.ContainsKey(seq)
        || SharedCapacity.Allows(Limits.MaxSavedStates, Count, queues.GetNamespace(ns).SavedStateCount);

    /// <summary>Checks whether the limits allow another child of a run.</summary>
    public ResultCode CheckChild(long parent, uint ns) =>
        Find(parent) is { ChildCount: >= Limits.MaxChildrenPerJob } ? ResultCode.TooManyChildren
        : HasCapacityFor(parent, ns) ? ResultCode.Done
        : ResultCode.TooManySavedStates;

    /// <summary>Counts a new child, and keeps its ID reserved while its parent can run again.</summary>
    public void AddChild(long parent, uint ns, long child)
    {
        var row = Find(parent) ?? new SavedStateView(parent, ns);
        Put(row with { ChildCount = row.ChildCount + 1 });
        pins.Add(parent, GetPinGroup(row), ns, child);
    }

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
        if (Find(seq) is { } row)
        {
            UnpinChildren(row);
            _rowsBySeq = _rowsBySeq.Remove(seq);
            AdjustTotals(row, -1);
        }
    }

    /// <summary>Removes the rows of a namespace. Returns false if the entry's budget ran out first.</summary>
    public bool TryRemoveAllInNamespace(uint ns)
    {
        while (_seqsByNamespace.GetViewBetween((ns, 0), (ns, long.MaxValue)).Min.Seq is > 0 and var seq)
        {
            if (!entry.TrySpendWorkUnits(Limits.WorkUnitsPerOutcome))
            {
                return false;
            }

            Remove(seq);
        }

        return true;
    }

    /// <summary>Resets a run's suspension count along with its attempts. The run must not be suspended.</summary>
    /// <param name="startsOver">Whether to also discard the state, the children and the last suspension.</param>
    public void OnRequeued(long seq, bool startsOver)
    {
        if (Find(seq) is not { } row)
        {
            return;
        }

        if (!startsOver)
        {
            Put(row with { SuspensionCount = 0 });
            return;
        }

        UnpinChildren(row);
        waits.RemoveSuspension(seq);
        Put(new SavedStateView(seq, row.NamespaceNumber)
        {
            Generation = Math.Min(row.Generation, int.MaxValue - 1) + 1,
        });
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.SerializeImmutable(
        _rowsBySeq, KeyValuePair.Create(0L, new SavedStateView(0, 0)), SerializeRow, pair => Restore(pair.Value));

    private static KeyValuePair<long, SavedStateView> SerializeRow(
        ref SnapshotFields fields, KeyValuePair<long, SavedStateView> pair) =>
        new(pair.Key, SavedStateView.Serialize(ref fields, pair.Value));

    private void Restore(SavedStateView row)
    {
        _rowsBySeq = _rowsBySeq.Add(row.RunSeq, row);
        AdjustUsage(row, 1);
    }

    private void AdjustTotals(SavedStateView row, int sign)
    {
        entry.XorIntoStateHash(row.ComputeStateHash());
        AdjustUsage(row, sign);
    }

    private void AdjustUsage(SavedStateView row, int sign)
    {
        var ns = queues.GetNamespace(row.NamespaceNumber);
        ns.ResumeBytes += sign * row.QuotaBytes;
        ns.SavedStateCount += sign;
        _ = sign > 0 ? _seqsByNamespace.Add((ns.Number, row.RunSeq)) : _seqsByNamespace.Remove((ns.Number, row.RunSeq));
    }

    private void UnpinChildren(SavedStateView row)
    {
        if (row.ChildCount > 0)
        {
            pins.Release(row.RunSeq, GetPinGroup(row));
        }
    }

    // Pins are released gradually, so each start needs its own group. Positive groups belong to waits.
    private static long GetPinGroup(SavedStateView row) => -row.Generation;
}
