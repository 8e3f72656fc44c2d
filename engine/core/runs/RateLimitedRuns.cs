namespace Sched.Engine;

/// <summary>Counts the rate-limited acks of each live run that has had one.</summary>
internal sealed class RateLimitedRuns(ApplyContext entry) : IDisposable
{
    private readonly PagedTable<Row> _rows = new();
    private readonly SeqIndex _slotBySeq = new();

    // The runs that have used up their free returns.
    private readonly SortedSet<(uint Queue, long Seq)> _persistentRuns = [];

    /// <summary>Counts an ack. Returns whether it is free, which means that it uses no attempt.</summary>
    public bool CountAck(long seq, uint queue)
    {
        var count = Math.Min(Remove(seq), Limits.MaxFreeRateLimitedReturns) + 1;
        Add(new Row { Seq = seq, QueueId = queue, AckCount = count });
        return count <= Limits.MaxFreeRateLimitedReturns;
    }

    public void ChangeQueue(long seq, uint queue)
    {
        if (Remove(seq) is > 0 and var count)
        {
            Add(new Row { Seq = seq, QueueId = queue, AckCount = count });
        }
    }

    /// <summary>Forgets a run that has finished or was requeued. Returns its count.</summary>
    public int Remove(long seq)
    {
        if (_rows.Count == 0 || !_slotBySeq.TryGetSlot(seq, out var slot))
        {
            return 0;
        }

        var row = _rows.GetReadOnly(slot);
        entry.XorIntoStateHash(row.ComputeStateHash());
        _persistentRuns.Remove((row.QueueId, seq));
        _slotBySeq.Remove(seq);
        _rows.Remove(slot);
        return row.AckCount;
    }

    /// <inheritdoc cref="KeyQueries.ListPersistentlyRateLimited"/>
    public List<(uint Queue, long Seq)> ListPersistent()
    {
        var oldestByQueue = new List<(uint Queue, long Seq)>();
        for (var run = _persistentRuns.Min; run.Seq > 0;
            run = _persistentRuns.GetViewBetween((run.Queue + 1, 0), (uint.MaxValue, 0)).Min)
        {
            oldestByQueue.Add(run);
        }

        return oldestByQueue;
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.Serialize(_rows, IndexRow);

    public void Dispose()
    {
        _rows.Dispose();
        _slotBySeq.Dispose();
    }

    private void Add(in Row row)
    {
        var slot = _rows.Add();
        _rows[slot] = row;
        IndexRow(slot);
        entry.XorIntoStateHash(row.ComputeStateHash());
    }

    private void IndexRow(int slot)
    {
        ref readonly var row = ref _rows.GetReadOnly(slot);
        _slotBySeq.Add(row.Seq, slot);
        if (row.AckCount > Limits.MaxFreeRateLimitedReturns)
        {
            _persistentRuns.Add((row.QueueId, row.Seq));
        }
    }

    private struct Row : IRow
    {
        public long Seq;
        public uint QueueId;

        /// <summary>It saturates at one more than <see cref="Limits.MaxFreeRateLimitedReturns"/>.</summary>
        public int AckCount;

        public readonly ulong ComputeStateHash() => HashMixer.Combine(~(ulong)Seq, (ulong)AckCount);

        public void SerializeFields<TFields>(ref TFields fields)
            where TFields : IRowFields, allows ref struct
        {
            fields.Serialize(ref Seq);
            fields.Serialize(ref QueueId);
            fields.Serialize(ref AckCount);
        }
    }
}
