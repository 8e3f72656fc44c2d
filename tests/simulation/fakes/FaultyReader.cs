using Sched.Engine;
using Sched.Server.Storage;

namespace Sched.Tests.Simulation.Fakes;

/// <summary>Wraps a store and injects the read faults that a test configures.</summary>
internal sealed class FaultyReader(IRecordReader store) : IRecordReader
{
    /// <summary>Called with the jobs' sequence numbers before each read. It may throw to inject a fault.</summary>
    public Action<long[]>? ReadingJobs { get; set; }

    /// <summary>The exception thrown by every session read; null for none.</summary>
    public Exception? SessionError { get; set; }

    /// <summary>Jobs whose records are not found.</summary>
    public HashSet<long> LostJobs { get; } = [];

    /// <summary>Jobs whose outcome records this reader reports as missing.</summary>
    public HashSet<long> LostOutcomes { get; } = [];

    public async Task<JobRecord[]> ReadJobsAsync(long[] seqs)
    {
        ReadingJobs?.Invoke(seqs);
        return Array.ConvertAll(await store.ReadJobsAsync(seqs), job => LostJobs.Contains(job.Seq) ? default : job);
    }

    public Task<SessionRecord> ReadSessionAsync(uint number) =>
        SessionError is null ? store.ReadSessionAsync(number) : Task.FromException<SessionRecord>(SessionError);

    public async Task<OutcomeRecord> ReadOutcomeAsync(long seq) => (await ReadOutcomesAsync([seq]))[0];

    public Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys) => store.ReadValuesAsync(keys);

    public Task<NameRecord> ReadNameAsync(NameKey key) => store.ReadNameAsync(key);

    public async Task<OutcomeRecord[]> ReadOutcomesAsync(long[] seqs) =>
        Array.ConvertAll(await store.ReadOutcomesAsync(seqs), end => LostOutcomes.Contains(end.Seq) ? default : end);

    public Task<OutcomePage[]> ReadOutcomePagesAsync(long[] pages) => store.ReadOutcomePagesAsync(pages);

    public Task<PeriodRecord[]> ReadPeriodStatsAsync(PeriodKey[] keys) => store.ReadPeriodStatsAsync(keys);

    public Task<AttemptRecord> ReadAttemptAsync(FencingToken token) => store.ReadAttemptAsync(token);
}
