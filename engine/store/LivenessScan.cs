using System.Runtime.InteropServices;
using FASTER.core;
using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Store;

using Faster = FasterKV<RecordKey, SpanByte>;

/// <summary>
/// Determines which records in a range of the log are live. A run's records are all kept while the engine needs the run
/// or its result is retained.
/// </summary>
internal sealed class LivenessScan(Faster faster, JobReader reader, IRecordLiveness liveness, FaultLatch faultLatch)
{
    // The number of runs checked per acquisition of the engine lock.
    private const int RunsPerBatch = 1024;

    // Kept low because payloads may be large.
    private const int JobsPerRead = 64;

    // The approximate size of an individual job record without its variable fields.
    private const int JobRecordOverheadBytes = 64;

    // Maps each run in the scanned range to the total size of its records. Entries are in log order, so that runs
    // stored next to each other are later read together.
    private readonly Dictionary<long, int> _recordBytesByRun = [];

    // The payload size of each run whose payload is large enough to be worth dropping.
    private readonly Dictionary<long, int> _largePayloadBytesByRun = [];

    // Batched success records and their sizes.
    private readonly List<(SuccessRecord Successes, int Bytes)> _successRecords = [];

    // The success index of each group of runs, and its record size.
    private readonly Dictionary<RecordKey, (SuccessIndex Index, int Bytes)> _successIndexes = [];

    // The block and series records in the scanned range. For duplicate keys, the newer record wins.
    private readonly Dictionary<RecordKey, SharedRecord> _blocksByKey = [];

    // The size of the newest value record with each key.
    private readonly Dictionary<ValueKey, int> _valueBytesByKey = [];

    // Final outcomes found by the scan, keyed by run. Only a deletion can supersede them, so few need to be reread from
    // the store. A dead or cancelled job may have run again, and has then a newer outcome.
    private readonly Dictionary<long, OutcomeRecord> _finalOutcomesByRun = [];

    public ObsoleteRecords ObsoleteRecords { get; } = new([], []);

    /// <inheritdoc cref="StoreCopier.SplitsBlocks"/>
    public bool SplitsBlocks { get; init; }

    /// <summary>Finished runs that are retained only as history, so their large payloads can be dropped.</summary>
    public List<long> RunsToDropPayload { get; } = [];

    /// <summary>Live jobs in mostly obsolete blocks. They are rewritten as individual records.</summary>
    public List<long> JobsToExtractFromBlocks { get; } = [];

    public long ScannedBytes { get; private set; }

    public long LiveBytes { get; private set; }

    /// <summary>Scans the records between two addresses, up to a limit.</summary>
    /// <param name="begin">The address of a record.</param>
    /// <param name="end">The address at which to stop.</param>
    /// <param name="maxRuns">The number of runs after which to stop.</param>
    public void AddRecords(long begin, long end, int maxRuns = int.MaxValue)
    {
        var before = _recordBytesByRun.Count;
        using var records = faster.Log.Scan(begin, end, ScanBufferingMode.SinglePageBuffering);
        while (_recordBytesByRun.Count - before < maxRuns && records.GetNext(out _))
        {
            var bytes = (int)(records.NextAddress - records.CurrentAddress);
            AddRecords(records.GetKey(), records.GetValue().AsReadOnlySpan(), bytes);
        }
    }

    /// <summary>Checks with the engine which records are live.</summary>
    public void MarkObsolete()
    {
        foreach (var runs in _recordBytesByRun.Keys.Chunk(RunsPerBatch))
        {
            var areNeeded = liveness.AreRunsNeeded(runs);
            var finished = runs.Where((_, i) => !areNeeded[i]).ToArray();
            var areRetained = AreOutcomesRetained(finished);
            for (var i = 0; i < finished.Length; i++)
            {
                if (!areRetained[i])
                {
                    ObsoleteRecords.RunSeqs.Add(finished[i]);
                    LiveBytes -= _recordBytesByRun[finished[i]];
                }
                else if (_largePayloadBytesByRun.TryGetValue(finished[i], out var bytes))
                {
                    RunsToDropPayload.Add(finished[i]);
                    LiveBytes -= bytes;
                }
            }
        }

        MarkObsoleteSuccesses();
        MarkObsoleteValues();
        foreach (var (key, record) in _blocksByKey)
        {
            MarkObsolete(key, record);
        }
    }

    /// <summary>Reads the jobs that need new records, with the content of those. Call it after marking.</summary>
    public IEnumerable<JobRecord> ReadJobsToRewrite() => ReadJobs(JobsToExtractFromBlocks).Concat(
        ReadJobs(RunsToDropPayload).Select(static job => job with
        {
            Spec = job.Spec with { Body = JobBody.Kept(job.Spec.Body) },
        }));

