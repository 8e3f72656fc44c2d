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

    // A scheduler's task may do this many reads itself, so that a loop of reads still lets other tasks run.
    private const int MaxInlineReadsPerTask = 8;

    [ThreadStatic]
    private static (int? Task, int Count) _inlineReads;

    private readonly ConcurrentBag<JobReader> _idleReaders = [];
    private readonly SemaphoreSlim _readerPermits = new(MaxReaders, MaxReaders);

    /// <summary>
    /// Whether a read of one record completes synchronously unless it needs the disk. That saves two changes of the
    /// thread, which cost more than the read.
    /// </summary>
    public bool ReadsInline { get; init; }

    /// <summary>Whether a read is running.</summary>
    public bool IsReading => _readerPermits.CurrentCount < MaxReaders;

    public Task<JobRecord[]> ReadJobsAsync(long[] seqs) => ReadAsync(seqs.Length, reader =>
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

    public Task<OutcomeRecord> ReadOutcomeAsync(long seq) => ReadAsync(1, reader =>
    {
        var found = new OutcomeRecord[1];
        reader.ReadOutcomes([seq], found);
        return found[0];
    });

    public Task<NameRecord> ReadNameAsync(NameKey key) => ReadAsync(1, reader =>
    {
        var found = new NameRecord[1];
        reader.ReadNames([key], found);
        return found[0];
    });

    public Task<NameRecord[]> ReadNamesAsync(NameKey[] keys) => ReadAsync(keys.Length, reader =>
    {
        var found = new NameRecord[keys.Length];
        reader.ReadNames(keys, found);
        return found;
    });

    public Task<AttemptRecord> ReadAttemptAsync(FencingToken token) => ReadAsync(1, reader =>
    {
        var found = new AttemptRecord[1];
        reader.ReadAttempts([token], found);
        return found[0];
    });

    public Task<OutcomeRecord[]> ReadOutcomesAsync(long[] seqs) => ReadAsync(seqs.Length, reader =>
    {
        var found = new OutcomeRecord[seqs.Length];
        reader.ReadOutcomes(seqs, found);
        return found;
    });

    public Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys) => ReadValuesAsync(keys, int.MaxValue);

    public Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys, int maxBytes) => ReadAsync(keys.Length, reader =>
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

    public Task<SessionRecord> ReadSessionAsync(uint number) => ReadAsync(1, reader =>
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

    private static bool TryCountInlineRead()
    {
        var task = Task.CurrentId;
        _inlineReads = (task, _inlineReads.Task == task ? _inlineReads.Count + 1 : 1);
        return task is not null && _inlineReads.Count <= MaxInlineReadsPerTask;
    }

    private Task<T> ReadAsync<T>(int records, Func<JobReader, T> read) =>
        ReadsInline && records == 1 && TryCountInlineRead() && _readerPermits.Wait(0)
            ? ReadWithPermitAsync(read, mayWait: false)
            : WithPooledReaderAsync(read);

    // Use the thread pool: a read may wait for the disk, and the caller's scheduler has other work.
    private Task<T> WithPooledReaderAsync<T>(Func<JobReader, T> read) => Task.Run(async () =>
    {
        await _readerPermits.WaitAsync();
        return await ReadWithPermitAsync(read, mayWait: true);
    });

    private async Task<T> ReadWithPermitAsync<T>(Func<JobReader, T> read, bool mayWait)
    {
        JobReader? reader = null;
        try
        {
            reader = _idleReaders.TryTake(out var free) ? free : part.Store.OpenReader();
            if (mayWait || !reader.TryReadWithoutWaiting(read, out var result))
            {
                await Task.CompletedTask.ConfigureAwait(
                    mayWait ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding);
                reader.FinishPendingReads();
                result = read(reader);
            }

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
    }
}
