using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// The leader's API for worker sessions. A call that changes a session waits until the leader is serving, and throws
/// <see cref="NotLeaderException"/> on any other node. Use it on the leader's scheduler.
/// </summary>
public sealed class WorkerSessions
{
    private readonly SessionTracker _sessionTracker;
    private readonly EngineHost _engineHost;
    private readonly Func<ulong> _random;
    private readonly Func<Task> _whenServing;
    private readonly Func<Task> _confirmLeadership;

    internal WorkerSessions(
        SessionTracker tracker, EngineHost host, Func<ulong> random, Func<Task> whenServing,
        Func<Task> confirmLeadership) =>
        (_sessionTracker, _engineHost, _random, _whenServing, _confirmLeadership) =
            (tracker, host, random, whenServing, confirmLeadership);

    /// <summary>Opens a worker session on a new connection, or resumes the requested session.</summary>
    public async Task<SessionConnection> OpenWorkerSessionAsync(string caller, WorkerHello hello, IWorkerSink sink)
    {
        SessionConnection? connection = null;
        while (connection is null)
        {
            await _whenServing();
            if (_sessionTracker.TryResumeWithoutResend(caller, hello, sink) is { } resumed)
            {
                return resumed;
            }

            if (hello.ResumeSessionId.Length > 0)
            {
                // Confirm leadership before resuming the session, because a newer leader may have accepted acks that
                // this node has not seen. Resending an acked lease would run the job twice with the same fencing token.
                await _confirmLeadership();
            }

            connection = await _sessionTracker.TryOpenOrResumeAsync(
                caller, hello, hello.NewSessionId ?? new SessionId(_random(), _random()), sink);
        }

        return connection;
    }

    /// <summary>Looks up the numeric ID of a session that is open or was closed within the last day.</summary>
    public uint? FindSessionNumber(string session) => SessionIds.TryParse(session, out var id)
        ? _engineHost.Read(engine => engine.Sessions.TryFindNumber(id, out var number) ? number : (uint?)null)
        : null;

    /// <summary>The latest progress reported for a lease, or null.</summary>
    public RunProgress? GetLeaseProgress(uint session, FencingToken token) =>
        _sessionTracker.GetLeaseProgress(session, token);

    /// <summary>Acks leases on behalf of a polling worker. Returns one code per item.</summary>
    public async Task<ResultCode[]> AckLeasesAsync(SessionId session, AckItem[] items)
    {
        await _whenServing();
        return await _sessionTracker.AckLeasesAsync(session, items);
    }

    /// <summary>Releases leases whose handlers a polling worker has interrupted. Returns one code per lease.</summary>
    public async Task<ResultCode[]> ReleaseLeasesAsync(SessionId session, RunRef[] runs)
    {
        await _whenServing();
        return await _sessionTracker.ReleaseLeasesAsync(session, runs);
    }

    /// <summary>Saves a job's state, or suspends the job. Sets the session number of the command's lease.</summary>
    /// <exception cref="FeatureNotEnabledException">The cluster's feature level is too low.</exception>
    public async Task<Result> SaveStateAsync(SessionId session, SaveCommand save)
    {
        await _whenServing();
        return await _sessionTracker.SaveStateAsync(session, save);
    }

    /// <summary>Ends a lease until there is space again. Sets the lease's session number.</summary>
    public async Task<Result> DeferAsync(SessionId session, LeaseRef lease)
    {
        await _whenServing();
        return await _sessionTracker.DeferAsync(session, lease);
    }

    /// <summary>Admits a job's children, or suspends the job. Sets the session number of the command's lease.</summary>
    /// <exception cref="FeatureNotEnabledException">The cluster's feature level is too low.</exception>
    public async Task<Result> RunChildrenAsync(SessionId session, RunChildren request)
    {
        await _whenServing();
        return await _sessionTracker.RunChildrenAsync(session, request);
    }

    /// <summary>Writes a warning into the record of a lease that has ended. Sets the lease's session number.</summary>
    /// <exception cref="FeatureNotEnabledException">The cluster's feature level is too low.</exception>
    public async Task<Result> RecordCaughtInterruptionAsync(SessionId session, RecordCaughtInterruption report)
    {
        await _whenServing();
        return await _sessionTracker.RecordCaughtInterruptionAsync(session, report);
    }

    /// <summary>
    /// Handles a polling worker's heartbeat. Returns whether the handler should stop, or null if the lease is lost.
    /// </summary>
    public async Task<bool?> RenewLeaseAsync(
        SessionId session, FencingToken token, (int Percent, string Note)? progress)
    {
        await _whenServing();
        return await _sessionTracker.RenewLeaseAsync(session, token, progress);
    }

    /// <summary>Handles a polling worker's keep-alive. Returns false if the session is not open.</summary>
    public async Task<bool> RenewSessionAsync(SessionId session, string address, int? slots)
    {
        await _whenServing();
        return await _sessionTracker.RenewSessionAsync(session, address, slots);
    }

    /// <summary>The leader's view of a session's worker, or null if the session is not open.</summary>
    public WorkerView? FindWorker(uint session) => _sessionTracker.FindWorker(session);

    /// <summary>Drains a worker: it receives no new jobs, finishes its current jobs and exits.</summary>
    public void DrainWorker(uint session) => _sessionTracker.DrainWorker(session);

    /// <summary>The workers subscribed to a queue, oldest first.</summary>
    public IReadOnlyList<WorkerView> ListQueueWorkers(uint queue, int maxCount) =>
        _sessionTracker.ListQueueWorkers(queue, maxCount);

    /// <inheritdoc cref="SessionTracker.CountAbandonedSessions"/>
    public Dictionary<uint, int> CountAbandonedSessions() => _sessionTracker.CountAbandonedSessions();
}
