namespace Sched.Engine;

/// <summary>Serializes lease blocks and sessions in a snapshot.</summary>
internal sealed partial class LeaseTable : ISnapshotPart
{
    public void SerializeFields(ref SnapshotFields fields)
    {
        TokenCounter = fields.Pass(TokenCounter);
        LastSession = fields.Pass(LastSession);
        fields.Pass(_blocks, pool, RestoreBlock);
        fields.PassAll(
            _endedSessions,
            default,
            static (ref fields, ended) =>
                (fields.Pass(ended.Id), fields.Pass(ended.Number), fields.Pass(ended.ClosedMs)),
            RestoreEnded);
        fields.PassAll([.. _sessions.Values], new SessionState(0, default, 0, []), PassSession, Restore);
    }

    private static SessionState PassSession(ref SnapshotFields fields, SessionState session)
    {
        var (number, id) = (fields.Pass(session.Number), fields.Pass(session.Id));
        var (space, queues) = (fields.Pass(session.Namespace), fields.Pass(session.Queues));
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
