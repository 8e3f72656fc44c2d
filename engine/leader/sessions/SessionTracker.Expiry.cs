using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

internal sealed partial class SessionTracker
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    // The idle time after which a session with no connection and no leases expires. Needed because polling workers
    // never close their sessions.
    private static readonly TimeSpan IdleMax = TimeSpan.FromMinutes(1);

    // Arms the expiry timer unless it would already fire sooner. Keep-alives only extend deadlines, so they never reset
    // the timer; it rechecks all sessions when it fires.
    private void ArmExpiry(TimeSpan wait)
    {
        var now = _time.GetTimestamp();
        wait = wait > WaitMin ? wait : WaitMin;
        if (_expiryWait is null || wait < _expiryWait - _time.GetElapsedTime(_expiryArmedAt, now))
        {
            _expiryWait = wait;
            _expiryArmedAt = now;
            _expiryTimer.Change(wait, Timeout.InfiniteTimeSpan);
        }
    }

    private void ArmExpiry()
    {
        if (_sessions.Count > 0)
        {
            ArmExpiry(_sessions.Values.Min(session => session.IsExpiring ? session.Timeout
                : TimeLeftOf(session) > IdleMax ? IdleMax
                : TimeLeftOf(session)));
        }
    }

    private TimeSpan TimeLeftOf(LiveSession session) => session.Timeout - _time.GetElapsedTime(session.LastSeenAt);

    private void OnTick()
    {
        ExtendAfterStall();
        _lastTickAt = _time.GetTimestamp();
        _dispatcher.Recheck();
    }

    // Extends all session deadlines after a stall, so that workers do not expire because the leader could not accept
    // their keep-alives. A stall is a hung disk, or a suspended process or machine (detected by a late timer).
    private void ExtendAfterStall()
    {
        var now = _time.GetTimestamp();
        var stalled = _time.GetElapsedTime(_lastTickAt, now) - (_options.Disk.IsHung ? TimeSpan.Zero : TickInterval);
        if (stalled < WaitMin)
        {
            return;
        }

        _lastTickAt = now;
        var ticks = (long)(stalled.TotalSeconds * _time.TimestampFrequency);
        foreach (var session in _sessions.Values)
        {
            session.LastSeenAt = Math.Min(session.LastSeenAt + ticks, now);
        }
    }

    private void ExpireUnresponsive()
    {
        ExtendAfterStall();
        _expiryWait = null;
        foreach (var session in _sessions.Values.ToArray())
        {
            var silent = _time.GetElapsedTime(session.LastSeenAt);
            if (!session.IsExpiring && session.Connection is null && silent >= IdleMax
                && LeasesOf(session).Leases.Count == 0)
            {
                _tasks.Watch(ExpireAsync(session));
            }
            else if (!session.IsExpiring && TimeLeftOf(session) <= TimeSpan.Zero)
            {
                Log.Silent(_logger, SessionIds.DisplayIdOf(session.Id), (long)silent.TotalMilliseconds);
                _tasks.Watch(ExpireAsync(session));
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
                var expire = new ExpireSession(session.Number, StartedTokensOf(session))
                {
                    IsStartUnknown = !session.AreStartsKnown,
                };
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

    private FencingToken[] StartedTokensOf(LiveSession session)
    {
        var tokens = new List<FencingToken>();
        foreach (var lease in LeasesOf(session).Leases)
        {
            if (session.Started.Contains(lease.Token.Value))
            {
                tokens.Add(lease.Token);
            }
        }

        return [.. tokens.Order()];
    }
}
