using System.Runtime.InteropServices;
using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Store;

/// <summary>
/// Reads jobs that were stored together as a block, and resolves their IDs. Blocks are split into records at multiples
/// of 64 sequence numbers, so a job's record key follows from its sequence number, and a lookup reads few unrelated
/// jobs. Not thread-safe.
/// </summary>
internal sealed class BlockReader(RecordBlock block)
{
    /// <summary>
    /// The number of consecutive sequence numbers in a group. A block with fewer jobs than this is stored as individual
    /// jobs, which guarantees that at most one block starts in each group.
    /// </summary>
    public const int GroupJobs = 64;

    // The maximum spread of due times in a stored block. Jobs due further apart are stored individually, because they
    // would not be read at the same time.
    private const uint DueWithinMs = 60_000;

    private readonly List<RecordKey> _keys = [];
    private readonly List<int> _others = [];
    private readonly SeriesRecord[] _series = new SeriesRecord[1];
    private BlockRecord[] _parts = [];

    /// <summary>
    /// Whether to store the jobs as a block. Jobs with large payloads are stored individually, so that each payload can
    /// be dropped separately.
    /// </summary>
    public static bool ShouldStoreAsBlock(JobBlock jobs)
    {
        var (lengthMax, laterMax) = (0, 0u);
        for (var i = 0; i < jobs.Count; i++)
        {
            lengthMax = Math.Max(lengthMax, jobs.BodyBytesAt(i));
            laterMax = Math.Max(laterMax, jobs.DueOffsetAt(i));
        }

        return jobs.Count >= GroupJobs && lengthMax <= JobBody.KeptPayloadMax && laterMax <= DueWithinMs;
    }

    /// <summary>
    /// Returns the record key for a block starting at this job, and how many jobs fit before the next 64-job boundary.
    /// </summary>
    public static (RecordKey Key, int JobsMax) LocationOf(long firstSeq)
    {
        var (group, position) = (firstSeq / GroupJobs, (int)(firstSeq % GroupJobs));
        return (RecordKey.OfBlock(group, beginsInside: position > 0), GroupJobs - position);
    }

    public void ReadJobs(ReadOnlySpan<long> seqs, Span<JobRecord> found)
    {
        var parts = ReadParts(seqs);
        _others.Clear();
        var (group, at) = (-1L, -2);
        for (var i = 0; i < seqs.Length; i++)
        {
            if (seqs[i] / GroupJobs != group)
            {
                (group, at) = (seqs[i] / GroupJobs, at + 2);
            }

            if (!TryTake(in parts[at], seqs[i], out found[i]) && !TryTake(in parts[at + 1], seqs[i], out found[i]))
            {
                _others.Add(i);
            }
        }

        parts.Clear();
        ReadOthers(seqs, found);
    }

    /// <summary>Reads jobs as slices of their blocks, in the given order. Null if any job is not in a block.</summary>
    public BlockRecord[]? ReadSlices(ReadOnlySpan<long> seqs)
    {
        var parts = ReadParts(seqs);
        var slices = new List<BlockRecord>();
        var (group, at, i) = (-1L, -2, 0);
        while (i < seqs.Length)
        {
            if (seqs[i] / GroupJobs != group)
            {
                (group, at) = (seqs[i] / GroupJobs, at + 2);
            }

            ref readonly var part = ref parts[Has(in parts[at], seqs[i]) ? at : at + 1];
            if (!Has(in part, seqs[i]))
            {
                break;
            }

            var (start, count) = ((int)(seqs[i] - part.FirstSeq), 1);
            while (start + count < part.Count && i + count < seqs.Length && seqs[i + count] == seqs[i] + count)
            {
                count++;
            }

            slices.Add(count == part.Count ? part : part.Slice(start, count));
            i += count;
        }

        parts.Clear();
        return i == seqs.Length ? [.. slices] : null;
    }

    /// <summary>Looks up job IDs for jobs stored in blocks. These jobs have no name record of their own.</summary>
    public void FillNames(ReadOnlySpan<NameKey> keys, Span<NameRecord> found)
    {
        var (last, positions, seqs) = (default(RecordKey), new List<int>(), new List<long>());
        for (var i = 0; i < keys.Length; i++)
        {
            if (found[i].Seq != 0 || !keys[i].IsInSeries)
            {
                continue;
            }

            if (RecordKey.OfSeries(keys[i]) != last)
            {
                last = RecordKey.OfSeries(keys[i]);
                block.Read<RecordKey, SeriesRecord>([last], _series, static key => key, SeriesRecordLayout.TryRead);
            }

            if (_series[0].SeqAt(keys[i].Position) is > 0 and var seq)
            {
                positions.Add(i);
                seqs.Add(seq);
            }
        }

        if (seqs.Count > 0)
        {
            AddNames(keys, found, positions, CollectionsMarshal.AsSpan(seqs));
        }
    }

    private void AddNames(ReadOnlySpan<NameKey> keys, Span<NameRecord> found, List<int> positions, Span<long> seqs)
    {
        var jobs = new JobRecord[seqs.Length];
        ReadJobs(seqs, jobs);
        for (var i = 0; i < jobs.Length; i++)
        {
            if (jobs[i].Seq != 0)
            {
                var key = keys[positions[i]];
                var job = jobs[i];
                found[positions[i]] = new NameRecord { Key = key, Seq = job.Seq, ContentHash = job.ContentHash };
            }
        }
    }

    // Reads two records per group of sequence numbers, because a group can span two blocks: one that starts before the
    // group and one that starts inside it.
    private Span<BlockRecord> ReadParts(ReadOnlySpan<long> seqs)
    {
        _keys.Clear();
        var last = -1L;
        foreach (var seq in seqs)
        {
            if (seq / GroupJobs != last)
            {
                last = seq / GroupJobs;
                _keys.Add(RecordKey.OfBlock(last, beginsInside: false));
                _keys.Add(RecordKey.OfBlock(last, beginsInside: true));
            }
        }

        if (_parts.Length < _keys.Count)
        {
            _parts = new BlockRecord[_keys.Count];
        }

        block.Read(
            CollectionsMarshal.AsSpan(_keys), _parts.AsSpan(), static key => key, BlockRecordLayout.TryRead);
        return _parts.AsSpan(0, _keys.Count);
    }

    private void ReadOthers(ReadOnlySpan<long> seqs, Span<JobRecord> found)
    {
        if (_others.Count == seqs.Length)
        {
            block.Read(seqs, found, RecordKey.OfJob, JobRecordLayout.TryRead);
            return;
        }

        var (others, jobs) = (new long[_others.Count], new JobRecord[_others.Count]);
        for (var i = 0; i < others.Length; i++)
        {
            others[i] = seqs[_others[i]];
        }

        block.Read<long, JobRecord>(others, jobs, RecordKey.OfJob, JobRecordLayout.TryRead);
        for (var i = 0; i < others.Length; i++)
        {
            found[_others[i]] = jobs[i];
        }
    }

    private static bool Has(in BlockRecord part, long seq) =>
        part.Jobs is not null && seq >= part.FirstSeq && seq < part.FirstSeq + part.Count;

    private static bool TryTake(in BlockRecord part, long seq, out JobRecord job)
    {
        var isFound = Has(in part, seq);
        job = isFound ? part.JobAt((int)(seq - part.FirstSeq)) : default;
        return isFound;
    }
}
