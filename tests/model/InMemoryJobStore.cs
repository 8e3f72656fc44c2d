using Sched.Engine;
using Sched.Store;

namespace Sched.Tests.Model;

/// <summary>
/// An in-memory job store that behaves like the real one. It copies its inputs to detect callers that reuse a buffer
/// too early.
/// </summary>
public sealed class InMemoryJobStore : IJobStore
{
    private readonly InMemoryRecordTables _tables = new();
    private readonly Dictionary<uint, SessionRecord> _sessions = [];

    public int JobsCount => _tables.Jobs.Count;
    public int NamesCount => _tables.Names.Count;
    public int OutcomesCount => _tables.Outcomes.Count;
    public int SessionsCount => _sessions.Count;

    /// <summary>The sequence numbers of all job records.</summary>
    public IEnumerable<long> JobSeqs => _tables.Jobs.Keys;

    /// <summary>Number of job blocks stored.</summary>
    public int Blocks { get; private set; }

    /// <summary>Number of job records that were requested.</summary>
    public long JobReads { get; private set; }

    /// <summary>Whether reads of job records count as waits for the disk.</summary>
    public bool IsCold { get; set; }

    public long DiskWaitCount { get; private set; }

    /// <summary>The most job records that were requested at once.</summary>
    public int LargestJobRead { get; private set; }

    /// <summary>The full pages of the outcome history.</summary>
    public List<OutcomePage> Pages { get; } = [];

    /// <summary>The stored statistics of each completed time period.</summary>
    public Dictionary<PeriodKey, PeriodRecord> Periods { get; } = [];

    /// <summary>Number of jobs that can still be stored before writes fail, simulating a full disk.</summary>
    public long JobsLeft { get; set; } = long.MaxValue;

    public void Put(in JobRecord record)
    {
        if (JobsLeft-- <= 0)
        {
            throw new IOException("The store is full.");
        }

        _tables.Jobs[record.Seq] = record.DeepCopy();
    }

    public void Put(in BlockRecord record)
    {
        Blocks++;
        record.StoreEachJob(this);
    }

    public void Put(in NameRecord record) =>
        _tables.Names[record.LookupKey] = record with { FullJobId = Copy(record.FullJobId) };

    public void Put(in OutcomeRecord record) =>
        _tables.Outcomes[record.Seq] = record with { ResultOrError = Copy(record.ResultOrError) };

    public void Put(in AttemptRecord record) =>
        _tables.Attempts[record.Token] = record with { ErrorMessage = Copy(record.ErrorMessage) };

    public void Put(in ValueRecord record) => _tables.Values[record.Key] = record with { Value = Copy(record.Value) };

    public void Put(in SessionRecord record) => _sessions[record.Number] = record;

    public void Put(in OutcomePage record) => Pages.Add(record);

    public void Put(in PeriodRecord record) =>
        Periods[record.Key] = record with { SerializedStats = Copy(record.SerializedStats) };

    public void ReadNames(ReadOnlySpan<NameKey> keys, Span<NameRecord> found) => _tables.ReadNames(keys, found);

    public void ReadJobs(ReadOnlySpan<long> seqs, Span<JobRecord> found)
    {
        if (new HashSet<long>(seqs.ToArray()).Count < seqs.Length)
        {
            throw new ModelMismatchException($"A record is read twice: [{string.Join(", ", seqs.ToArray())}].");
        }

        JobReads += seqs.Length;
        DiskWaitCount += IsCold ? 1 : 0;
        LargestJobRead = Math.Max(LargestJobRead, seqs.Length);
        _tables.ReadJobs(seqs, found);
    }

    public void ReadOutcomes(ReadOnlySpan<long> seqs, Span<OutcomeRecord> found) => _tables.ReadOutcomes(seqs, found);

    public void ReadAttempts(ReadOnlySpan<FencingToken> tokens, Span<AttemptRecord> found) =>
        _tables.ReadAttempts(tokens, found);

    /// <summary>Returns a default record if there is none.</summary>
    public ValueRecord ReadValue(ValueKey key) => (ValueRecord?)_tables.Values.GetValueOrDefault(key) ?? default;

    /// <summary>Deletes records that the engine no longer needs. See <see cref="Compaction.Forget"/>.</summary>
    public void Forget(JobEngine engine) => _tables.Forget(engine);

    /// <summary>Removes the record of a job, as corruption would.</summary>
    public void LoseJob(long seq) => _tables.Jobs.Remove(seq);

    /// <summary>Removes the outcome of a job, as corruption would.</summary>
    public void LoseOutcome(long seq) => _tables.Outcomes.Remove(seq);

    private static ReadOnlyMemory<byte> Copy(ReadOnlyMemory<byte> bytes) => bytes.ToArray();
}
