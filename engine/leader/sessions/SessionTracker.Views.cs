using Sched.Engine;

namespace Sched.Leader;

/// <summary>Read-only views of workers, for operators.</summary>
internal sealed partial class SessionTracker
{
    // The sessions that earlier leaders opened, by worker name.
    private ILookup<string, LiveSession>? _inherited;

    /// <summary>
    /// Returns the leader's view of a session's worker, or null if the session is not open or this node is not the
    /// leader.
    /// </summary>
    public WorkerView? FindWorker(uint session) =>
        _sessions.TryGetValue(session, out var live) ? ViewOf(live) : null;

    /// <summary>The workers subscribed to a queue, oldest first.</summary>
    public IReadOnlyList<WorkerView> WorkersOf(uint queue, int countMax) =>
    [
        .. _sessions.Values.Where(session => !session.IsAbandoned && session.Queues.Contains(queue))
            .Take(countMax).Select(ViewOf),
    ];

    /// <summary>Counts the abandoned sessions of each namespace. See <see cref="WorkerView.IsAbandoned"/>.</summary>
    public Dictionary<uint, int> CountAbandoned() => _sessions.Values.Where(static session => session.IsAbandoned)
        .CountBy(static session => session.Namespace).ToDictionary();

    // A worker gives up its session when an outage lasts longer than the TTL, but a new leader grants every session a
    // full TTL. Names are not unique, so a match changes only what is shown, and is undone if the session resumes.
    private void MarkAbandoned(LiveSession successor)
    {
        var earlier = _inherited?[successor.WorkerName].FirstOrDefault(session =>
            session is { HasConnected: false, IsAbandoned: false, IsExpiring: false }
            && session.Queues.SequenceEqual(successor.Queues));
        earlier?.IsAbandoned = true;
    }

    private WorkerView ViewOf(LiveSession session)
    {
        var silence = _time.GetElapsedTime(session.LastSeenAt);
        var lastSeenMs = NowMs - (long)silence.TotalMilliseconds;

        // Workers send three keep-alives per TTL, so half a TTL of silence means that one was missed. A disconnected
        // worker also counts as unresponsive, unless it is a polling worker.
        var isUnresponsive = silence.TotalMilliseconds > session.TtlMs / 2
            || (session.Connection is null && !session.IsPolling);
        var slots = session is { IsPolling: true, IsDrained: false }
            ? Math.Min(session.DeclaredSlots ?? Math.Max(1, session.Slots), Limits.LeasesPerSession)
            : session.Slots;
        return new WorkerView(session.Number, session.Address, session.Types, slots)
        {
            UnresponsiveSinceMs = isUnresponsive ? lastSeenMs : null,
            ExpiresMs = lastSeenMs + (long)session.Timeout.TotalMilliseconds,
            Started = session.Started,
            HasReported = session.HasConnected,
            IsAbandoned = session.IsAbandoned,
        };
    }
}
