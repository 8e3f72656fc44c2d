using System.Diagnostics.CodeAnalysis;

namespace Sched.Engine;

/// <summary>
/// Worker sessions. A closed session's ID is remembered for a day, so that its worker can still send late acks.
/// </summary>
internal sealed partial class LeaseTable
{
    // For sessions that never held a lease, at most one record is stored per queue in this interval.
    private const long IdleSessionRecordIntervalMs = 60_000;

    private readonly SortedList<uint, SessionState> _sessionsByNumber = [];

    // Open sessions, and sessions closed within the last day.
    private readonly SortedDictionary<SessionId, uint> _sessionNumbersById = new(Comparer<SessionId>.Create(
        static (left, right) => (left.High, left.Low).CompareTo((right.High, right.Low))));

    private readonly ClosedSessions _closedSessions = new();

    public uint LastSessionNumber { get; set; }

    /// <summary>Open sessions, oldest first.</summary>
    public IReadOnlyList<uint> OpenSessionNumbers => [.. _sessionsByNumber.Keys];

    /// <summary>Lists open sessions after a given session number, in ascending order.</summary>
    public IReadOnlyList<SessionView> List(uint after, int maxCount)
    {
        var views = new List<SessionView>();
        for (var i = FindSessionIndexAfter(after); i < _sessionsByNumber.Count && views.Count < maxCount; i++)
        {
            views.Add(CreateSessionView(_sessionsByNumber.GetValueAtIndex(i)));
        }

        return views;
    }

    public SessionView CreateSessionView(SessionState session) => IsQuarantined(session)
        ? session.ToView() with
        {
            QuarantinedUntilMs = session.WorkerQuarantine.NextLeaseAtMs + entry.ClockCorrectionMs,
        }
        : session.ToView();

    /// <summary>Open sessions that are quarantined in at least one of their queues.</summary>
    public IReadOnlyList<SessionView> QuarantinedSessions =>
        [.. _sessionsByNumber.Values.Where(IsQuarantined).Select(CreateSessionView)];

    public long LeasedCount => _sessionsByNumber.Values.Sum(static session => (long)session.LeasedCount);

    public bool IsSessionOpen(uint session) => _sessionsByNumber.ContainsKey(session);

    public bool TryFindSession(uint number, [NotNullWhen(true)] out SessionState? session) =>
        _sessionsByNumber.TryGetValue(number, out session);

    /// <summary>Finds the number of a session that is open or was closed within the last day.</summary>
    public bool TryFindSession(SessionId id, out uint number) => _sessionNumbersById.TryGetValue(id, out number);

    /// <summary>Whether a session has reused the ID of a closed one, as a polling worker does after a pause.</summary>
    public bool ReusesClosedSessionId(uint session, uint closed) =>
        _closedSessions.TryFindId(closed, out var id)
        && TryFindSession(id, out var latest) && latest == session;

    public Result OpenWorkerSession(OpenSession open)
    {
        if (!queues.TryFindNamespace(open.Namespace, out var ns))
        {
            return Result.FromCode(ResultCode.NamespaceNotFound);
        }

        if (open.Queues.Length > Limits.MaxQueuesPerSession)
        {
            return Result.FromCode(ResultCode.TooManyQueues);
        }

        if (open.TtlMs is < 0 or > Limits.MaxPollSessionTtlMs
            || open.WorkerName.Length > Limits.MaxNameChars || open.WorkerVersion.Length > Limits.MaxNameChars)
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        if (!SharedCapacity.AllowsWithReserve(
            entry.Rules, Limits.MaxSessions, _sessionsByNumber.Count, ns.SessionCount))
        {
            return Result.FromCode(ResultCode.TooManySessions);
        }

        var numbers = new uint[open.Queues.Length];
        for (var i = 0; i < numbers.Length; i++)
        {
            var code = queues.FindOrCreateQueue(ns, open.Queues[i], out numbers[i]);
            if (code != ResultCode.Done)
            {
                return Result.FromCode(code);
            }
        }

        // From here on the command cannot fail.
        var session = new SessionState(AllocateSessionNumber(), open.Id, ns.Number, numbers)
        {
            TtlMs = open.TtlMs,
            OpenedAtMs = entry.ClockMs,
            WorkerName = open.WorkerName,
            WorkerVersion = open.WorkerVersion,
            CallerName = entry.CallerName,
            HasStrictQueueOrder = open.IsInOrder,
        };
        _sessionsByNumber.Add(session.Number, session);
        ns.SessionCount++;
        foreach (var queue in session.QueueNumbers.Distinct())
        {
            queues[queue].SessionCount++;
            queues[queue].RecentlyOpenedSessions.RecordActivity(session.Number, entry.SteadyMs);
        }

        _sessionNumbersById[open.Id] = session.Number;
        return Result.FromCode(ResultCode.Done, session.Number);
    }

