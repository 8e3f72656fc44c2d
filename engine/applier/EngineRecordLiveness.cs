namespace Sched.Engine.Applier;

/// <summary>
/// Tells the store which records are still needed. Queries the engine only between log entries, when every run is in a
/// consistent state. Throws if the engine has no state yet, because an empty engine would report every record as
/// obsolete.
/// </summary>
public sealed class EngineRecordLiveness(EngineHost host) : IRecordLiveness
{
    public bool[] AreRunsNeeded(ReadOnlyMemory<long> runs) => QueryEngine(engine =>
    {
        var needed = new bool[runs.Length];
        for (var i = 0; i < needed.Length; i++)
        {
            needed[i] = engine.History.MustKeepJobRecord(runs.Span[i]);
        }

        return needed;
    });

    public bool[] AreOutcomesRetained(ReadOnlyMemory<OutcomeRecord> ends) => QueryEngine(engine =>
    {
        var retained = new bool[ends.Length];
        for (var i = 0; i < retained.Length; i++)
        {
            retained[i] = engine.History.MustKeepFinishedJob(in ends.Span[i]);
        }

        return retained;
    });

    public bool[] MayJobsBeDeleted(ReadOnlyMemory<OutcomeRecord> ends) => QueryEngine(engine =>
    {
        var deleted = new bool[ends.Length];
        for (var i = 0; i < deleted.Length; i++)
        {
            deleted[i] = engine.History.MayDeletionHaveExtended(in ends.Span[i]);
        }

        return deleted;
    });

    public bool[] AreValuesNeeded(ValueKey[] keys) =>
        QueryEngine(engine => Array.ConvertAll(keys, engine.SavedStates.MustKeep));

    public bool IsRetained(in SessionRecord session)
    {
        var closedMs = session.ClosedMs;
        return QueryEngine(engine => engine.Sessions.MayHistoryReferToSession(closedMs));
    }

    public bool IsRetained(in OutcomePage page)
    {
        var (number, endedMs) = (OutcomePage.GetFirstOutcomeNumber(page.PageNumber + 1) - 1, page.LastFinishedAtMs);
        return QueryEngine(engine => engine.History.MayPageBeRetained(number, endedMs));
    }

    public bool IsRetained(in PeriodRecord period)
    {
        var expiresMs = period.ExpiresMs;
        return QueryEngine(engine => engine.Clock.SteadyMs < expiresMs);
    }

    private T QueryEngine<T>(Func<JobEngine, T> query) => host.Read(engine => engine.IsBootstrapped
        ? query(engine)
        : throw new InvalidOperationException("Cannot determine live records: the engine has no state."));
}
