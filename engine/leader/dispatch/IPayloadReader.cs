using Sched.Engine;

namespace Sched.Leader;

/// <summary>Reads jobs and results from the store, concurrently with the apply thread.</summary>
public interface IPayloadReader
{
    /// <summary>
    /// Returns the jobs in the order of <paramref name="seqs"/>, with a default record for each missing or corrupt job.
    /// The task may complete on any thread.
    /// </summary>
    Task<JobRecord[]> ReadJobsAsync(long[] seqs);

    /// <summary>
    /// Like <see cref="ReadJobsAsync"/>, but may read copies that are faster to reach. It therefore does not show that
    /// the apply thread can read the jobs.
    /// </summary>
    Task<JobRecord[]> ReadJobsForDeliveryAsync(long[] seqs) => ReadJobsAsync(seqs);

    /// <summary>Returns one job, or a default record if it does not exist.</summary>
    /// <exception cref="CorruptRecordException">The record is corrupt.</exception>
    async Task<JobRecord> ReadJobAsync(long seq) => (await ReadJobsAsync([seq]))[0];

    /// <summary>
    /// Returns a value for each job, by sequence number. Reads each job once and only a few at a time, because their
    /// records can be thousands of times larger than the request for them.
    /// </summary>
    /// <param name="seqs">The jobs.</param>
    /// <param name="selector">Extracts the value. It receives a default record for a missing or corrupt job.</param>
    async Task<Dictionary<long, T>> SelectJobsAsync<T>(IEnumerable<long> seqs, Func<JobRecord, T> selector)
    {
        var values = new Dictionary<long, T>();
        foreach (var chunk in seqs.Distinct().Chunk(16))
        {
            foreach (var (seq, job) in chunk.Zip(await ReadJobsAsync(chunk)))
            {
                values[seq] = selector(job);
            }
        }

        return values;
    }

    /// <summary>
    /// Returns the jobs in the given order, as slices of their submission blocks. Returns null if any job is not stored
    /// in a block.
    /// </summary>
    Task<BlockRecord[]?> ReadBlockSlicesAsync(long[] seqs) => Task.FromResult<BlockRecord[]?>(null);

    /// <summary>Returns a run's outcome, or a default record if it has not finished.</summary>
    /// <exception cref="CorruptRecordException">The record is corrupt.</exception>
    Task<OutcomeRecord> ReadOutcomeAsync(long seq);

    /// <summary>Returns the values in the order of their keys, with a default record for each missing value.</summary>
    /// <exception cref="CorruptRecordException">One of the records is corrupt, or is needed but missing.</exception>
    Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys);

    /// <summary>Returns the result or error that an outcome was written with, of which it may hold the start.</summary>
    /// <exception cref="CorruptRecordException">The result's record is corrupt.</exception>
    async ValueTask<ReadOnlyMemory<byte>> ReadResultAsync(OutcomeRecord outcome) =>
        outcome is { State: RunState.Succeeded, ResultOrError.Length: > Limits.MaxInlineResultBytes }
        && await ReadValuesAsync([new ValueKey(outcome.Seq, ValueKind.Result)]) is [{ Value.IsEmpty: false } whole]
            ? whole.Value
            : outcome.ResultOrError;
}
