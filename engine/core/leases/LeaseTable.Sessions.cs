using System.Diagnostics.CodeAnalysis;

namespace Sched.Engine;

/// <summary>
/// Worker sessions. A closed session's ID is remembered for a day, so that its worker can still send late acks.
/// </summary>
internal sealed partial class LeaseTable
{
    // For sessions that never held a lease, at most one record is stored per queue in this interval.
    private const long IdleRecordIntervalMs = 60_000;

    private readonly SortedList<uint, SessionState> _sessions = [];

    // Open sessions, and sessions closed within the last day.
    private readonly SortedDictionary<SessionId, uint> _sessionNumbers = new(Comparer<SessionId>.Create(
        static (left, right) => (left.High, left.Low).CompareTo((right.High, right.Low))));

    // Recently closed sessions, oldest first. An ID can appear more than once, because a worker may reuse its ID after
    // its session closes.
    private readonly Queue<(SessionId Id, uint Number, long ClosedMs)> _endedSessions = [];
    private readonly SortedDictionary<uint, SessionId> _endedIds = [];

    public uint LastSession { get; set; }

    /// <summary>Open sessions, oldest first.</summary>
    public IReadOnlyList<uint> Sessions => [.. _sessions.Keys];

    /// <summary>Lists open sessions after a given session number, in ascending order.</summary>
    public IReadOnlyList<SessionView> List(uint after, int countMax)
    {
        var views = new List<SessionView>();
        for (var i = FirstIndexAfter(after); i < _sessions.Count && views.Count < countMax; i++)
        {
            views.Add(Describe(_sessions.GetValueAtIndex(i)));
        }

        return views;
    }

    public SessionView Describe(SessionState session) => IsQuarantined(session)
        ? session.ToView() with { QuarantinedUntilMs = session.WorkerQuarantine.NextMs + entry.SteppedMs }
        : session.ToView();

    /// <summary>Open sessions that are quarantined in at least one of their queues.</summary>
    public IReadOnlyList<SessionView> Quarantines => [.. _sessions.Values.Where(IsQuarantined).Select(Describe)];

    public long Leased => _sessions.Values.Sum(static session => (long)session.Leased);

    public bool IsOpen(uint session) => _sessions.ContainsKey(session);

    public bool TryFindSession(uint number, [NotNullWhen(true)] out SessionState? session) =>
        _sessions.TryGetValue(number, out session);

    /// <summary>Finds the number of a session that is open or was closed within the last day.</summary>
    public bool TryFindSession(SessionId id, out uint number) => _sessionNumbers.TryGetValue(id, out number);

    /// <summary>Whether a session has reused the ID of a closed one, as a polling worker does after a pause.</summary>
    public bool IsSuccessorOf(uint session, uint closed) =>
        _endedIds.TryGetValue(closed, out var id) && TryFindSession(id, out var latest) && latest == session;

    public Result Open(OpenSession open)
    {
        if (!queues.TryFindNamespace(open.Namespace, out var space))
        {
            return Result.Of(ResultCode.NamespaceNotFound);
        }

        if (open.Queues.Length > Limits.QueuesPerSession)
        {
            return Result.Of(ResultCode.TooManyQueues);
        }

        if (open.TtlMs is < 0 or > Limits.PollTtlMsMax
            || open.WorkerName.Length > Limits.NameCharsMax || open.WorkerVersion.Length > Limits.NameCharsMax)
        {
            return Result.Of(ResultCode.OutOfBounds);
        }

        if (_sessions.Count >= Limits.SessionsMax)
        {
            return Result.Of(ResultCode.TooManySessions);
        }

        var numbers = new uint[open.Queues.Length];
        for (var i = 0; i < numbers.Length; i++)
        {
            var code = queues.FindOrCreate(space, open.Queues[i], out numbers[i]);
            if (code != ResultCode.Done)
            {
                return Result.Of(code);
            }
        }

        // From here on the command cannot fail.
        var session = new SessionState(NextNumber(), open.Id, space.Number, numbers)
        {
            TtlMs = open.TtlMs,
            OpenedMs = entry.ClockMs,
            WorkerName = open.WorkerName,
            WorkerVersion = open.WorkerVersion,
            Client = entry.Caller,
            IsInOrder = open.IsInOrder,
        };
        _sessions.Add(session.Number, session);
        space.Sessions++;
        foreach (var queue in session.Queues.Distinct())
        {
            queues[queue].Sessions++;
            queues[queue].Openings.Record(session.Number, entry.SteadyMs);
        }

        _sessionNumbers[open.Id] = session.Number;
        return Result.Of(ResultCode.Done, session.Number);
    }

