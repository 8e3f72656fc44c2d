using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Server.Storage;

/// <summary>
/// Reads the store and reports corruption: a record that fails the store's own checks, or that is missing although the
/// engine still needs it. A read of one record then throws <see cref="CorruptRecordException"/>. A read of many records
/// returns a default record in its place, so that the other records are not affected.
/// </summary>
internal sealed class CorruptionCheckingReader(
    IRecordReader store, EngineHost host, Action<CorruptRecordException> corruptionFound) : IRecordReader
{
    public Task<JobRecord> ReadJobAsync(long seq) => ReportIfCorruptAsync(ReadOrThrowIfLostAsync(
        seq, store.ReadJobAsync, static job => job.Seq, IsJobRecordRequired, CorruptRecordException.ForMissingJob));

    public Task<OutcomeRecord> ReadOutcomeAsync(long seq) => ReportIfCorruptAsync(ReadOrThrowIfLostAsync(
        seq, store.ReadOutcomeAsync, static end => end.Seq, IsOutcomeRecordRequired,
        CorruptRecordException.ForMissingOutcome));

    public Task<JobRecord[]> ReadJobsAsync(long[] seqs) =>
        ReadManyAsync(seqs, store.ReadJobsAsync, ReadJobAsync, static job => job.Seq, IsJobRecordRequired);

    public Task<JobRecord[]> ReadJobsForDeliveryAsync(long[] seqs) =>
        ReadManyAsync(seqs, store.ReadJobsForDeliveryAsync, ReadJobAsync, static job => job.Seq, IsJobRecordRequired);

    public Task<OutcomeRecord[]> ReadOutcomesAsync(long[] seqs) =>
        ReadManyAsync(seqs, store.ReadOutcomesAsync, ReadOutcomeAsync, static end => end.Seq, IsOutcomeRecordRequired);

    public Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys) => ReadValuesAsync(keys, int.MaxValue);

    public Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys, int maxBytes) =>
        ReportIfCorruptAsync(ReadOrThrowIfLostAsync(keys, maxBytes));

    // Returns null on corruption, so that the caller falls back to ReadJobsAsync.
    public Task<BlockRecord[]?> ReadBlockSlicesAsync(long[] seqs) =>
        DefaultIfCorruptAsync(store.ReadBlockSlicesAsync(seqs));

    public Task<OutcomePage[]> ReadOutcomePagesAsync(long[] pages) =>
        ReadBatchOrOneByOneAsync(pages, store.ReadOutcomePagesAsync);

    public Task<OutcomePage> ReadOutcomePageAsync(long page) => ReportIfCorruptAsync(store.ReadOutcomePageAsync(page));

    public Task<PeriodRecord[]> ReadPeriodStatsAsync(PeriodKey[] keys) =>
        ReadBatchOrOneByOneAsync(keys, store.ReadPeriodStatsAsync);

    public Task<NameRecord> ReadNameAsync(NameKey key) => ReportIfCorruptAsync(store.ReadNameAsync(key));

    public Task<NameRecord[]> ReadNamesAsync(NameKey[] keys) => ReportIfCorruptAsync(store.ReadNamesAsync(keys));

    // Corrupt attempt and session records are reported but do not fail the read, because they only supply optional
    // details.
    public Task<AttemptRecord> ReadAttemptAsync(FencingToken token) =>
        DefaultIfCorruptAsync(ReportIfCorruptAsync(store.ReadAttemptAsync(token)));

    public Task<SessionRecord> ReadSessionAsync(uint number) =>
        DefaultIfCorruptAsync(ReportIfCorruptAsync(store.ReadSessionAsync(number)));

    private static bool IsJobRecordRequired(JobEngine engine, long seq) =>
        seq > 0 && engine.History.MustKeepJobRecord(seq);

    private static bool IsOutcomeRecordRequired(JobEngine engine, long seq) => engine.History.MustKeepOutcome(seq);

    // Reads a record, and throws if the engine needs it but it is missing. A failed lookup is retried once, because the
    // record may have been written just after the first read. The record counts as lost only if the engine needs it
    // both before and after the retry.
    private async Task<T> ReadOrThrowIfLostAsync<T>(
        long seq, Func<long, Task<T>> read, Func<T, long> seqOf, Func<JobEngine, long, bool> needs,
        Func<long, CorruptRecordException> missing)
    {
        var record = await read(seq);
        if (!IsMissing())
        {
            return record;
        }

        record = await read(seq);
        return IsMissing() ? throw missing(seq) : record;

        bool IsMissing() => seqOf(record) == 0 && host.Read(engine => needs(engine, seq));
    }

    // A value is written before the engine shows its key, so a read cannot be too early.
    private async Task<ValueRecord[]> ReadOrThrowIfLostAsync(ValueKey[] keys, int maxBytes)
    {
        var values = await store.ReadValuesAsync(keys, maxBytes);
        var lost = keys.Where((key, i) => values[i].Key == default && !key.LastsWithJob)
            .FirstOrDefault(key => host.Read(engine => engine.SavedStates.MustKeep(key)));
        return lost == default ? values : throw CorruptRecordException.ForMissingValue(lost);
    }

    private async Task<T[]> ReadManyAsync<T>(
        long[] seqs, Func<long[], Task<T[]>> readMany, Func<long, Task<T>> readOne, Func<T, long> seqOf,
        Func<JobEngine, long, bool> needs)
        where T : struct
    {
        var records = await ReadBatchOrOneByOneAsync(seqs, readMany);
        int[] absent = [.. Enumerable.Range(0, seqs.Length).Where(i => seqOf(records[i]) == 0)];
        var needed = absent.Length == 0 ? [] : host.Read(engine => Array.FindAll(absent, i => needs(engine, seqs[i])));
        foreach (var i in needed)
        {
            records[i] = await DefaultIfCorruptAsync(readOne(seqs[i]));
        }

        return records;
    }

    // One corrupt record fails the whole batch read, so fall back to reading the records one by one.
    private async Task<T[]> ReadBatchOrOneByOneAsync<TKey, T>(TKey[] keys, Func<TKey[], Task<T[]>> read)
        where T : struct
    {
        if (await DefaultIfCorruptAsync(ReportIfCorruptAsync(read(keys))) is { } all)
        {
            return all;
        }

        var records = new T[keys.Length];
        for (var i = 0; i < keys.Length; i++)
        {
            records[i] = (await DefaultIfCorruptAsync(ReportIfCorruptAsync(read([keys[i]]))))?[0] ?? default;
        }

        return records;
    }

    private async Task<T> ReportIfCorruptAsync<T>(Task<T> read)
    {
        try
        {
            return await read;
        }
        catch (CorruptRecordException error)
        {
            corruptionFound(error);
            throw;
        }
    }

    private static async Task<T?> DefaultIfCorruptAsync<T>(Task<T> read)
    {
        try
        {
            return await read;
        }
        catch (CorruptRecordException)
        {
            return default;
        }
    }
}
