using Sched.Engine;
using Sched.Leader;

namespace Sched.Server.Storage;

/// <summary>Reads the store concurrently with the apply thread. Tasks can complete in any order.</summary>
internal interface IRecordReader : IPayloadReader
{
    /// <summary>Reads values, and may omit what they have beyond <paramref name="maxBytes"/>.</summary>
    Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys, int maxBytes) => ReadValuesAsync(keys);

    /// <summary>
    /// Like <see cref="IPayloadReader.ReadJobsAsync"/>, but keeps only the numbers, ID, due time and schedule template.
    /// Use it for more than a few records, because a record can exceed 500 KB.
    /// </summary>
    async Task<JobRecord[]> ReadWithoutSpecsAsync(long[] seqs)
    {
        // Copy the bytes, because a slice would keep the whole record in memory.
        var records = await SelectJobsAsync(seqs, static job => new JobRecord
        {
            Seq = job.Seq,
            Id = job.Id.ToArray(),
            NamespaceId = job.NamespaceId,
            QueueId = job.QueueId,
            DueMs = job.DueMs,
            ScheduleTemplate = job.ScheduleTemplate is { } template
                ? template with { Definition = template.Definition.ToArray() }
                : null,
        });
        return Array.ConvertAll(seqs, seq => records[seq]);
    }

    /// <summary>Reads a name record; a default record if it does not exist.</summary>
    Task<NameRecord> ReadNameAsync(NameKey key);

    /// <summary>Reads name records concurrently. A missing record is a default record.</summary>
    /// <exception cref="CorruptRecordException">One of the records is corrupt.</exception>
    Task<NameRecord[]> ReadNamesAsync(NameKey[] keys) => Task.WhenAll(keys.Select(ReadNameAsync));

    /// <summary>
    /// Returns the outcome for each given job sequence number, or a default record for a job with no outcome.
    /// </summary>
    Task<OutcomeRecord[]> ReadOutcomesAsync(long[] seqs);

    /// <summary>Returns outcome pages. A page's outcomes are null if the page does not exist.</summary>
    Task<OutcomePage[]> ReadOutcomePagesAsync(long[] pages);

    /// <summary>Returns one outcome page.</summary>
    /// <exception cref="CorruptRecordException">The page is corrupt.</exception>
    async Task<OutcomePage> ReadOutcomePageAsync(long page) => (await ReadOutcomePagesAsync([page]))[0];

    /// <summary>
    /// Returns the stats for the given completed periods, or a default record for a period with no stats.
    /// </summary>
    Task<PeriodRecord[]> ReadPeriodStatsAsync(PeriodKey[] keys);

    /// <summary>Reads an attempt; a default record if it does not exist.</summary>
    Task<AttemptRecord> ReadAttemptAsync(FencingToken token);

    /// <summary>Reads an ended session; a default record if it does not exist or is still open.</summary>
    Task<SessionRecord> ReadSessionAsync(uint number);
}