    /// <summary>
    /// Counts a failure for the session that holds this run. Returns whether the session is quarantined.
    /// </summary>
    public bool RecordFailure(in RunRow row) =>
        _sessions[row.Session].WorkerQuarantine.RecordFailure(queues[row.Queue], row.Seq, entry.SteadyMs);

    /// <summary>Closes a session that has no leases left.</summary>
    public void Close(SessionState session)
    {
        Invariant.Holds(session.Leased == 0);
        Invariant.Holds(session.LeasedBytes == 0);
        _sessions.Remove(session.Number);
        queues.Namespace(session.Namespace).Sessions--;
        foreach (var queue in session.Queues.Distinct())
        {
            queues[queue].Sessions--;
        }

        entry.Effects.Closed.Add(session.Number);
        WriteRecord(session);
        _endedSessions.Enqueue((session.Id, session.Number, entry.SteadyMs));
        _endedIds[session.Number] = session.Id;
        while (_endedSessions.TryPeek(out var oldest)
            && (_endedSessions.Count > Limits.EndedSessionsMax
                || entry.SteadyMs - oldest.ClosedMs >= Limits.EndedSessionsKeptMs))
        {
            _endedSessions.Dequeue();
            _endedIds.Remove(oldest.Number);
            if (_sessionNumbers.TryGetValue(oldest.Id, out var number) && number == oldest.Number)
            {
                _sessionNumbers.Remove(oldest.Id);
            }
        }
    }

    // Stores a closed session's record. Every empty poll creates a session, so writes are rate-limited for sessions
    // that never held a lease. Their records are used only to show a queue's last worker.
    private void WriteRecord(SessionState session)
    {
        if (!session.HasHadLease
            && Array.TrueForAll(session.Queues, queue => entry.SteadyMs < queues[queue].ReadOnlyRow.NextIdleRecordMs))
        {
            return;
        }

        foreach (var queue in session.Queues)
        {
            queues[queue].SetLastRecordedSession(session.Number, entry.SteadyMs + IdleRecordIntervalMs);
        }

        reads.Put(new SessionRecord
        {
            Number = session.Number,
            Namespace = session.Namespace,
            OpenedMs = session.OpenedMs,
            ClosedMs = entry.ClockMs,
            WorkerName = session.WorkerName,
            WorkerVersion = session.WorkerVersion,
        });
    }

    private bool IsQuarantined(SessionState session) => session.WorkerQuarantine.HasFailures
        && Array.Exists(session.Queues, queue => session.WorkerQuarantine.IsQuarantined(queues[queue], entry.SteadyMs));

    /// <summary>
    /// Marks all sessions as expiring, so that workers cannot resume them. The leader then expires each session and its
    /// leases.
    /// </summary>
    public void EndAllSessions()
    {
        foreach (var session in _sessions.Values)
        {
            session.IsExpiring = true;
        }
    }

    private int FirstIndexAfter(uint number)
    {
        var (first, end) = (0, _sessions.Count);
        while (first < end)
        {
            var middle = (first + end) / 2;
            (first, end) = _sessions.GetKeyAtIndex(middle) > number ? (first, middle) : (middle + 1, end);
        }

        return first;
    }

    /// <summary>Session numbers wrap after four billion. Skips 0 and the numbers of open sessions.</summary>
    private uint NextNumber()
    {
        do
        {
            LastSession++;
        }
        while (LastSession == 0 || IsOpen(LastSession));

        return LastSession;
    }
}
