namespace Sched.Engine;

/// <summary>
/// Tracks when the last two distinct sessions performed an action on a queue, such as completing a run. Two are enough
/// to determine, for any session, whether a different session performed the action recently.
/// </summary>
internal struct SessionActivity
{
    // How long activity counts as recent. Times are on the steady clock.
    private const long RecentWindowMs = 60_000;

    private uint _latestSessionId;
    private long _latestActiveUntilMs;
    private long _othersActiveUntilMs;

    /// <summary>The most recently active session; 0 for none.</summary>
    public readonly uint LatestSessionId => _latestSessionId;

    public void RecordActivity(uint session, long nowMs)
    {
        if (_latestSessionId != session)
        {
            (_latestSessionId, _othersActiveUntilMs) = (session, _latestActiveUntilMs);
        }

        _latestActiveUntilMs = nowMs + RecentWindowMs;
    }

    /// <summary>Whether a different session was active within the last minute.</summary>
    public readonly bool IsOtherSessionActive(uint session, long nowMs) =>
        nowMs < (_latestSessionId == session ? _othersActiveUntilMs : _latestActiveUntilMs);

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref _latestSessionId);
        fields.Serialize(ref _latestActiveUntilMs);
        fields.Serialize(ref _othersActiveUntilMs);
    }
}
