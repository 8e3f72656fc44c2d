using Sched.Engine;

namespace Sched.Leader;

/// <summary>Saves and suspensions, which streaming and polling workers both send as separate requests.</summary>
internal sealed partial class SessionTracker
{
    public async Task<Result> SaveStateAsync(SessionId id, SaveState save)
    {
        // A closed session still has its number, so a repeated suspension is recognized after it has ended the session.
        var number = FindSessionNumber(id);
        if (number == 0)
        {
            return Result.FromCode(ResultCode.LeaseLost);
        }

        var session = _sessions.GetValueOrDefault(number);
        var result = (await ProposeAsync(session, save with { Lease = save.Lease with { Session = number } })).Result;
        if (save.Suspension is not null && result.Code is ResultCode.Done or ResultCode.Duplicate)
        {
            session?.RemoveLease(save.Lease.Token);
            OnLeaseEnded(session);
        }
        else
        {
            session?.LastSeenTimestamp = _timeProvider.GetTimestamp();
        }

        return result;
    }
}
