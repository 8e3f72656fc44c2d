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
            [.. _closedSessions.All.Select(session => (session, IsNewestWithItsId(session)))],
            default((ClosedSession, bool)), SerializeClosedSession, RestoreClosedSession);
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

    // A session can outlast a newer session with its ID in another namespace. The ID then maps to neither.
    private static (ClosedSession, bool) SerializeClosedSession(
        ref SnapshotFields fields, (ClosedSession Session, bool IsNewest) item)
    {
        var (id, number, closedMs, ns) = item.Session;
        var session = new ClosedSession(fields.Serialize(id), fields.Serialize(number), fields.Serialize(closedMs), 0);
        return fields.Version >= 2
            ? (session with { NamespaceNumber = fields.Serialize(ns) }, fields.Serialize(item.IsNewest))
            : (session, true);
    }

    private void RestoreClosedSession((ClosedSession Session, bool IsNewest) item)
    {
        _closedSessions.Add(item.Session);
        if (item.IsNewest)
        {
            _sessionNumbersById[item.Session.Id] = item.Session.Number;
        }
    }

    // An open session may reuse a closed session's ID. The ID then maps to the open session.
    private void RestoreOpenSession(SessionState session)
    {
        _sessionsByNumber.Add(session.Number, session);
        _sessionNumbersById[session.Id] = session.Number;
    }
}
