using Sched.Engine;

namespace Sched.Bench;

/// <summary>
/// A job store that discards all writes. The benchmarks that use it measure only timers, and their job records would
/// not fit in memory.
/// </summary>
internal sealed class NullStore : IJobStore
{
    public void Put(in JobRecord record)
    {
    }

    public void Put(in NameRecord record)
    {
    }

    public void Put(in OutcomeRecord record)
    {
    }

    public void Put(in AttemptRecord record)
    {
    }

    public void Put(in ValueRecord record)
    {
    }

    public void Put(in SessionRecord record)
    {
    }

    public void Put(in OutcomePage record)
    {
    }

    public void Put(in PeriodRecord record)
    {
    }

    public void ReadNames(ReadOnlySpan<NameKey> keys, Span<NameRecord> found) => found.Clear();

    public void ReadJobs(ReadOnlySpan<long> seqs, Span<JobRecord> found) => found.Clear();

    public void ReadOutcomes(ReadOnlySpan<long> seqs, Span<OutcomeRecord> found) => found.Clear();

    public void ReadAttempts(ReadOnlySpan<FencingToken> tokens, Span<AttemptRecord> found) => found.Clear();
}
