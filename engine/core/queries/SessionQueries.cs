namespace Sched.Engine;

/// <summary>Queries worker sessions and their leases.</summary>
public sealed class SessionQueries
{
    private readonly ApplyContext _applyContext;
    private readonly QueueTable _queues;
    private readonly SkippedRuns _skipped;
    private readonly LeaseTable _leases;

    internal SessionQueries(ApplyContext entry, QueueTable queues, SkippedRuns skipped, LeaseTable leases) =>
        (_applyContext, _queues, _skipped, _leases) = (entry, queues, skipped, leases);

    /// <summary>Open sessions, oldest first.</summary>
    public IReadOnlyList<uint> OpenSessionNumbers => _leases.OpenSessionNumbers;

    /// <summary>How many runs are leased.</summary>
    public long LeasedCount => _leases.LeasedCount;

    /// <summary>
    /// The quarantined sessions. A session is quarantined if its recent runs failed while other sessions' runs
    /// succeeded.
    /// </summary>
    public IReadOnlyList<SessionView> QuarantinedSessions => _leases.QuarantinedSessions;

    /// <summary>Lists open sessions after a given session number, in ascending order.</summary>
    public IReadOnlyList<SessionView> List(uint after, int maxCount) => _leases.List(after, maxCount);

    public SessionView? Find(uint number) =>
        _leases.TryFindSession(number, out var session) ? _leases.CreateSessionView(session) : null;

    /// <summary>Finds the number of a session that is open or was closed within the last day.</summary>
    public bool TryFindNumber(SessionId id, out uint number) => _leases.TryFindSession(id, out number);

    /// <summary>The number of a session's leases; 0 if it is not open.</summary>
    public int CountLeases(uint session) => _leases.TryFindSession(session, out var state) ? state.LeasedCount : 0;

    /// <summary>Finds one of a session's leases. This is much cheaper than listing them.</summary>
    public LeaseView? FindLease(uint session, FencingToken token) => _leases.Find(session, token);

    /// <summary>Lists a session's oldest leases, in fencing token order.</summary>
    public void ListLeases(uint session, List<LeaseView> into, int maxCount = int.MaxValue) =>
        _leases.List(session, into, maxCount);

    /// <summary>
    /// Whether this session could lease runs from the queue. A failing session may have to back off, or leave some runs
    /// to other sessions.
    /// </summary>
    /// <param name="session">The session.</param>
    /// <param name="queue">A queue with ready runs.</param>
    /// <param name="upcomingRunCount">
    /// The number of runs that are not ready yet but will be when the leases are granted.
    /// </param>
    /// <param name="clockMs">The time at which the leases would be granted.</param>
    /// <param name="capabilities">See <see cref="GrantLeases.Capabilities"/>.</param>
    public bool CanLeaseFromQueue(
        uint session, uint queue, long upcomingRunCount, long clockMs, WorkerCapabilities capabilities = default) =>
        _leases.TryFindSession(session, out var state)
        && !state.WorkerQuarantine.MustWaitForNextLease(
            _queues[queue], state.LeasedCount, clockMs - _applyContext.ClockCorrectionMs)
        && _skipped.HasRunsForSession(_queues[queue], state, capabilities, upcomingRunCount, clockMs);

    /// <inheritdoc cref="QueueTable.IsSessionRetained"/>
    public bool MayHistoryReferToSession(long closedMs) => _queues.IsSessionRetained(closedMs);
}
