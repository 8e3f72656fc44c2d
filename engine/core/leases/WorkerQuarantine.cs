namespace Sched.Engine;

/// <summary>
/// Tracks a session's consecutive failures on distinct runs. After five, the worker is probably broken, so the session
/// is quarantined in every queue where other sessions succeed. A broken worker fails quickly and always has free slots,
/// so it would otherwise receive most jobs and use up their attempts. All times are on the steady clock.
/// </summary>
internal sealed class WorkerQuarantine(uint session)
{
    private const int FailuresMax = 5;
    private const long DelayMsMin = 1_000;
    private const long DelayMsMax = 300_000;

    private readonly List<long> _failed = new(0);
    private long _failedMs;
    private long _delayMs;

    public bool HasFailures => _failed.Count > 0;

    /// <summary>When the quarantined session may get its next run.</summary>
    public long NextMs => _failedMs + _delayMs;

    public bool IsQuarantined(QueueState queue, long nowMs) =>
        _failed.Count == FailuresMax && queue.Successes.HasOtherSession(session, nowMs);

    /// <summary>
    /// Whether a quarantined session must wait before it gets another run. It may hold only one run at a time, and each
    /// failure doubles the delay before its next run.
    /// </summary>
    public bool MustWait(QueueState queue, int leased, long nowMs) =>
        IsQuarantined(queue, nowMs) && (leased > 0 || nowMs < NextMs);

    /// <summary>
    /// Whether at-most-once runs must go to another session. This is the case while this session is failing and another
    /// is succeeding or has just opened, so a broken worker initially fails at most five such runs. After the maximum
    /// quarantine delay it gets one more, because the queue may have no other runs to test its recovery with.
    /// </summary>
    public bool ForbidsAtMostOnce(QueueState queue, int leased, long nowMs) =>
        HasFailures
        && _failed.Count + leased >= FailuresMax
        && (queue.Successes.HasOtherSession(session, nowMs) || queue.Openings.HasOtherSession(session, nowMs))
        && (leased > 0 || nowMs < _failedMs + DelayMsMax);

    /// <summary>
    /// Counts a failure. Returns whether the session is quarantined, in which case the attempt does not count.
    /// </summary>
    public bool RecordFailure(QueueState queue, long seq, long nowMs)
    {
        if (_failed.Count < FailuresMax && !_failed.Contains(seq))
        {
            _failed.Add(seq);
        }

        var isQuarantined = IsQuarantined(queue, nowMs);

        // Double the delay only once it has elapsed. Earlier failures come from runs that were leased before the delay
        // began.
        if (isQuarantined && nowMs >= NextMs)
        {
            _delayMs = Math.Clamp(2 * _delayMs, DelayMsMin, DelayMsMax);
        }

        _failedMs = nowMs;
        return isQuarantined;
    }

    public void Reset()
    {
        _failed.Clear();
        (_failedMs, _delayMs) = (0, 0);
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.Serialize(_failed);
        _failedMs = fields.Serialize(_failedMs);
        _delayMs = fields.Serialize(_delayMs);
    }
}
