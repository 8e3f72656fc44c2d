using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Maps jobs to their batches. Consecutive sequence numbers share one row, so a million jobs submitted together take a
/// few bytes. A schedule run that opens a batch needs no row, because it has the same sequence number as the batch.
/// </summary>
internal sealed class BatchJobs(BatchIndex index) : IDisposable
{
    // The maximum number of rows scanned per read, which takes about a quarter of a millisecond.
    private const int RangesPerRead = 16_384;

    // Sorted by job sequence number. Rows of removed batches remain until they make up half of all rows.
    private readonly PagedTable<BatchJobRange> _ranges = new();
    private int _staleRanges;

    // Batch jobs in the Dead or Unknown state.
    private readonly SeqBits _dead = new();

    /// <summary>
    /// The range that contains a job, or a range with batch 0 if there is none. The range's batch may no longer exist.
    /// </summary>
    public BatchJobRange RangeOf(long seq) =>
        RangeBefore(seq + 1) is >= 0 and var slot && _ranges.Peek(slot).Has(seq) ? _ranges.Peek(slot) : default;

    /// <summary>Adds a job, which must be newer than all jobs added before.</summary>
    public void Add(BatchState batch, long seq, bool isFollowUp)
    {
        var last = _ranges.SlotCount - 1;
        var before = last < 0 ? default : _ranges.Peek(last);
        Invariant.Holds(before.First + before.Count <= seq);
        if (before.Batch == batch.Number && before.First + before.Count == seq && before.IsFollowUp == isFollowUp)
        {
            _ranges[last].Count++;
            return;
        }

        var slot = _ranges.Add();
        Invariant.Holds(slot == last + 1);
        _ranges[slot] = new BatchJobRange { First = seq, Batch = batch.Number, Count = 1, IsFollowUp = isFollowUp };
        batch.Ranges++;
    }

    public void MarkDead(long seq) => _dead.Set(seq);

    public void UnmarkDead(long seq) => _dead.Clear(seq);

    /// <summary>Drops the jobs of a batch that was removed from the index.</summary>
    public void Remove(BatchState batch)
    {
        _dead.Clear(batch.Number);
        _staleRanges += batch.Ranges;
        if (_staleRanges > _ranges.Count / 2)
        {
            DropStaleRanges();
        }
    }

    /// <summary>Lists a batch's jobs in sequence number order.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="afterSeq">The list continues after this job.</param>
    /// <param name="isDead">Lists only jobs in the Dead or Unknown state.</param>
    /// <param name="countMax">How many jobs to list.</param>
    /// <param name="into">Receives the jobs.</param>
    /// <returns>The job after which to continue; 0 at the end.</returns>
    public long List(BatchState batch, long afterSeq, bool isDead, int countMax, List<long> into)
    {
        if (afterSeq < batch.Number && batch.Run.Exists && (!isDead || _dead[batch.Number]))
        {
            into.Add(batch.Number);
            if (into.Count >= countMax)
            {
                return batch.Number;
            }
        }

        afterSeq = Math.Max(afterSeq, batch.Number);
        var (first, last) = (Math.Max(0, RangeBefore(afterSeq + 1)), RangeBefore(batch.LastJob + 1));
        for (var slot = first; slot <= last; slot++)
        {
            ref readonly var range = ref _ranges.Peek(slot);
            if (slot - first == RangesPerRead)
            {
                return range.First - 1;
            }

            var seq = range.Batch == batch.Number ? Math.Max(afterSeq + 1, range.First) : long.MaxValue;
            for (; range.Has(seq); seq++)
            {
                seq = isDead ? _dead.Next(seq - 1) : seq;
                if (!range.Has(seq))
                {
                    break;
                }

                into.Add(seq);
                if (into.Count >= countMax)
                {
                    return seq;
                }
            }
        }

        return 0;
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.Serialize(_ranges);
        _staleRanges = fields.Serialize(_staleRanges);
        fields.Serialize(_dead);
    }

    public void Dispose()
    {
        _ranges.Dispose();
        _dead.Dispose();
    }

    private void DropStaleRanges()
    {
        var (all, kept) = (_ranges.SlotCount, 0);
        for (var slot = 0; slot < all; slot++)
        {
            var range = _ranges.Peek(slot);
            if (index.Contains(range.Batch))
            {
                _ranges[kept++] = range;
                continue;
            }

            for (var seq = _dead.Next(range.First - 1); range.Has(seq); seq = _dead.Next(seq))
            {
                _dead.Clear(seq);
            }
        }

        for (var slot = all - 1; slot >= kept; slot--)
        {
            _ranges.Remove(slot);
        }

        _staleRanges = 0;
    }

    // The index of the last range that starts before the given sequence number; -1 if there is none.
    private int RangeBefore(long seq)
    {
        var (from, to) = (0, _ranges.SlotCount);
        while (from < to)
        {
            var middle = (from + to) / 2;
            (from, to) = _ranges.Peek(middle).First < seq ? (middle + 1, to) : (from, middle);
        }

        return from - 1;
    }
}