    /// <summary>
    /// Counts a failure for the session that holds this run. Returns whether the session is quarantined.
    /// </summary>
    public bool RecordSessionFailure(in RunRow row) =>
        _sessionsByNumber[row.SessionNumber].WorkerQuarantine
            .RecordFailure(queues[row.QueueId], row.Seq, entry.SteadyMs);

    /// <summary>Closes a session that has no leases left.</summary>
    public void CloseSession(SessionState session)
    {
        Invariant.Holds(session.LeasedCount == 0);
        Invariant.Holds(session.LeasedBytes == 0);
        _sessionsByNumber.Remove(session.Number);
        queues.GetNamespace(session.NamespaceNumber).SessionCount--;
        foreach (var queue in session.QueueNumbers.Distinct())
        {
            queues[queue].SessionCount--;
        }

        entry.Effects.ClosedSessions.Add(session.Number);
        WriteSessionRecord(session);
        var ns = entry.Rules.SharesLimitsFairly ? session.NamespaceNumber : 0;
        _closedSessions.Add(new ClosedSession(session.Id, session.Number, entry.SteadyMs, ns));
        while (_closedSessions.TryRemoveSurplus(entry.SteadyMs, out var removed))
        {
            if (IsNewestWithItsId(removed))
            {
                _sessionNumbersById.Remove(removed.Id);
            }
        }
    }

    private bool IsNewestWithItsId(ClosedSession session) =>
        _sessionNumbersById.GetValueOrDefault(session.Id) == session.Number;

    // Stores a closed session's record. Every empty poll creates a session, so writes are rate-limited for sessions
    // that never held a lease. Their records are used only to show a queue's last worker.
    private void WriteSessionRecord(SessionState session)
    {
        if (!session.HasHadLease
            && Array.TrueForAll(
                session.QueueNumbers, queue => entry.SteadyMs < queues[queue].ReadOnlyRow.NextIdleSessionRecordMs))
        {
            return;
        }

        foreach (var queue in session.QueueNumbers)
        {
            queues[queue].SetLastRecordedSession(session.Number, entry.SteadyMs + IdleSessionRecordIntervalMs);
        }

        reads.Put(new SessionRecord
        {
            Number = session.Number,
            NamespaceId = session.NamespaceNumber,
            OpenedMs = session.OpenedAtMs,
            ClosedMs = entry.ClockMs,
            WorkerName = session.WorkerName,
            WorkerVersion = session.WorkerVersion,
        });
    }

    private bool IsQuarantined(SessionState session) => session.WorkerQuarantine.HasFailures
        && Array.Exists(
            session.QueueNumbers, queue => session.WorkerQuarantine.IsQuarantined(queues[queue], entry.SteadyMs));

    /// <summary>
    /// Marks all sessions as expiring, so that workers cannot resume them. The leader then expires each session and its
    /// leases.
    /// </summary>
    public void MarkAllSessionsExpiring()
    {
        foreach (var session in _sessionsByNumber.Values)
        {
            session.IsExpiring = true;
        }
    }

    private int FindSessionIndexAfter(uint number)
    {
        var (first, end) = (0, _sessionsByNumber.Count);
        while (first < end)
        {
            var middle = (first + end) / 2;
            (first, end) = _sessionsByNumber.GetKeyAtIndex(middle) > number ? (first, middle) : (middle + 1, end);
        }

        return first;
    }

    /// <summary>Session numbers wrap after four billion. Skips 0 and the numbers of open sessions.</summary>
    private uint AllocateSessionNumber()
    {
        do
        {
            LastSessionNumber++;
        }
        while (LastSessionNumber == 0 || IsSessionOpen(LastSessionNumber));

        return LastSessionNumber;
    }
}