    private IEnumerable<JobRecord> ReadJobs(List<long> runs) => runs.Chunk(JobsPerRead).SelectMany(batch =>
    {
        var jobs = new JobRecord[batch.Length];
        reader.ReadJobs(batch, jobs);
        return jobs.Where(static job => job.Seq != 0);
    });

    // Marks a block or series record obsolete if none of its jobs is live. A block with fewer than half of its jobs
    // live is also marked obsolete, and those jobs are rewritten as individual records, if these are smaller.
    private void MarkObsolete(RecordKey key, SharedRecord record)
    {
        long[] live =
        [
            .. Enumerable.Range(0, record.JobCount).Select(i => record.FirstSeq + i)
                .Where(run => !ObsoleteRecords.RunSeqs.Contains(run)),
        ];
        var freedBytes = record.Bytes - (live.Length * record.BytesPerExtractedJob);
        var isSplit = SplitsBlocks
            ? live.Length < record.JobCount
            : live.Length * 2 < record.JobCount && freedBytes > 0;
        if (live.Length == 0 || (key.IsBlock && isSplit))
        {
            ObsoleteRecords.NonRunKeys.Add(key);
            JobsToExtractFromBlocks.AddRange(live);
            LiveBytes -= freedBytes;
        }
    }

    // States, steps and signals end before their run's other records. So do all values of a deleted job.
    private void MarkObsoleteValues()
    {
        foreach (var keys in _valueBytesByKey.Keys.Chunk(RunsPerBatch))
        {
            var saved = Array.FindAll(keys, static key => !key.LastsWithJob);
            var results = Array.FindAll(
                keys, key => key.LastsWithJob && !ObsoleteRecords.RunSeqs.Contains(key.RunSeq));
            var (areNeeded, outcomes) = (liveness.AreValuesNeeded(saved), new OutcomeRecord[results.Length]);
            reader.ReadOutcomes(Array.ConvertAll(results, static key => key.RunSeq), outcomes);
            var deleted = results.Where((_, i) => outcomes[i].IsDeleted);
            foreach (var key in saved.Where((_, i) => !areNeeded[i]).Concat(deleted))
            {
                ObsoleteRecords.NonRunKeys.Add(RecordKey.OfValue(key));
                LiveBytes -= _valueBytesByKey[key];
            }
        }
    }

    private bool[] AreOutcomesRetained(long[] runs)
    {
        var outcomes = GetOutcomes(runs);
        var (areRetained, mayBeDeleted) = (liveness.AreOutcomesRetained(outcomes), liveness.MayJobsBeDeleted(outcomes));

        // Deleting a job writes a newer outcome, which may lie outside the scanned range and be retained for longer.
        // Read that outcome and check it instead.
        int[] deleted = [.. Enumerable.Range(0, runs.Length).Where(i => !areRetained[i] && mayBeDeleted[i])];
        var newest = new OutcomeRecord[deleted.Length];
        reader.ReadOutcomes(deleted.Select(i => runs[i]).ToArray(), newest);
        foreach (var (i, isRetained) in deleted.Zip(liveness.AreOutcomesRetained(newest)))
        {
            areRetained[i] = isRetained;
        }

        return areRetained;
    }

    // Marks a batched success record obsolete once all its runs are obsolete, and a success index once all its records
    // are.
    private void MarkObsoleteSuccesses()
    {
        foreach (var (successes, bytes) in _successRecords)
        {
            if (successes.RunSeqs.ToArray().All(ObsoleteRecords.RunSeqs.Contains))
            {
                ObsoleteRecords.NonRunKeys.Add(RecordKey.OfSuccesses(successes.Id));
                LiveBytes -= bytes;
            }
        }

        foreach (var (key, (index, bytes)) in _successIndexes)
        {
            long[] live =
                [.. index.Ids.ToArray().Where(id => !ObsoleteRecords.NonRunKeys.Contains(RecordKey.OfSuccesses(id)))];
            if (!reader.HasAnySuccessRecord(live))
            {
                ObsoleteRecords.NonRunKeys.Add(key);
                LiveBytes -= bytes;
            }
        }
    }

