using Sched.Engine;
using Sched.Leader;

namespace Sched.Server.Storage;

/// <summary>Reads the store concurrently with the apply thread. Tasks can complete in any order.</summary>
internal interface IRecordReader : IPayloadReader
{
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
