using System.Collections.Immutable;

namespace Sched.Engine;

/// <summary>
/// A row for each run that has saved, submitted children or received a signal. The row stays while the run can run
/// again: while it is live, or dead and retained. The values themselves are in the store.
/// </summary>
internal sealed partial class SavedStateTable(
    ApplyContext entry, EntryRecordCache records, QueueTable queues, WaitTable waits, PinTable pins,
    AnswerTable answers) : ISnapshotPart
{
    private readonly SortedSet<(uint Namespace, long Seq)> _seqsByNamespace = [];

    // Immutable, so that a snapshot copies nothing.
    private ImmutableSortedDictionary<long, SavedStateView> _rowsBySeq =
        ImmutableSortedDictionary<long, SavedStateView>.Empty;

    public int Count => _rowsBySeq.Count;

    /// <summary>About how much memory the rows use.</summary>
    public long MemoryBytes { get; private set; }

    public SavedStateView? Find(long seq) =>
        !_rowsBySeq.IsEmpty && _rowsBySeq.TryGetValue(seq, out var row) ? row : null;

    public bool HasStateOrGroups(long seq) => Find(seq) is { HasStateOrGroups: true };

    public WorkerCapabilities GetRequiredCapabilities(long seq) => Find(seq)?.RequiredCapabilities ?? default;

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

    /// <summary>Puts a row with a new raw state. Returns whether the state has changed.</summary>
    public bool PutState(SavedStateView row, ReadOnlyMemory<byte> state)
    {
        if (!entry.Rules.StoresValues)
        {
            Put(row with { State = state.ToArray() });
            return !state.Span.SequenceEqual(row.State.Span);
        }

        var (journal, summary) = (row.Journal ?? Journal.Empty, ValueSummary.Of("", state.Span));
        if (summary != journal.State)
        {
            records.Put(new ValueRecord(row.GetKey(ValueKind.State, 0), state));
        }

        Put(row with { State = default, Journal = journal with { State = summary } });
        return summary != (row.State.IsEmpty ? journal.State : ValueSummary.Of("", row.State.Span));
    }

    /// <summary>Puts a row whose journal has a new last step, and writes that step's record.</summary>
    public void PutStep(SavedStateView row, SaveStep step)
    {
        var journal = row.Journal!;
        Invariant.Holds(journal.StepCount is > 0 and <= Limits.MaxStepsPerJob);
        Invariant.Holds(journal.StepBytes is >= 0 and <= Limits.MaxValueBytesPerJob);
        var key = row.GetKey(ValueKind.Step, journal.StepCount - 1);
        records.Put(new ValueRecord(key, step.Value) { Name = step.Step, Status = step.Status });
        Put(row);
    }

    /// <summary>Puts a row with a signal that it has not received before, and writes the signal's record.</summary>
    public void PutSignal(SavedStateView row, string name, ReadOnlyMemory<byte> value)
    {
        var journal = row.Journal ?? Journal.Empty;
        var index = journal.FindSignal(name) is >= 0 and var awaited ? awaited : journal.Signals.Length;
        ValueSummary[] signals =
            [.. journal.Signals[..index], ValueSummary.Of(name, value.Span), .. journal.Signals.Skip(index + 1)];
        Invariant.Holds(journal.Signals.ElementAtOrDefault(index).Bytes == 0);
        records.Put(new ValueRecord(row.GetKey(ValueKind.Signal, index), value) { Name = name });
        Put(row with { Journal = journal with { Signals = signals } });
    }

    /// <summary>Keeps an answer for each signal of a run that is finishing, because its sender may repeat it.</summary>
    public void RememberSignals(long seq)
    {
        var row = Find(seq);
        foreach (var signal in (row?.Journal?.Signals ?? []).Where(static signal => signal.Bytes > 0))
        {
            answers.Record(row!.NamespaceNumber, HashSignal(seq, signal), new ItemResult(ResultCode.Duplicate, seq));
        }
    }

    /// <summary>Whether a run had this signal when it finished, within the last hour.</summary>
    public bool HadSignal(SendSignal signal) =>
        answers.Find(HashSignal(signal.Seq, ValueSummary.Of(signal.Name, signal.Value.Span))) is not null;

    /// <summary>Removes the row of a run that cannot run again, if it has one.</summary>
    public void Remove(long seq)
    {
        ForgetUngroupedChildren(seq);
        if (Find(seq) is { } row)
        {
            _rowsBySeq = _rowsBySeq.Remove(seq);
            AdjustTotals(row, -1);
            ChargeUntilCompacted(row);
        }
    }

    /// <summary>Resets a run's counts along with its attempts. The run must not be suspended.</summary>
    /// <param name="startsOver">
    /// Whether to also discard the state, the steps, the signals, the counts of children and the last suspension.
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
        ChargeUntilCompacted(row);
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

    private static ulong HashSignal(long seq, ValueSummary signal) =>
        HashMixer.CombineAll(seq, (long)signal.NameHash, (long)signal.ValueHash);

    private void ChargeUntilCompacted(SavedStateView row)
    {
        if (row.Journal is { QuotaBytes: > 0 and var bytes })
        {
            queues.GetNamespace(row.NamespaceNumber).History.Charge(bytes, entry.SteadyMs, hours: 1);
        }
    }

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
        ns.SavedStateMemoryBytes += sign * row.MemoryBytes;
        MemoryBytes += sign * row.MemoryBytes;
        Invariant.Holds(ns.ResumeBytes >= 0);
        Invariant.Holds(ns.SavedStateCount > 0 ? ns.SavedStateMemoryBytes > 0 : ns.SavedStateMemoryBytes == 0);
        _ = sign > 0 ? _seqsByNamespace.Add((ns.Number, row.RunSeq)) : _seqsByNamespace.Remove((ns.Number, row.RunSeq));
    }
}
