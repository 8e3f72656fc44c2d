using Sched.Engine;
using Sched.Store;

namespace Sched.Tests.Model;

/// <summary>
/// Simulates compaction by deleting records that the engine no longer needs. Results must not change, because other
/// nodes may not have compacted yet.
/// </summary>
internal static class Compaction
{
    public static void Forget(this InMemoryRecordTables tables, JobEngine engine)
    {
        var gone = tables.Jobs.Keys.Where(seq => !engine.History.MustKeepJobRecord(seq) && !IsSeen(tables, engine, seq))
            .ToHashSet();
        foreach (var seq in gone)
        {
            tables.Jobs.Remove(seq);
            tables.Outcomes.Remove(seq);
        }

        Remove(tables.Names, name => gone.Contains(((NameRecord)name).JobSeq));
        Remove(tables.Attempts, attempt => gone.Contains(((AttemptRecord)attempt).RunSeq));
        Remove(tables.Values, value => ((ValueRecord)value).Key is var key
            && (key.LastsWithJob ? gone.Contains(key.RunSeq) : !engine.SavedStates.MustKeep(key)));
    }

    private static bool IsSeen(InMemoryRecordTables tables, JobEngine engine, long seq) =>
        tables.Outcomes.TryGetValue(seq, out var end) && engine.History.MustKeepFinishedJob((OutcomeRecord)end);

    private static void Remove<TKey>(Dictionary<TKey, object> records, Predicate<object> isGone)
        where TKey : notnull
    {
        foreach (var key in records.Where(pair => isGone(pair.Value)).Select(static pair => pair.Key).ToArray())
        {
            records.Remove(key);
        }
    }
}
