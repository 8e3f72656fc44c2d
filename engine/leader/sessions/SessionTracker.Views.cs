using Sched.Engine;

namespace Sched.Leader;

/// <summary>Read-only views of workers, for operators.</summary>
internal sealed partial class SessionTracker
{
    // The sessions that earlier leaders opened, by worker name.
    private ILookup<string, LiveSession>? _inheritedSessionsByWorker;

    /// <summary>
    /// Returns the leader's view of a session's worker, or null if the session is not open or this node is not the
    /// leader.
    /// </summary>
    public WorkerView? FindWorker(uint session) =>
        _sessions.TryGetValue(session, out var live) ? CreateWorkerView(live) : null;

    /// <summary>The workers subscribed to a queue, oldest first.</summary>
    public IReadOnlyList<WorkerView> ListQueueWorkers(uint queue, int maxCount) =>
    [
        .. _sessions.Values.Where(session => !session.IsAbandoned && session.QueueIds.Contains(queue))
            .Take(maxCount).Select(CreateWorkerView),
    ];

    /// <summary>Counts the abandoned sessions of each namespace. See <see cref="WorkerView.IsAbandoned"/>.</summary>
    public Dictionary<uint, int> CountAbandonedSessions() => _sessions.Values
        .Where(static session => session.IsAbandoned)
        .CountBy(static session => session.NamespaceId).ToDictionary();

    // A worker gives up its session when an outage lasts longer than the TTL, but a new leader grants every session a
    // full TTL. Names are not unique, so a match changes only what is shown, and is undone if the session resumes.
    private void MarkPredecessorAbandoned(LiveSession successor)
    {
        var earlier = _inheritedSessionsByWorker?[successor.WorkerName].FirstOrDefault(session =>
            session is { HasConnected: false, IsAbandoned: false, IsExpiring: false }
            && session.QueueIds.SequenceEqual(successor.QueueIds));
        earlier?.IsAbandoned = true;
    }

    private WorkerView CreateWorkerView(LiveSession session)
    {
        var silence = _timeProvider.GetElapsedTime(session.LastSeenTimestamp);
        var lastSeenMs = NowMs - (long)silence.TotalMilliseconds;

        // Workers send three keep-alives per TTL, so half a TTL of silence means that one was missed. A disconnected
        // worker also counts as unresponsive, unless it is a polling worker.
        var isUnresponsive = silence.TotalMilliseconds > session.TtlMs / 2
            || (session.Connection is null && !session.IsPolling);
        var slots = session is { IsPolling: true, IsDrained: false }
            ? Math.Min(session.DeclaredSlotCount ?? Math.Max(1, session.SlotCount), Limits.MaxLeasesPerSession)
            : session.SlotCount;
        return new WorkerView(session.Number, session.Address, session.JobTypes, slots)
        {
            UnresponsiveSinceMs = isUnresponsive ? lastSeenMs : null,
            ExpiresMs = lastSeenMs + (long)session.ExpiryTimeout.TotalMilliseconds,
            StartedLeaseTokens = session.StartedLeaseTokens,
            HasReportedToLeader = session.HasConnected,
            IsAbandoned = session.IsAbandoned,
            Capabilities = session.Capabilities,
        };
    }
}
