namespace Sched.Engine;

/// <summary>
/// How late each live run was submitted, if it has a start deadline and arrived after its due time. That much of the
/// deadline is already used up at <see cref="RunRow.FirstDueMs"/>.
/// </summary>
internal sealed class LateRuns(ApplyContext entry) : IDisposable
{
    private readonly PagedTable<Row> _rows = new();
    private readonly SeqIndex _slotBySeq = new();

    /// <summary>0 for a run that was not late.</summary>
    public long GetLatenessMs(long seq) =>
        _rows.Count > 0 && _slotBySeq.TryGetSlot(seq, out var slot) ? _rows.GetReadOnly(slot).LatenessMs : 0;

    /// <summary>Does nothing if the run is not late.</summary>
    public void Add(long seq, long latenessMs)
    {
        if (latenessMs > 0)
        {
            var slot = _rows.Add();
            _rows[slot] = new Row { Seq = seq, LatenessMs = latenessMs };
            IndexRow(slot);
            entry.XorIntoStateHash(_rows.GetReadOnly(slot).ComputeStateHash());
        }
    }

    /// <summary>Forgets a run that has finished, or whose start deadline restarts.</summary>
    public void Remove(long seq)
    {
        if (_rows.Count > 0 && _slotBySeq.TryGetSlot(seq, out var slot))
        {
            entry.XorIntoStateHash(_rows.GetReadOnly(slot).ComputeStateHash());
            _slotBySeq.Remove(seq);
            _rows.Remove(slot);
        }
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.Serialize(_rows, IndexRow);

    public void Dispose()
    {
        _rows.Dispose();
        _slotBySeq.Dispose();
    }

    private void IndexRow(int slot) => _slotBySeq.Add(_rows.GetReadOnly(slot).Seq, slot);

    private struct Row : IRow
    {
        public long Seq;
        public long LatenessMs;

        public readonly ulong ComputeStateHash() => HashMixer.Combine(~(ulong)Seq, ~(ulong)LatenessMs);

        public void SerializeFields<TFields>(ref TFields fields)
            where TFields : IRowFields, allows ref struct
        {
            fields.Serialize(ref Seq);
            fields.Serialize(ref LatenessMs);
        }
    }
}
