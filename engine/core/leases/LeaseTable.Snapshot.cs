namespace Sched.Engine;

/// <summary>Serializes lease blocks and sessions in a snapshot.</summary>
internal sealed partial class LeaseTable : ISnapshotPart
{
    public void SerializeFields(ref SnapshotFields fields)
    {
        TokenCounter = fields.Serialize(TokenCounter);
        LastSession = fields.Serialize(LastSession);
        fields.Serialize(_blocks, pool, RestoreBlock);
        fields.SerializeList(
            _endedSessions,
            default,
            static (ref fields, ended) =>
                (fields.Serialize(ended.Id), fields.Serialize(ended.Number), fields.Serialize(ended.ClosedMs)),
            RestoreEnded);
        fields.SerializeList([.. _sessions.Values], new SessionState(0, default, 0, []), SerializeSession, Restore);
    }

    private static SessionState SerializeSession(ref SnapshotFields fields, SessionState session)
    {
        var (number, id) = (fields.Serialize(session.Number), fields.Serialize(session.Id));
        var (space, queues) = (fields.Serialize(session.Namespace), fields.Serialize(session.Queues));
        session = fields.IsReading ? new SessionState(number, id, space, queues) : session;
        session.SerializeFields(ref fields);
        return session;
    }

    private void RestoreBlock(int slot)
    {
        ref readonly var block = ref _blocks.Peek(slot);
        _blockSlots.Add(block.FirstToken, slot);
        _deadlines.Add((block.DeadlineMs, slot));
        if (block.IsPlain)
        {
            _plain.Add(block.FirstToken, slot);
        }
    }

    private void RestoreEnded((SessionId Id, uint Number, long ClosedMs) session)
    {
        _sessionNumbers[session.Id] = session.Number;
        _endedSessions.Enqueue(session);
        _endedIds[session.Number] = session.Id;
    }

    // An open session may reuse a closed session's ID. The ID then maps to the open session.
    private void Restore(SessionState session)
    {
        _sessions.Add(session.Number, session);
        _sessionNumbers[session.Id] = session.Number;
    }
}
