using Sched.Engine;
using Sched.Server.Storage;
using Sched.Store;

namespace Sched.Testing;

/// <summary>An in-memory job store. The apply thread writes while other threads read.</summary>
internal sealed class MemoryStore : IJobStore, IRecordReader
{
    private readonly Lock _tablesLock = new();
    private readonly InMemoryRecordTables _tables = new();
    private readonly Dictionary<uint, SessionRecord> _sessions = [];
    private readonly Dictionary<long, OutcomePage> _pages = [];
    private readonly Dictionary<PeriodKey, PeriodRecord> _periods = [];

    public void Put(in JobRecord record) => Put(_tables.Jobs, record.Seq, record.DeepCopy());

    public void Put(in NameRecord record) =>
        Put(_tables.Names, record.LookupKey, record with { FullJobId = Own(record.FullJobId) });

    public void Put(in OutcomeRecord record) =>
        Put(_tables.Outcomes, record.Seq, record with { ResultOrError = Own(record.ResultOrError) });

    public void Put(in AttemptRecord record) =>
        Put(_tables.Attempts, record.Token, record with { ErrorMessage = Own(record.ErrorMessage) });

    public void Put(in ValueRecord record) =>
        Put(_tables.Values, record.Key, record with { Value = Own(record.Value) });

    public void Put(in SessionRecord record) => Put(_sessions, record.Number, record);

    public void Put(in OutcomePage record) => Put(_pages, record.PageNumber, record);

    public void Put(in PeriodRecord record) =>
        Put(_periods, record.Key, record with { SerializedStats = Own(record.SerializedStats) });

    public void ReadNames(ReadOnlySpan<NameKey> keys, Span<NameRecord> found)
    {
        lock (_tablesLock)
        {
            _tables.ReadNames(keys, found);
        }
    }

    public void ReadJobs(ReadOnlySpan<long> seqs, Span<JobRecord> found)
    {
        lock (_tablesLock)
        {
            _tables.ReadJobs(seqs, found);
        }
    }

    public void ReadOutcomes(ReadOnlySpan<long> seqs, Span<OutcomeRecord> found)
    {
        lock (_tablesLock)
        {
            _tables.ReadOutcomes(seqs, found);
        }
    }

    public void ReadAttempts(ReadOnlySpan<FencingToken> tokens, Span<AttemptRecord> found)
    {
        lock (_tablesLock)
        {
            _tables.ReadAttempts(tokens, found);
        }
    }

    public Task<JobRecord[]> ReadJobsAsync(long[] seqs) => ReadAsync<long, JobRecord>(seqs, ReadJobs);

    public async Task<OutcomeRecord> ReadOutcomeAsync(long seq) => (await ReadOutcomesAsync([seq]))[0];

    public async Task<NameRecord> ReadNameAsync(NameKey key) =>
        (await ReadAsync<NameKey, NameRecord>([key], ReadNames))[0];

    public Task<OutcomeRecord[]> ReadOutcomesAsync(long[] seqs) => ReadAsync<long, OutcomeRecord>(seqs, ReadOutcomes);

    public async Task<AttemptRecord> ReadAttemptAsync(FencingToken token) =>
        (await ReadAsync<FencingToken, AttemptRecord>([token], ReadAttempts))[0];

    public Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys)
    {
        lock (_tablesLock)
        {
            return ReadAsync<ValueKey, ValueRecord>(keys, _tables.ReadValues);
        }
    }

    public Task<OutcomePage[]> ReadOutcomePagesAsync(long[] pages) =>
        Task.FromResult(Array.ConvertAll(pages, Find(_pages)));

    public Task<PeriodRecord[]> ReadPeriodStatsAsync(PeriodKey[] keys) =>
        Task.FromResult(Array.ConvertAll(keys, Find(_periods)));

    public Task<SessionRecord> ReadSessionAsync(uint number) => Task.FromResult(Find(_sessions)(number));

    private delegate void Fill<TKey, TRecord>(ReadOnlySpan<TKey> keys, Span<TRecord> found);

    private static Task<TRecord[]> ReadAsync<TKey, TRecord>(TKey[] keys, Fill<TKey, TRecord> fill)
    {
        var found = new TRecord[keys.Length];
        fill(keys, found);
        return Task.FromResult(found);
    }

    private Converter<TKey, TRecord> Find<TKey, TRecord>(Dictionary<TKey, TRecord> records)
        where TKey : notnull
        where TRecord : struct => key =>
        {
            lock (_tablesLock)
            {
                return records.GetValueOrDefault(key);
            }
        };

    private void Put<TKey, TRecord>(Dictionary<TKey, TRecord> records, TKey key, TRecord record)
        where TKey : notnull
    {
        lock (_tablesLock)
        {
            records[key] = record;
        }
    }

    // Copies the bytes, because the caller reuses its buffer.
    private static ReadOnlyMemory<byte> Own(ReadOnlyMemory<byte> bytes) => bytes.ToArray();
}
