using System.Collections.Concurrent;
using Sched.Engine;
using Sched.Store;

namespace Sched.Server.Storage;

/// <summary>
/// Reads lease payloads or query results from the store, concurrently with the apply thread. It pools a few
/// single-threaded readers; callers wait when none is free.
/// </summary>
internal sealed class StoreReaders(StoreCheckpointPart part) : IRecordReader, IDisposable
{
    // Most reads find their record in memory. More readers would only compete for the cores.
    public const int MaxReaders = 8;

    private readonly ConcurrentBag<JobReader> _idleReaders = [];
    private readonly SemaphoreSlim _readerPermits = new(MaxReaders, MaxReaders);

    /// <summary>Whether a read is running.</summary>
    public bool IsReading => _readerPermits.CurrentCount < MaxReaders;

    public Task<JobRecord[]> ReadJobsAsync(long[] seqs) => WithPooledReaderAsync(reader =>
    {
        var found = new JobRecord[seqs.Length];
        reader.ReadJobs(seqs, found);
        return found;
    });

    public Task<JobRecord[]> ReadJobsForDeliveryAsync(long[] seqs) => WithPooledReaderAsync(reader =>
    {
        var found = new JobRecord[seqs.Length];
        reader.ReadJobsOrCopies(seqs, found);
        return found;
    });

    public Task<BlockRecord[]?> ReadBlockSlicesAsync(long[] seqs) =>
        WithPooledReaderAsync(reader => reader.ReadBlockSlices(seqs));

    public Task<OutcomeRecord> ReadOutcomeAsync(long seq) => WithPooledReaderAsync(reader =>
    {
        var found = new OutcomeRecord[1];
        reader.ReadOutcomes([seq], found);
        return found[0];
    });

    public Task<NameRecord> ReadNameAsync(NameKey key) => WithPooledReaderAsync(reader =>
    {
        var found = new NameRecord[1];
        reader.ReadNames([key], found);
        return found[0];
    });

    public Task<NameRecord[]> ReadNamesAsync(NameKey[] keys) => WithPooledReaderAsync(reader =>
    {
        var found = new NameRecord[keys.Length];
        reader.ReadNames(keys, found);
        return found;
    });

    public Task<AttemptRecord> ReadAttemptAsync(FencingToken token) => WithPooledReaderAsync(reader =>
    {
        var found = new AttemptRecord[1];
        reader.ReadAttempts([token], found);
        return found[0];
    });

    public Task<OutcomeRecord[]> ReadOutcomesAsync(long[] seqs) => WithPooledReaderAsync(reader =>
    {
        var found = new OutcomeRecord[seqs.Length];
        reader.ReadOutcomes(seqs, found);
        return found;
    });

    public Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys) => ReadValuesAsync(keys, int.MaxValue);

    public Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys, int maxBytes) => WithPooledReaderAsync(reader =>
    {
        var found = new ValueRecord[keys.Length];
        reader.ReadValues(keys, found, maxBytes);
        return found;
    });

    public Task<OutcomePage[]> ReadOutcomePagesAsync(long[] pages) => WithPooledReaderAsync(reader =>
    {
        var found = new OutcomePage[pages.Length];
        reader.ReadOutcomePages(pages, found);
        return found;
    });

    public Task<PeriodRecord[]> ReadPeriodStatsAsync(PeriodKey[] keys) => WithPooledReaderAsync(reader =>
    {
        var found = new PeriodRecord[keys.Length];
        reader.ReadPeriodStats(keys, found);
        return found;
    });

    public Task<SessionRecord> ReadSessionAsync(uint number) => WithPooledReaderAsync(reader =>
    {
        var found = new SessionRecord[1];
        reader.ReadSessions([number], found);
        return found[0];
    });

    /// <summary>Waits for running reads to finish and blocks new ones until <see cref="Resume"/>.</summary>
    public void Suspend()
    {
        for (var i = 0; i < MaxReaders; i++)
        {
            _readerPermits.Wait();
        }

        DisposeIdleReaders();
    }

    public void Resume() => _readerPermits.Release(MaxReaders);

    public void Dispose()
    {
        DisposeIdleReaders();
        _readerPermits.Dispose();
    }

    private void DisposeIdleReaders()
    {
        while (_idleReaders.TryTake(out var reader))
        {
            reader.Dispose();
        }
    }

    // Use the thread pool: a read may wait for the disk, and the caller's scheduler has other work.
    private Task<T> WithPooledReaderAsync<T>(Func<JobReader, T> read) => Task.Run(async () =>
    {
        await _readerPermits.WaitAsync();
        JobReader? reader = null;
        try
        {
            reader = _idleReaders.TryTake(out var free) ? free : part.Store.OpenReader();
            var result = read(reader);

            // Not in the finally block: a reader must not be reused after an unexpected exception.
            _idleReaders.Add(reader);
            return result;
        }
        catch (CorruptRecordException)
        {
            _idleReaders.Add(reader!);
            throw;
        }
        finally
        {
            _readerPermits.Release();
        }
    });
}
