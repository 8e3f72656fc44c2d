namespace Sched.Engine;

/// <summary>Queries worker sessions and their leases.</summary>
public sealed class SessionQueries
{
    private readonly ApplyContext _entry;
    private readonly QueueTable _queues;
    private readonly ReadyRuns _ready;
    private readonly LeaseTable _leases;

    internal SessionQueries(ApplyContext entry, QueueTable queues, ReadyRuns ready, LeaseTable leases) =>
        (_entry, _queues, _ready, _leases) = (entry, queues, ready, leases);

    /// <summary>Open sessions, oldest first.</summary>
    public IReadOnlyList<uint> Open => _leases.Sessions;

    /// <summary>How many runs are leased.</summary>
    public long LeasedCount => _leases.Leased;

    /// <summary>
    /// The quarantined sessions. A session is quarantined if its recent runs failed while other sessions' runs
    /// succeeded.
    /// </summary>
    public IReadOnlyList<SessionView> Quarantines => _leases.Quarantines;

    /// <summary>Lists open sessions after a given session number, in ascending order.</summary>
    public IReadOnlyList<SessionView> List(uint after, int countMax) => _leases.List(after, countMax);

    public SessionView? Find(uint number) =>
        _leases.TryFindSession(number, out var session) ? _leases.Describe(session) : null;

    /// <summary>Finds the number of a session that is open or was closed within the last day.</summary>
    public bool TryFind(SessionId id, out uint number) => _leases.TryFindSession(id, out number);

    /// <summary>Lists a session's oldest leases, in fencing token order.</summary>
    public void ListLeases(uint session, List<LeaseView> into, int countMax = int.MaxValue) =>
        _leases.List(session, into, countMax);

    /// <summary>
    /// Whether this session could lease runs from the queue. A failing session may have to back off, or leave some runs
    /// to other sessions.
    /// </summary>
    /// <param name="session">The session.</param>
    /// <param name="queue">A queue with ready runs.</param>
    /// <param name="more">The number of runs that are not ready yet but will be when the leases are granted.</param>
    /// <param name="clockMs">The time at which the leases would be granted.</param>
    public bool HasRunsFor(uint session, uint queue, long more, long clockMs) =>
        _leases.TryFindSession(session, out var known)
        && !known.WorkerQuarantine.MustWait(_queues[queue], known.Leased, clockMs - _entry.SteppedMs)
        && _ready.HasRunsFor(_queues[queue], known, more, clockMs);

    /// <inheritdoc cref="QueueTable.MayReferToSession"/>
    public bool MayBeReferenced(long closedMs) => _queues.MayReferToSession(closedMs);
}
