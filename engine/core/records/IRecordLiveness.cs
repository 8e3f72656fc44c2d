namespace Sched.Engine;

/// <summary>
/// Reports which records the engine still needs. The store's compaction thread queries it in batches. Once a record is
/// obsolete, it stays obsolete.
/// </summary>
public interface IRecordLiveness
{
    /// <summary>Whether each run's records are still needed, because the run is live or can be requeued.</summary>
    bool[] AreRunsNeeded(ReadOnlyMemory<long> runs);

    /// <summary>
    /// Whether each of these finished jobs is retained: see <see cref="HistoryQueries.MustKeepFinishedJob"/>.
    /// </summary>
    bool[] AreOutcomesRetained(ReadOnlyMemory<OutcomeRecord> ends);

    /// <summary>
    /// For each outcome, whether a later deletion of its job may have written one that is retained for longer.
    /// </summary>
    bool[] MayJobsBeDeleted(ReadOnlyMemory<OutcomeRecord> ends) => new bool[ends.Length];

    /// <summary>Whether each state, step or signal is still needed.</summary>
    bool[] AreValuesNeeded(ValueKey[] keys) => Array.ConvertAll(keys, static _ => true);

    /// <summary>Whether a retained run may refer to this session.</summary>
    bool IsRetained(in SessionRecord session);

    /// <summary>Whether this history page may contain a retained run.</summary>
    bool IsRetained(in OutcomePage page);

    /// <summary>Whether this period's stats are still retained.</summary>
    bool IsRetained(in PeriodRecord period);
}
