namespace Sched.Engine;

/// <summary>
/// Tracks when the last two distinct sessions performed an action on a queue, such as completing a run. Two are enough
/// to determine, for any session, whether a different session performed the action recently.
/// </summary>
internal struct SessionActivity
{
    // How long activity counts as recent. Times are on the steady clock.
    private const long RecentMs = 60_000;

    private uint _session;
    private long _recentUntilMs;
    private long _othersRecentUntilMs;

    /// <summary>The most recently active session; 0 for none.</summary>
    public readonly uint Latest => _session;

    public void Record(uint session, long nowMs)
    {
        if (_session != session)
        {
            (_session, _othersRecentUntilMs) = (session, _recentUntilMs);
        }

        _recentUntilMs = nowMs + RecentMs;
    }

    /// <summary>Whether a different session was active within the last minute.</summary>
    public readonly bool HasOtherSession(uint session, long nowMs) =>
        nowMs < (_session == session ? _othersRecentUntilMs : _recentUntilMs);

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref _session);
        fields.Serialize(ref _recentUntilMs);
        fields.Serialize(ref _othersRecentUntilMs);
    }
}
