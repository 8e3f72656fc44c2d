using System.Runtime.InteropServices;
using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Store;

/// <summary>
/// Reads jobs that were stored together as a block, and resolves their IDs. Blocks are split into records at multiples
/// of 64 sequence numbers, so a job's record key follows from its sequence number, and a lookup reads few unrelated
/// jobs. Not thread-safe.
/// </summary>
internal sealed class BlockReader(RecordBatchReader recordReader)
{
    /// <summary>
    /// The number of consecutive sequence numbers in a group. A block with fewer jobs than this is stored as individual
    /// jobs, which guarantees that at most one block starts in each group.
    /// </summary>
    public const int JobsPerGroup = 64;

    // The maximum spread of due times in a stored block. Jobs due further apart are stored individually, because they
    // would not be read at the same time.
    private const uint MaxDueSpreadMs = 60_000;

    private readonly List<RecordKey> _keyBuffer = [];
    private readonly List<int> _nonBlockJobIndexes = [];
    private BlockRecord[] _blockRecordBuffer = [];

    /// <summary>
    /// Whether the jobs may share records. Jobs with large payloads get their own, so that each payload can be dropped
    /// separately, and so that looking up an ID reads no payload.
    /// </summary>
    public static bool CanShareRecords(JobBlock jobs)
    {
        var maxBodyBytes = 0;
        for (var i = 0; i < jobs.Count; i++)
        {
            maxBodyBytes = Math.Max(maxBodyBytes, jobs.GetBodyBytes(i));
        }

        return jobs.Count >= JobsPerGroup && maxBodyBytes <= JobBody.MaxKeptPayload;
    }

    /// <summary>Whether the jobs will be read together. If not, each read of a block would use only one job.</summary>
    public static bool AreReadTogether(JobBlock jobs) =>
        jobs.IsLeasedInOrder() && jobs.GetDueOffsetMs(jobs.Count - 1) <= MaxDueSpreadMs;

    /// <summary>
    /// Returns the record key for a block starting at this job, and how many jobs fit before the next 64-job boundary.
    /// </summary>
    public static (RecordKey Key, int JobsMax) GetBlockKeyAndCapacity(long firstSeq)
    {
        var (group, position) = (firstSeq / JobsPerGroup, (int)(firstSeq % JobsPerGroup));
        return (RecordKey.OfBlock(group, beginsInside: position > 0), JobsPerGroup - position);
    }

    public void ReadJobs(ReadOnlySpan<long> seqs, Span<JobRecord> found)
    {
        var parts = ReadBlockRecords(seqs);
        _nonBlockJobIndexes.Clear();
        var (group, partIndex) = (-1L, -2);
        for (var i = 0; i < seqs.Length; i++)
        {
            if (seqs[i] / JobsPerGroup != group)
            {
                (group, partIndex) = (seqs[i] / JobsPerGroup, partIndex + 2);
            }

            if (!TryGetJob(in parts[partIndex], seqs[i], out found[i])
                && !TryGetJob(in parts[partIndex + 1], seqs[i], out found[i]))
            {
                _nonBlockJobIndexes.Add(i);
            }
        }

        parts.Clear();
        ReadNonBlockJobs(seqs, found);
    }

    /// <summary>Reads jobs as slices of their blocks, in the given order. Null if any job is not in a block.</summary>
    public BlockRecord[]? ReadBlockSlices(ReadOnlySpan<long> seqs)
    {
        var parts = ReadBlockRecords(seqs);
        var slices = new List<BlockRecord>();
        var (group, partIndex, i) = (-1L, -2, 0);
        while (i < seqs.Length)
        {
            if (seqs[i] / JobsPerGroup != group)
            {
                (group, partIndex) = (seqs[i] / JobsPerGroup, partIndex + 2);
            }

            ref readonly var part = ref parts[ContainsSeq(in parts[partIndex], seqs[i]) ? partIndex : partIndex + 1];
            if (!ContainsSeq(in part, seqs[i]))
            {
                break;
            }

            var (start, count) = ((int)(seqs[i] - part.FirstSeq), 1);
            while (start + count < part.JobCount && i + count < seqs.Length && seqs[i + count] == seqs[i] + count)
            {
                count++;
            }

            slices.Add(count == part.JobCount ? part : part.Slice(start, count));
            i += count;
        }

        parts.Clear();
        return i == seqs.Length ? [.. slices] : null;
    }

