namespace Sched.Engine.Applier;

/// <summary>
/// The engine's view of the store. New jobs that are due soon are also cached, so that leasing them needs no disk read.
/// Apply thread only.
/// </summary>
internal sealed class CachingStore(IJobStore store, JobCache jobCache) : IJobStore
{
    // Only jobs due within this window are cached; later jobs would be evicted before use. PayloadPrefetcher loads them
    // shortly before they are due.
    private const long CacheDueWindowMs = 60_000;

    private IJobStore _innerStore = store;

    public long DiskWaitCount => _innerStore.DiskWaitCount;

    public void ReplaceStore(IJobStore store)
    {
        jobCache.DisableAndClear();
        SwitchToCopy(store);
    }

    public void SwitchToCopy(IJobStore copy) => _innerStore = copy;

    public void Put(in JobRecord record)
    {
        TestHooks.BeforePutJob?.Invoke(record);
        _innerStore.Put(record);
        if (jobCache.IsEnabled && record.DueMs - record.SubmittedMs <= CacheDueWindowMs)
        {
            // Copy the record: its buffers are slices of the log entry and would keep the whole entry alive. Omit the
            // template, which workers do not need.
            jobCache.Add((record with { ScheduleTemplate = null }).DeepCopy());
        }
    }

    public void Put(in BlockRecord record)
    {
        _innerStore.Put(in record);

        // If the jobs are due later and leased in order, reading the block back is cheaper than caching each job.
        var delayMs = record.DueMs - record.SubmittedMs;
        var isCached = jobCache.IsEnabled
            && (delayMs <= 0 || (delayMs <= CacheDueWindowMs && !record.Jobs.IsLeasedInOrder()));

        // The shared fields are slices of the log entry, so the jobs share one copy. Their bodies are already copies.
        var shared = isCached ? record.Jobs.SharedSpec.DeepCopy() : default;
        for (var i = 0; i < record.JobCount && (isCached || TestHooks.BeforePutJob is not null); i++)
        {
            var job = record.GetJobRecord(i);
            TestHooks.BeforePutJob?.Invoke(job);
            if (isCached && job.DueMs - job.SubmittedMs <= CacheDueWindowMs)
            {
                var key = record.Jobs.HasKeyColumn ? job.Spec.Key.ToArray() : shared.Key;
                jobCache.Add(job with { Spec = shared with { Body = job.Spec.Body, Key = key } });
            }
        }
    }

    public void Put(in NameRecord record) => _innerStore.Put(record);

    public void Put(in OutcomeRecord record)
    {
        TestHooks.BeforePutOutcome?.Invoke(record);
        _innerStore.Put(record);
    }

    public void Put(in SuccessRecord record) => _innerStore.Put(record);

    public void Put(in AttemptRecord record) => _innerStore.Put(record);

    public void Put(in ValueRecord record) => _innerStore.Put(record);

    public void Put(in SessionRecord record) => _innerStore.Put(record);

    public void Put(in OutcomePage record) => _innerStore.Put(record);

    public void Put(in PeriodRecord record) => _innerStore.Put(record);

    public void ReadNames(ReadOnlySpan<NameKey> keys, Span<NameRecord> found) => _innerStore.ReadNames(keys, found);

    public void ReadJobs(ReadOnlySpan<long> seqs, Span<JobRecord> found) => _innerStore.ReadJobs(seqs, found);

    public void ReadOutcomes(ReadOnlySpan<long> seqs, Span<OutcomeRecord> found) =>
        _innerStore.ReadOutcomes(seqs, found);

    public void ReadAttempts(ReadOnlySpan<FencingToken> tokens, Span<AttemptRecord> found) =>
        _innerStore.ReadAttempts(tokens, found);
}
