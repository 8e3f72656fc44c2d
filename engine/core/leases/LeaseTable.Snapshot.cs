namespace Sched.Engine;

/// <summary>Serializes lease blocks and sessions in a snapshot.</summary>
internal sealed partial class LeaseTable : ISnapshotPart
{
    public void SerializeFields(ref SnapshotFields fields)
    {
        LastFencingToken = fields.Serialize(LastFencingToken);
        LastSessionNumber = fields.Serialize(LastSessionNumber);
        fields.Serialize(_blocks, pool, RestoreBlock);
        fields.SerializeList(
            _closedSessions,
            default,
            static (ref fields, ended) =>
                (fields.Serialize(ended.Id), fields.Serialize(ended.Number), fields.Serialize(ended.ClosedMs)),
            RestoreClosedSession);
        fields.SerializeList(
            [.. _sessionsByNumber.Values], new SessionState(0, default, 0, []), SerializeSession, RestoreOpenSession);
    }

    private static SessionState SerializeSession(ref SnapshotFields fields, SessionState session)
    {
        var (number, id) = (fields.Serialize(session.Number), fields.Serialize(session.Id));
        var (ns, queues) = (fields.Serialize(session.NamespaceNumber), fields.Serialize(session.QueueNumbers));
        session = fields.IsReading ? new SessionState(number, id, ns, queues) : session;
        session.SerializeFields(ref fields);
        return session;
    }

    private void RestoreBlock(int slot)
    {
        ref readonly var block = ref _blocks.GetReadOnly(slot);
        _blockSlotsByFirstToken.Add(block.FirstFencingToken, slot);
        _blockDeadlines.Add((block.DeadlineMs, slot));
        if (block.HasNoRunRows)
        {
            _plainSlotsByFirstToken.Add(block.FirstFencingToken, slot);
        }
    }

    private void RestoreClosedSession((SessionId Id, uint Number, long ClosedMs) session)
    {
        _sessionNumbersById[session.Id] = session.Number;
        _closedSessions.Enqueue(session);
        _closedSessionIdsByNumber[session.Number] = session.Id;
    }

    // An open session may reuse a closed session's ID. The ID then maps to the open session.
    private void RestoreOpenSession(SessionState session)
    {
        _sessionsByNumber.Add(session.Number, session);
        _sessionNumbersById[session.Id] = session.Number;
    }
}