    /// <summary>Looks up job IDs for jobs stored in blocks. These jobs have no name record of their own.</summary>
    public void FillMissingNames(ReadOnlySpan<NameKey> keys, Span<NameRecord> found)
    {
        var series = ReadSeriesRecords(keys, found);
        var (last, seriesIndex, positions, seqs) = (default(RecordKey), -1, new List<int>(), new List<long>());
        for (var i = 0; i < keys.Length; i++)
        {
            if (found[i].JobSeq != 0 || !keys[i].IsInSeries)
            {
                continue;
            }

            if (RecordKey.OfSeries(keys[i]) != last)
            {
                (last, seriesIndex) = (RecordKey.OfSeries(keys[i]), seriesIndex + 1);
            }

            if (series[seriesIndex].SeqAt(keys[i].PositionInSeries) is > 0 and var seq)
            {
                positions.Add(i);
                seqs.Add(seq);
            }
        }

        // Each job may be in a block record of its own, with the payloads of its neighbours.
        for (var start = 0; start < seqs.Count; start += JobsPerGroup)
        {
            var chunk = start..Math.Min(start + JobsPerGroup, seqs.Count);
            BuildNameRecords(
                keys, found, CollectionsMarshal.AsSpan(positions)[chunk], CollectionsMarshal.AsSpan(seqs)[chunk]);
        }
    }

    // Reads one record for each run of adjacent missing names that share it.
    private SeriesRecord[] ReadSeriesRecords(ReadOnlySpan<NameKey> keys, ReadOnlySpan<NameRecord> found)
    {
        _keyBuffer.Clear();
        for (var i = 0; i < keys.Length; i++)
        {
            if (found[i].JobSeq == 0 && keys[i].IsInSeries
                && (_keyBuffer.Count == 0 || _keyBuffer[^1] != RecordKey.OfSeries(keys[i])))
            {
                _keyBuffer.Add(RecordKey.OfSeries(keys[i]));
            }
        }

        var series = new SeriesRecord[_keyBuffer.Count];
        recordReader.Read(
            CollectionsMarshal.AsSpan(_keyBuffer), series.AsSpan(), static key => key, SeriesRecordLayout.TryRead);
        return series;
    }

    // A name is returned even if its job is missing, like a name record that has outlived its job record. Only the
    // engine knows whether that job was compacted or lost.
    private void BuildNameRecords(
        ReadOnlySpan<NameKey> keys, Span<NameRecord> found, Span<int> positions, Span<long> seqs)
    {
        var jobs = new JobRecord[seqs.Length];
        ReadJobs(seqs, jobs);
        for (var i = 0; i < jobs.Length; i++)
        {
            found[positions[i]] = new NameRecord
            {
                LookupKey = keys[positions[i]],
                JobSeq = seqs[i],
                ContentHash = jobs[i].ContentHash,
                IsContentHashMissing = jobs[i].Seq == 0,
            };
        }
    }

    // Reads two records per group of sequence numbers, because a group can span two blocks: one that starts before the
    // group and one that starts inside it.
    private Span<BlockRecord> ReadBlockRecords(ReadOnlySpan<long> seqs)
    {
        _keyBuffer.Clear();
        var last = -1L;
        foreach (var seq in seqs)
        {
            if (seq / JobsPerGroup != last)
            {
                last = seq / JobsPerGroup;
                _keyBuffer.Add(RecordKey.OfBlock(last, beginsInside: false));
                _keyBuffer.Add(RecordKey.OfBlock(last, beginsInside: true));
            }
        }

        if (_blockRecordBuffer.Length < _keyBuffer.Count)
        {
            _blockRecordBuffer = new BlockRecord[_keyBuffer.Count];
        }

        recordReader.Read(
            CollectionsMarshal.AsSpan(_keyBuffer), _blockRecordBuffer.AsSpan(), static key => key,
            BlockRecordLayout.TryRead);
        return _blockRecordBuffer.AsSpan(0, _keyBuffer.Count);
    }

    private void ReadNonBlockJobs(ReadOnlySpan<long> seqs, Span<JobRecord> found)
    {
        if (_nonBlockJobIndexes.Count == seqs.Length)
        {
            recordReader.Read(seqs, found, RecordKey.OfJob, JobRecordLayout.TryRead);
            return;
        }

        var (others, jobs) = (new long[_nonBlockJobIndexes.Count], new JobRecord[_nonBlockJobIndexes.Count]);
        for (var i = 0; i < others.Length; i++)
        {
            others[i] = seqs[_nonBlockJobIndexes[i]];
        }

        recordReader.Read<long, JobRecord>(others, jobs, RecordKey.OfJob, JobRecordLayout.TryRead);
        for (var i = 0; i < others.Length; i++)
        {
            found[_nonBlockJobIndexes[i]] = jobs[i];
        }
    }

    private static bool ContainsSeq(in BlockRecord part, long seq) =>
        part.Jobs is not null && seq >= part.FirstSeq && seq < part.FirstSeq + part.JobCount;

    private static bool TryGetJob(in BlockRecord part, long seq, out JobRecord job)
    {
        var isFound = ContainsSeq(in part, seq);
        job = isFound ? part.GetJobRecord((int)(seq - part.FirstSeq)) : default;
        return isFound;
    }
}