    private void AddRecords(RecordKey key, ReadOnlySpan<byte> value, int bytes)
    {
        ScannedBytes += bytes;
        if (key.IsOpening)
        {
            return;
        }

        if (!RecordChecksum.Holds(key, value))
        {
            // Check for a disk fault first, because a failed read also causes a checksum mismatch.
            faultLatch.ThrowIfTripped();
            throw RecordBatchReader.CorruptRecordError(key);
        }

        if (IsRecordExpired(key, value))
        {
            ObsoleteRecords.NonRunKeys.Add(key);
            return;
        }

        if (key.IsPeriod)
        {
            // This record is still retained, so keep its key even if an older, expired record with the same key was
            // marked obsolete.
            ObsoleteRecords.NonRunKeys.Remove(key);
        }

        if (key.IsValue)
        {
            LiveBytes -= _valueBytesByKey.GetValueOrDefault(key.Value);
            _valueBytesByKey[key.Value] = bytes;
        }

        if (key.IsSuccesses && SuccessRecordLayout.TryRead(key, value, out var successes))
        {
            AddRecords(in successes, bytes);
        }

        if (key.IsSuccessPlace && SuccessIndexLayout.TryRead(key, value, out var index))
        {
            _successIndexes[key] = (index, bytes);
        }

        if (key.IsBlock && BlockRecordLayout.TryRead(key, value, out var block))
        {
            var bytesPerJob = JobRecordOverheadBytes + (block.Jobs.TotalBytes / block.JobCount);
            AddRecords(key, new SharedRecord(block.FirstSeq, block.JobCount, bytes, bytesPerJob));
        }

        if (key.IsSeries && SeriesRecordLayout.TryRead(key, value, out var series))
        {
            AddRecords(key, new SharedRecord(series.FirstSeq, series.Count, bytes));
        }

        if (ObsoleteRecords.GetRunSeq(key, value) is var run and > 0)
        {
            AddRunRecord(run, key, value, bytes);
        }

        LiveBytes += bytes;
    }

    private void AddRunRecord(long run, RecordKey key, ReadOnlySpan<byte> value, int bytes)
    {
        CollectionsMarshal.GetValueRefOrAddDefault(_recordBytesByRun, run, out _) += bytes;
        if (key.IsJob && value.Length > JobBody.MaxKeptPayload
            && GetDroppablePayloadBytes(key, value) is > 0 and var payload)
        {
            _largePayloadBytesByRun[run] = payload;
        }

        if (key.IsOutcome && OutcomeRecordLayout.TryRead(key, value, out var end)
            && end.State is RunState.Succeeded or RunState.Expired)
        {
            _finalOutcomesByRun[run] = end;
        }
    }

    private void AddRecords(RecordKey key, SharedRecord record)
    {
        LiveBytes -= _blocksByKey.GetValueOrDefault(key).Bytes;
        _blocksByKey[key] = record;
        for (var i = 0; i < record.JobCount; i++)
        {
            _recordBytesByRun.TryAdd(record.FirstSeq + i, 0);
        }
    }

    private void AddRecords(in SuccessRecord successes, int bytes)
    {
        _successRecords.Add((successes, bytes));
        for (var i = 0; i < successes.RunSeqs.Length; i++)
        {
            var end = successes.GetOutcomeAt(i);
            _recordBytesByRun.TryAdd(end.Seq, 0);
            _finalOutcomesByRun.TryAdd(end.Seq, end);
        }
    }

    private bool IsRecordExpired(RecordKey key, ReadOnlySpan<byte> value) =>
        (key.IsSession && SessionRecordLayout.TryRead(key, value, out var session) && !liveness.IsRetained(in session))
        || (key.IsEnds && OutcomePageLayout.TryRead(key, value, out var page) && !liveness.IsRetained(in page))
        || (key.IsPeriod && PeriodRecordLayout.TryRead(key, value, out var period) && !liveness.IsRetained(in period));

    private static int GetDroppablePayloadBytes(RecordKey key, ReadOnlySpan<byte> value) =>
        JobRecordLayout.TryRead(key, value, out var job) ? job.Spec.Body.Length - JobBody.Kept(job.Spec.Body).Length
            : 0;

    private OutcomeRecord[] GetOutcomes(long[] runs)
    {
        var outcomes = new OutcomeRecord[runs.Length];
        var unknown = new List<int>();
        for (var i = 0; i < runs.Length; i++)
        {
            if (!_finalOutcomesByRun.TryGetValue(runs[i], out outcomes[i]))
            {
                unknown.Add(i);
            }
        }

        var read = new OutcomeRecord[unknown.Count];
        reader.ReadOutcomes(unknown.Select(i => runs[i]).ToArray(), read);
        for (var i = 0; i < read.Length; i++)
        {
            outcomes[unknown[i]] = read[i];
        }

        return outcomes;
    }

    /// <summary>A block or series record. Each extracted job repeats the fields that its block stores once.</summary>
    private readonly record struct SharedRecord(long FirstSeq, int JobCount, int Bytes, long BytesPerExtractedJob = 0);
}
