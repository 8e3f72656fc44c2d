namespace Sched.Engine.Applier;

/// <summary>
/// The engine's view of the store. New jobs that are due soon are also cached, so that leasing them needs no disk read.
/// Apply thread only.
/// </summary>
internal sealed class CachingStore(IJobStore store, JobCache jobs) : IJobStore
{
    // Only jobs due within this window are cached; later jobs would be evicted before use. PayloadPrefetcher loads them
    // shortly before they are due.
    private const long DueWithinMs = 60_000;

    private IJobStore _store = store;

    public void UseStore(IJobStore store)
    {
        jobs.Stop();
        _store = store;
    }

    public void Put(in JobRecord record)
    {
        TestHooks.BeforePutJob?.Invoke(record);
        _store.Put(record);
        if (jobs.IsRunning && record.DueMs - record.SubmittedMs <= DueWithinMs)
        {
            // Copy the record: its buffers are slices of the log entry and would keep the whole entry alive. Omit the
            // template, which workers do not need.
            jobs.Add((record with { Template = null }).Copy());
        }
    }

    public void Put(in BlockRecord record)
    {
        _store.Put(in record);

        // Cache the jobs of a block only if they are already due. If they are due later, reading the block back from
        // the store is cheaper than caching each job.
        var isDue = jobs.IsRunning && record.DueMs <= record.SubmittedMs;
        for (var i = 0; i < record.Count && (isDue || TestHooks.BeforePutJob is not null); i++)
        {
            var job = record.JobAt(i);
            TestHooks.BeforePutJob?.Invoke(job);
            if (isDue)
            {
                jobs.Add(job.IsPlain ? job : job.Copy());
            }
        }
    }

    public void Put(in NameRecord record) => _store.Put(record);

    public void Put(in OutcomeRecord record)
    {
        TestHooks.BeforePutOutcome?.Invoke(record);
        _store.Put(record);
    }

    public void Put(in SuccessRecord record) => _store.Put(record);

    public void Put(in AttemptRecord record) => _store.Put(record);

    public void Put(in SessionRecord record) => _store.Put(record);

    public void Put(in OutcomePage record) => _store.Put(record);

    public void Put(in PeriodRecord record) => _store.Put(record);

    public void ReadNames(ReadOnlySpan<NameKey> keys, Span<NameRecord> found) => _store.ReadNames(keys, found);

    public void ReadJobs(ReadOnlySpan<long> seqs, Span<JobRecord> found) => _store.ReadJobs(seqs, found);

    public void ReadOutcomes(ReadOnlySpan<long> seqs, Span<OutcomeRecord> found) =>
        _store.ReadOutcomes(seqs, found);

    public void ReadAttempts(ReadOnlySpan<FencingToken> tokens, Span<AttemptRecord> found) =>
        _store.ReadAttempts(tokens, found);
}
