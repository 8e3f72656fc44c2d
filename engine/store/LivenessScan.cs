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

    // Maps each run in the scanned range to the total size of its records. Entries are in log order, so that runs
    // stored next to each other are later read together.
    private readonly Dictionary<long, int> _runs = [];

    // The payload size of each run whose payload is large enough to be worth dropping.
    private readonly Dictionary<long, int> _largePayloads = [];

    // Batched success records and their sizes.
    private readonly List<(SuccessRecord Successes, int Bytes)> _successRecords = [];

    // The success index of each group of runs, and its record size.
    private readonly Dictionary<RecordKey, (SuccessIndex Index, int Bytes)> _successIndexes = [];

    // The block and series records in the scanned range, with their first job, job count and size. For duplicate keys,
    // the newer record wins.
    private readonly Dictionary<RecordKey, (long FirstSeq, int Count, int Bytes)> _blocks = [];

    // Final outcomes found by the scan, keyed by run. They can never be superseded, so they need not be reread from the
    // store.
    private readonly Dictionary<long, OutcomeRecord> _finalOutcomes = [];

    public ObsoleteRecords Obsolete { get; } = new([], []);

    /// <summary>Finished runs that are retained only as history, so their large payloads can be dropped.</summary>
    public List<long> WithoutPayload { get; } = [];

    /// <summary>Live jobs in mostly obsolete blocks. They are rewritten as individual records.</summary>
    public List<long> Separated { get; } = [];

    public long Bytes { get; private set; }

    public long NeededBytes { get; private set; }

    /// <summary>Scans the records between two addresses, up to a limit.</summary>
    /// <param name="begin">The address of a record.</param>
    /// <param name="end">The address at which to stop.</param>
    /// <param name="runsMax">The number of runs after which to stop.</param>
    public void Add(long begin, long end, int runsMax = int.MaxValue)
    {
        var before = _runs.Count;
        using var records = faster.Log.Scan(begin, end, ScanBufferingMode.SinglePageBuffering);
        while (_runs.Count - before < runsMax && records.GetNext(out _))
        {
            var bytes = (int)(records.NextAddress - records.CurrentAddress);
            Add(records.GetKey(), records.GetValue().AsReadOnlySpan(), bytes);
        }
    }

    /// <summary>Checks with the engine which records are live.</summary>
    public void Check()
    {
        foreach (var runs in _runs.Keys.Chunk(RunsPerBatch))
        {
            var areNeeded = liveness.AreNeeded(runs);
            var ended = runs.Where((_, i) => !areNeeded[i]).ToArray();
            var areSeen = AreRetained(ended);
            for (var i = 0; i < ended.Length; i++)
            {
                if (!areSeen[i])
                {
                    Obsolete.Runs.Add(ended[i]);
                    NeededBytes -= _runs[ended[i]];
                }
                else if (_largePayloads.TryGetValue(ended[i], out var bytes))
                {
                    WithoutPayload.Add(ended[i]);
                    NeededBytes -= bytes;
                }
            }
        }

        CheckSuccesses();
        foreach (var (key, (firstSeq, count, bytes)) in _blocks)
        {
            Check(key, firstSeq, count, bytes);
        }
    }

    // Marks a block or series record obsolete if none of its jobs is live. A block with fewer than half of its jobs
    // live is also marked obsolete, and those jobs are rewritten as individual records.
    private void Check(RecordKey key, long firstSeq, int count, int bytes)
    {
        long[] left =
            [.. Enumerable.Range(0, count).Select(i => firstSeq + i).Where(run => !Obsolete.Runs.Contains(run))];
        if (left.Length == 0 || (key.IsBlock && left.Length * 2 < count))
        {
            Obsolete.Others.Add(key);
            Separated.AddRange(left);
            NeededBytes -= (long)bytes * (count - left.Length) / count;
        }
    }

    private bool[] AreRetained(long[] runs)
    {
        var outcomes = OutcomesOf(runs);
        var (areSeen, areDeleted) = (liveness.AreRetained(outcomes), liveness.AreDeleted(outcomes));

        // Deleting a job writes a newer outcome, which may lie outside the scanned range and be retained for longer.
        // Read that outcome and check it instead.
        int[] old = [.. Enumerable.Range(0, runs.Length).Where(i => !areSeen[i] && areDeleted[i])];
        var newest = new OutcomeRecord[old.Length];
        reader.ReadOutcomes(old.Select(i => runs[i]).ToArray(), newest);
        foreach (var (i, isSeen) in old.Zip(liveness.AreRetained(newest)))
        {
            areSeen[i] = isSeen;
        }

        return areSeen;
    }

    // Marks a batched success record obsolete once all its runs are obsolete, and a success index once all its records
    // are.
    private void CheckSuccesses()
    {
        foreach (var (successes, bytes) in _successRecords)
        {
            if (successes.Runs.ToArray().All(Obsolete.Runs.Contains))
            {
                Obsolete.Others.Add(RecordKey.OfSuccesses(successes.Id));
                NeededBytes -= bytes;
            }
        }

        foreach (var (key, (index, bytes)) in _successIndexes)
        {
            long[] left = [.. index.Ids.ToArray().Where(id => !Obsolete.Others.Contains(RecordKey.OfSuccesses(id)))];
            if (!reader.HasSuccesses(left))
            {
                Obsolete.Others.Add(key);
                NeededBytes -= bytes;
            }
        }
    }

    private void Add(RecordKey key, ReadOnlySpan<byte> value, int bytes)
    {
        Bytes += bytes;
        if (key.IsOpening)
        {
            return;
        }

        if (!RecordChecksum.Holds(key, value))
        {
            // Check for a disk fault first, because a failed read also causes a checksum mismatch.
            faultLatch.ThrowIfTripped();
            throw RecordBlock.Corrupt(key);
        }

        if (IsExpired(key, value))
        {
            Obsolete.Others.Add(key);
            return;
        }

        if (key.IsPeriod)
        {
            // This record is still retained, so keep its key even if an older, expired record with the same key was
            // marked obsolete.
            Obsolete.Others.Remove(key);
        }

        if (key.IsSuccesses && SuccessRecordLayout.TryRead(key, value, out var successes))
        {
            Add(in successes, bytes);
        }

        if (key.IsSuccessPlace && SuccessIndexLayout.TryRead(key, value, out var index))
        {
            _successIndexes[key] = (index, bytes);
        }

        if (key.IsBlock && BlockRecordLayout.TryRead(key, value, out var block))
        {
            Add(key, block.FirstSeq, block.Count, bytes);
        }

        if (key.IsSeries && SeriesRecordLayout.TryRead(key, value, out var series))
        {
            Add(key, series.FirstSeq, series.Count, bytes);
        }

        if (ObsoleteRecords.RunOf(key, value) is var run and > 0)
        {
            CollectionsMarshal.GetValueRefOrAddDefault(_runs, run, out _) += bytes;
            if (key.IsJob && value.Length > JobBody.KeptPayloadMax && PayloadBytesOf(key, value) is > 0 and var payload)
            {
                _largePayloads[run] = payload;
            }

            if (key.IsOutcome && OutcomeRecordLayout.TryRead(key, value, out var end)
                && !end.State.IsFinalFailure())
            {
                _finalOutcomes[run] = end;
            }
        }

        NeededBytes += bytes;
    }

    private void Add(RecordKey key, long firstSeq, int count, int bytes)
    {
        NeededBytes -= _blocks.GetValueOrDefault(key).Bytes;
        _blocks[key] = (firstSeq, count, bytes);
        for (var i = 0; i < count; i++)
        {
            _runs.TryAdd(firstSeq + i, 0);
        }
    }

    private void Add(in SuccessRecord successes, int bytes)
    {
        _successRecords.Add((successes, bytes));
        for (var i = 0; i < successes.Runs.Length; i++)
        {
            var end = successes.OutcomeAt(i);
            _runs.TryAdd(end.Seq, 0);
            _finalOutcomes.TryAdd(end.Seq, end);
        }
    }

    private bool IsExpired(RecordKey key, ReadOnlySpan<byte> value) =>
        (key.IsSession && SessionRecordLayout.TryRead(key, value, out var session) && !liveness.IsRetained(in session))
        || (key.IsEnds && OutcomePageLayout.TryRead(key, value, out var page) && !liveness.IsRetained(in page))
        || (key.IsPeriod && PeriodRecordLayout.TryRead(key, value, out var period) && !liveness.IsRetained(in period));

    private static int PayloadBytesOf(RecordKey key, ReadOnlySpan<byte> value) =>
        JobRecordLayout.TryRead(key, value, out var job) ? job.Spec.Body.Length - JobBody.Kept(job.Spec.Body).Length
            : 0;

    private OutcomeRecord[] OutcomesOf(long[] runs)
    {
        var outcomes = new OutcomeRecord[runs.Length];
        var unknown = new List<int>();
        for (var i = 0; i < runs.Length; i++)
        {
            if (!_finalOutcomes.TryGetValue(runs[i], out outcomes[i]))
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
}
