namespace Sched.Engine;

/// <summary>
/// Tracks a session's consecutive failures on distinct runs. After five, the worker is probably broken, so the session
/// is quarantined in every queue where other sessions succeed. A broken worker fails quickly and always has free slots,
/// so it would otherwise receive most jobs and use up their attempts. All times are on the steady clock.
/// </summary>
internal sealed class WorkerQuarantine(uint session)
{
    private const int FailureThreshold = 5;
    private const long MinBackoffMs = 1_000;
    private const long MaxBackoffMs = 300_000;

    private readonly List<long> _failedRunSeqs = new(0);
    private long _lastFailureAtMs;
    private long _backoffDelayMs;

    public bool HasFailures => _failedRunSeqs.Count > 0;

    /// <summary>When the quarantined session may get its next run.</summary>
    public long NextLeaseAtMs => _lastFailureAtMs + _backoffDelayMs;

    public bool IsQuarantined(QueueState queue, long nowMs) =>
        _failedRunSeqs.Count == FailureThreshold && queue.RecentSuccessSessions.IsOtherSessionActive(session, nowMs);

    /// <summary>
    /// Whether a quarantined session must wait before it gets another run. It may hold only one run at a time, and each
    /// failure doubles the delay before its next run.
    /// </summary>
    public bool MustWaitForNextLease(QueueState queue, int leasedCount, long nowMs) =>
        IsQuarantined(queue, nowMs) && (leasedCount > 0 || nowMs < NextLeaseAtMs);

    /// <summary>
    /// Whether at-most-once runs must go to another session. This is the case while this session is failing and another
    /// is succeeding or has just opened, so a broken worker initially fails at most five such runs. After the maximum
    /// quarantine delay it gets one more, because the queue may have no other runs to test its recovery with.
    /// </summary>
    public bool ForbidsAtMostOnceRuns(QueueState queue, int leasedCount, long nowMs) =>
        HasFailures
        && _failedRunSeqs.Count + leasedCount >= FailureThreshold
        && (queue.RecentSuccessSessions.IsOtherSessionActive(session, nowMs)
            || queue.RecentlyOpenedSessions.IsOtherSessionActive(session, nowMs))
        && (leasedCount > 0 || nowMs < _lastFailureAtMs + MaxBackoffMs);

    /// <summary>
    /// Counts a failure. Returns whether the session is quarantined, in which case the attempt does not count.
    /// </summary>
    public bool RecordFailure(QueueState queue, long seq, long nowMs)
    {
        if (_failedRunSeqs.Count < FailureThreshold && !_failedRunSeqs.Contains(seq))
        {
            _failedRunSeqs.Add(seq);
        }

        var isQuarantined = IsQuarantined(queue, nowMs);

        // Double the delay only once it has elapsed. Earlier failures come from runs that were leased before the delay
        // began.
        if (isQuarantined && nowMs >= NextLeaseAtMs)
        {
            _backoffDelayMs = Math.Clamp(2 * _backoffDelayMs, MinBackoffMs, MaxBackoffMs);
        }

        _lastFailureAtMs = nowMs;
        return isQuarantined;
    }

    public void Reset()
    {
        _failedRunSeqs.Clear();
        (_lastFailureAtMs, _backoffDelayMs) = (0, 0);
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.Serialize(_failedRunSeqs);
        _lastFailureAtMs = fields.Serialize(_lastFailureAtMs);
        _backoffDelayMs = fields.Serialize(_backoffDelayMs);
    }
}
