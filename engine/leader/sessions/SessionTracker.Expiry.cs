using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

internal sealed partial class SessionTracker
{
    private static readonly TimeSpan AwakeEvery = TimeSpan.FromSeconds(1);

    // The idle time after which a session with no connection and no leases expires. Needed because polling workers
    // never close their sessions.
    private static readonly TimeSpan IdleMax = TimeSpan.FromMinutes(1);

    // Arms the expiry timer unless it would already fire sooner. Keep-alives only extend deadlines, so they never reset
    // the timer; it rechecks all sessions when it fires.
    private void ArmExpiry(TimeSpan wait)
    {
        var now = _time.GetTimestamp();
        wait = wait > ShortestWait ? wait : ShortestWait;
        if (_expiryWait is null || wait < _expiryWait - _time.GetElapsedTime(_expiryArmedAt, now))
        {
            _expiryWait = wait;
            _expiryArmedAt = now;
            _expiry.Change(wait, Timeout.InfiniteTimeSpan);
        }
    }

    private void ArmExpiry()
    {
        if (_sessions.Count > 0)
        {
            ArmExpiry(_sessions.Values.Min(session => session.IsExpiring ? session.Timeout
                : LeftOf(session) > IdleMax ? IdleMax
                : LeftOf(session)));
        }
    }

    private TimeSpan LeftOf(LiveSession session) => session.Timeout - _time.GetElapsedTime(session.LastSeenAt);

    private void StayAwake()
    {
        ExtendAfterStall();
        _awakeAt = _time.GetTimestamp();
        _dispatcher.LookAgain();
    }

    // Extends all session deadlines after a stall, so that workers do not expire because the leader could not accept
    // their keep-alives. A stall is a hung disk, or a suspended process or machine (detected by a late timer).
    private void ExtendAfterStall()
    {
        var now = _time.GetTimestamp();
        var stood = _time.GetElapsedTime(_awakeAt, now) - (_options.IsDiskHung() ? TimeSpan.Zero : AwakeEvery);
        if (stood < ShortestWait)
        {
            return;
        }

        _awakeAt = now;
        var ticks = (long)(stood.TotalSeconds * _time.TimestampFrequency);
        foreach (var session in _sessions.Values)
        {
            session.LastSeenAt = Math.Min(session.LastSeenAt + ticks, now);
        }
    }

    private void ExpireSilent()
    {
        ExtendAfterStall();
        _expiryWait = null;
        foreach (var session in _sessions.Values.ToArray())
        {
            var silent = _time.GetElapsedTime(session.LastSeenAt);
            if (!session.IsExpiring && session.Connection is null && silent >= IdleMax
                && LeasesOf(session).Leases.Count == 0)
            {
                _own.Watch(ExpireAsync(session));
            }
            else if (!session.IsExpiring && LeftOf(session) <= TimeSpan.Zero)
            {
                Log.Silent(_logger, SessionIds.ShownOf(session.Id), (long)silent.TotalMilliseconds);
                _own.Watch(ExpireAsync(session));
            }
        }

        ArmExpiry();
    }

    // The session can no longer be renewed, so keep proposing its expiry until it is applied or the term ends.
    private async Task ExpireAsync(LiveSession session)
    {
        session.IsExpiring = true;
        _dispatcher.Leave(session);
        while (_sessions.GetValueOrDefault(session.Number) == session)
        {
            try
            {
                var expire =
                    new ExpireSession(session.Number, MarksOf(session)) { IsStartUnknown = !session.AreStartsKnown };
                var applied = await ProposeAsync(expire);
                if (applied.Result.Code != ResultCode.Partial)
                {
                    return;
                }
            }
            catch (Exception error) when (
                error is NotLeaderException or CommitUnknownException or OverloadedException)
            {
                await Task.Delay(_options.RetryDelay, _time);
            }
        }
    }

    private FencingToken[] MarksOf(LiveSession session)
    {
        var marks = new List<FencingToken>();
        foreach (var lease in LeasesOf(session).Leases)
        {
            if (session.Started.Contains(lease.Token.Value))
            {
                marks.Add(lease.Token);
            }
        }

        return [.. marks.Order()];
    }
}
