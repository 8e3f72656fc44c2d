namespace Sched.Engine.Applier;

/// <summary>
/// Tells the store which records are still needed. Queries the engine only between log entries, when every run is in a
/// consistent state. Throws if the engine has no state yet, because an empty engine would report every record as
/// obsolete.
/// </summary>
public sealed class EngineRecordLiveness(EngineHost host) : IRecordLiveness
{
    public bool[] AreNeeded(ReadOnlyMemory<long> runs) => Query(engine =>
    {
        var needed = new bool[runs.Length];
        for (var i = 0; i < needed.Length; i++)
        {
            needed[i] = engine.History.NeedsJob(runs.Span[i]);
        }

        return needed;
    });

    public bool[] AreRetained(ReadOnlyMemory<OutcomeRecord> ends) => Query(engine =>
    {
        var seen = new bool[ends.Length];
        for (var i = 0; i < seen.Length; i++)
        {
            seen[i] = engine.History.Retains(in ends.Span[i]);
        }

        return seen;
    });

    public bool[] AreDeleted(ReadOnlyMemory<OutcomeRecord> ends) => Query(engine =>
    {
        var deleted = new bool[ends.Length];
        for (var i = 0; i < deleted.Length; i++)
        {
            deleted[i] = engine.History.WasDeleted(in ends.Span[i]);
        }

        return deleted;
    });

    public bool IsRetained(in SessionRecord session)
    {
        var closedMs = session.ClosedMs;
        return Query(engine => engine.Sessions.MayBeReferenced(closedMs));
    }

    public bool IsRetained(in OutcomePage page)
    {
        var (number, endedMs) = (OutcomePage.FirstOf(page.Number + 1) - 1, page.EndedMs);
        return Query(engine => engine.History.MayBeRetained(number, endedMs));
    }

    public bool IsRetained(in PeriodRecord period)
    {
        var expiresMs = period.ExpiresMs;
        return Query(engine => engine.Clock.SteadyMs < expiresMs);
    }

    private T Query<T>(Func<JobEngine, T> query) => host.Read(engine => engine.IsBootstrapped
        ? query(engine)
        : throw new InvalidOperationException("Cannot determine live records: the engine has no state."));
}
