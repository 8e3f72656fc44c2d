namespace Sched.Engine;

/// <summary>
/// Recently closed sessions. A full list evicts from the namespace with the most, so that one namespace's empty polls
/// cannot make the engine reject another namespace's late acks.
/// </summary>
internal sealed class ClosedSessions
{
    private readonly SortedDictionary<long, ClosedSession> _sessionsByPosition = [];
    private readonly SortedDictionary<uint, SessionId> _idsByNumber = [];
    private readonly EvictionOrder<uint, long> _evictionOrder = new();
    private long _lastPosition;

    /// <summary>The sessions, oldest first. An ID can appear more than once, because a worker may reuse it.</summary>
    public IReadOnlyCollection<ClosedSession> All => _sessionsByPosition.Values;

    public bool TryFindId(uint number, out SessionId id) => _idsByNumber.TryGetValue(number, out id);

    public void Add(ClosedSession session)
    {
        _sessionsByPosition.Add(++_lastPosition, session);
        _idsByNumber[session.Number] = session.Id;
        _evictionOrder.Add(session.NamespaceNumber, _lastPosition);
    }

    /// <summary>Removes a session that has expired or exceeds the limit. Returns false if there is none.</summary>
    public bool TryRemoveSurplus(long steadyMs, out ClosedSession session)
    {
        var (position, oldest) = _sessionsByPosition.FirstOrDefault();
        var hasExpired = position > 0 && steadyMs - oldest.ClosedMs >= Limits.ClosedSessionRetentionMs;
        if (!hasExpired && _sessionsByPosition.Count <= Limits.MaxClosedSessions)
        {
            session = default;
            return false;
        }

        position = hasExpired ? position : _evictionOrder.Next;
        _sessionsByPosition.Remove(position, out session);
        _idsByNumber.Remove(session.Number);
        _evictionOrder.Remove(session.NamespaceNumber, position);
        return true;
    }
}

/// <param name="Id">The session's ID.</param>
/// <param name="Number">The session's number.</param>
/// <param name="ClosedMs">When it was closed, on <see cref="ApplyContext.SteadyMs"/>.</param>
/// <param name="NamespaceNumber">Its namespace; 0 if it was closed at feature level 1, whose snapshots omit it.</param>
internal readonly record struct ClosedSession(SessionId Id, uint Number, long ClosedMs, uint NamespaceNumber);
