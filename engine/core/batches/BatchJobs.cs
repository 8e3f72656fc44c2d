using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Maps jobs to their batches. Consecutive sequence numbers share one row, so a million jobs submitted together take a
/// few bytes. A schedule run that opens a batch needs no row, because it has the same sequence number as the batch.
/// </summary>
internal sealed class BatchJobs(BatchIndex index) : IDisposable
{
    // The maximum number of rows scanned per read, which takes about a quarter of a millisecond.
    private const int MaxRangesPerRead = 16_384;

    // Sorted by job sequence number. Rows of removed batches remain until they make up half of all rows.
    private readonly PagedTable<BatchJobRange> _ranges = new();
    private int _staleRangeCount;

    // Batch jobs in the Dead or Unknown state.
    private readonly SeqBits _deadJobSeqs = new();

    /// <summary>
    /// The range that contains a job, or a range with batch 0 if there is none. The range's batch may no longer exist.
    /// </summary>
    public BatchJobRange FindRange(long seq) =>
        FindRangeIndexBefore(seq + 1) is >= 0 and var slot && _ranges.GetReadOnly(slot).Contains(seq)
            ? _ranges.GetReadOnly(slot)
            : default;

    /// <summary>The next job of any batch, which may no longer exist; 0 if there is none.</summary>
    public long FindNextJob(long afterSeq) => FindRange(afterSeq + 1).BatchNumber != 0 ? afterSeq + 1
        : FindRangeIndexBefore(afterSeq + 1) + 1 is var slot && slot < _ranges.SlotCount
            ? _ranges.GetReadOnly(slot).FirstRunSeq
        : 0;

    /// <summary>Adds a job, which must be newer than all jobs added before.</summary>
    public void AddJob(BatchState batch, long seq, bool isFollowUp)
    {
        var last = _ranges.SlotCount - 1;
        var lastRange = last < 0 ? default : _ranges.GetReadOnly(last);
        Invariant.Holds(lastRange.FirstRunSeq + lastRange.RunCount <= seq);
        if (lastRange.BatchNumber == batch.Number
            && lastRange.FirstRunSeq + lastRange.RunCount == seq
            && lastRange.IsFollowUp == isFollowUp)
        {
            _ranges[last].RunCount++;
            return;
        }

        var slot = _ranges.Add();
        Invariant.Holds(slot == last + 1);
        _ranges[slot] = new BatchJobRange
        {
            FirstRunSeq = seq,
            BatchNumber = batch.Number,
            RunCount = 1,
            IsFollowUp = isFollowUp,
        };
        batch.JobRangeCount++;
    }

    public void MarkDead(long seq) => _deadJobSeqs.Set(seq);

    public void UnmarkDead(long seq) => _deadJobSeqs.Clear(seq);

    /// <summary>Drops the jobs of a batch that was removed from the index.</summary>
    public void RemoveBatch(BatchState batch)
    {
        _deadJobSeqs.Clear(batch.Number);
        _staleRangeCount += batch.JobRangeCount;
        if (_staleRangeCount > _ranges.Count / 2)
        {
            DropStaleRanges();
        }
    }

    /// <summary>Lists a batch's jobs in sequence number order.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="afterSeq">The list continues after this job.</param>
    /// <param name="deadOnly">Lists only jobs in the Dead or Unknown state.</param>
    /// <param name="maxCount">How many jobs to list.</param>
    /// <param name="into">Receives the jobs.</param>
    /// <returns>The job after which to continue; 0 at the end.</returns>
    public long ListJobSeqs(BatchState batch, long afterSeq, bool deadOnly, int maxCount, List<long> into)
    {
        if (afterSeq < batch.Number && batch.ScheduleRun.IsScheduleRunBatch
            && (!deadOnly || _deadJobSeqs[batch.Number]))
        {
            into.Add(batch.Number);
            if (into.Count >= maxCount)
            {
                return batch.Number;
            }
        }

        afterSeq = Math.Max(afterSeq, batch.Number);
        var (first, last) =
            (Math.Max(0, FindRangeIndexBefore(afterSeq + 1)), FindRangeIndexBefore(batch.LastJobSeq + 1));
        for (var slot = first; slot <= last; slot++)
        {
            ref readonly var range = ref _ranges.GetReadOnly(slot);
            if (slot - first == MaxRangesPerRead)
            {
                return range.FirstRunSeq - 1;
            }

            var seq = range.BatchNumber == batch.Number ? Math.Max(afterSeq + 1, range.FirstRunSeq) : long.MaxValue;
            for (; range.Contains(seq); seq++)
            {
                seq = deadOnly ? _deadJobSeqs.Next(seq - 1) : seq;
                if (!range.Contains(seq))
                {
                    break;
                }

                into.Add(seq);
                if (into.Count >= maxCount)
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
        _staleRangeCount = fields.Serialize(_staleRangeCount);
        fields.Serialize(_deadJobSeqs);
    }

    public void Dispose()
    {
        _ranges.Dispose();
        _deadJobSeqs.Dispose();
    }

    private void DropStaleRanges()
    {
        var (slotCount, kept) = (_ranges.SlotCount, 0);
        for (var slot = 0; slot < slotCount; slot++)
        {
            var range = _ranges.GetReadOnly(slot);
            if (index.Contains(range.BatchNumber))
            {
                _ranges[kept++] = range;
                continue;
            }

            for (var seq = _deadJobSeqs.Next(range.FirstRunSeq - 1); range.Contains(seq); seq = _deadJobSeqs.Next(seq))
            {
                _deadJobSeqs.Clear(seq);
            }
        }

        for (var slot = slotCount - 1; slot >= kept; slot--)
        {
            _ranges.Remove(slot);
        }

        _staleRangeCount = 0;
    }

    // The index of the last range that starts before the given sequence number; -1 if there is none.
    private int FindRangeIndexBefore(long seq)
    {
        var (from, to) = (0, _ranges.SlotCount);
        while (from < to)
        {
            var middle = (from + to) / 2;
            (from, to) = _ranges.GetReadOnly(middle).FirstRunSeq < seq ? (middle + 1, to) : (from, middle);
        }

        return from - 1;
    }
}
