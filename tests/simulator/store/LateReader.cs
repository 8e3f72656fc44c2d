using Sched.Engine;
using Sched.Server.Storage;
using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator.Store;

/// <summary>
/// Simulates store reads that run concurrently with writes. A result may reflect the store at any point during the
/// call, results arrive late and out of order, and some reads fail.
/// </summary>
internal sealed class LateReader(Process process, SeededRandom random, long maxLateness, int failures) : IRecordReader
{
    public ListStore Store { get; set; } = new();

    public Task<JobRecord[]> ReadJobsAsync(long[] seqs) => ReadAsync(() =>
    {
        var found = new JobRecord[seqs.Length];
        Store.ReadJobs(seqs, found);
        return found;
    });

    public Task<BlockRecord[]?> ReadBlockSlicesAsync(long[] seqs) => ReadAsync(() => Store.SlicesOf(seqs));

    public Task<OutcomeRecord> ReadOutcomeAsync(long seq) => ReadAsync(() =>
    {
        var found = new OutcomeRecord[1];
        Store.ReadOutcomes([seq], found);
        return found[0];
    });

    public Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys) =>
        ReadAsync(() => Array.ConvertAll(keys, Store.ValueOf));

    public Task<NameRecord> ReadNameAsync(NameKey key) => ReadAsync(() =>
    {
        var found = new NameRecord[1];
        Store.ReadNames([key], found);
        return found[0];
    });

    public Task<OutcomeRecord[]> ReadOutcomesAsync(long[] seqs) => ReadAsync(() =>
    {
        var found = new OutcomeRecord[seqs.Length];
        Store.ReadOutcomes(seqs, found);
        return found;
    });

    public Task<OutcomePage[]> ReadOutcomePagesAsync(long[] pages) =>
        ReadAsync(() => Array.ConvertAll(pages, Store.PageOf));

    public Task<PeriodRecord[]> ReadPeriodStatsAsync(PeriodKey[] keys) =>
        ReadAsync(() => Array.ConvertAll(keys, Store.PeriodOf));

    public Task<AttemptRecord> ReadAttemptAsync(FencingToken token) => ReadAsync(() =>
    {
        var found = new AttemptRecord[1];
        Store.ReadAttempts([token], found);
        return found[0];
    });

    public Task<SessionRecord> ReadSessionAsync(uint number) => ReadAsync(() => Store.SessionOf(number));

    private Task<T> ReadAsync<T>(Func<T> read)
    {
        var answer = new TaskCompletionSource<T>();
        var isFailing = random.Happens(failures, 1_000);
        var before = random.Between(0, maxLateness);
        process.After(before, () =>
        {
            var found = read();
            process.After(random.Between(0, maxLateness), () =>
            {
                if (isFailing)
                {
                    answer.TrySetException(new IOException("The disk is in a bad mood."));
                }
                else
                {
                    answer.TrySetResult(found);
                }
            });
        });
        return answer.Task;
    }
}
