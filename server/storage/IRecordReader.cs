using Sched.Engine;
using Sched.Leader;

namespace Sched.Server.Storage;

/// <summary>Reads the store concurrently with the apply thread. Tasks can complete in any order.</summary>
internal interface IRecordReader : IPayloadReader
{
    /// <summary>
    /// Returns a value for each job, by sequence number. Reads each job once and only a few at a time, because their
    /// records can be thousands of times larger than the request for them.
    /// </summary>
    /// <param name="seqs">The jobs.</param>
    /// <param name="select">Extracts the value. It receives a default record for a missing or corrupt job.</param>
    async Task<Dictionary<long, T>> SelectJobsAsync<T>(IEnumerable<long> seqs, Func<JobRecord, T> select)
    {
        var values = new Dictionary<long, T>();
        foreach (var chunk in seqs.Distinct().Chunk(16))
        {
            foreach (var (seq, job) in chunk.Zip(await ReadJobsAsync(chunk)))
            {
                values[seq] = select(job);
            }
        }

        return values;
    }

    /// <summary>Reads a name record; a default record if it does not exist.</summary>
    Task<NameRecord> ReadNameAsync(NameKey key);

    /// <summary>
    /// Returns the outcome for each given job sequence number, or a default record for a job with no outcome.
    /// </summary>
    Task<OutcomeRecord[]> ReadOutcomesAsync(long[] seqs);

    /// <summary>Returns outcome pages. A page's outcomes are null if the page does not exist.</summary>
    Task<OutcomePage[]> ReadOutcomePagesAsync(long[] pages);

    /// <summary>
    /// Returns the stats for the given completed periods, or a default record for a period with no stats.
    /// </summary>
    Task<PeriodRecord[]> ReadPeriodStatsAsync(PeriodKey[] keys);

    /// <summary>Reads an attempt; a default record if it does not exist.</summary>
    Task<AttemptRecord> ReadAttemptAsync(FencingToken token);

    /// <summary>Reads an ended session; a default record if it does not exist or is still open.</summary>
    Task<SessionRecord> ReadSessionAsync(uint number);
}
