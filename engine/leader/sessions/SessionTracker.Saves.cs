using Sched.Engine;

namespace Sched.Leader;

/// <summary>Saves, suspensions and children, which streaming and polling workers send as separate requests.</summary>
internal sealed partial class SessionTracker
{
    public Task<Result> SaveStateAsync(SessionId id, SaveCommand save) =>
        ProposeForLeaseAsync(id, save.Lease, lease => save with { Lease = lease }, save.EndsLease);

    public Task<Result> DeferAsync(SessionId id, LeaseRef lease) => ProposeForLeaseAsync(
        id, lease, static lease => new DeferRun(lease), static code => code == ResultCode.WaitsForCapacity);

    public Task<Result> RunChildrenAsync(SessionId id, RunChildren request) => ProposeForLeaseAsync(
        id, request.Lease, lease => request with { Lease = lease }, static code => code == ResultCode.Suspended);

    public Task<Result> RecordCaughtInterruptionAsync(SessionId id, RecordCaughtInterruption report) =>
        ProposeForLeaseAsync(id, report.Lease, lease => report with { Lease = lease }, static _ => false);

    private async Task<Result> ProposeForLeaseAsync(
        SessionId id, LeaseRef lease, Func<LeaseRef, Command> createCommand, Predicate<ResultCode> endsLease)
    {
        // A closed session still has its number, so a repeated suspension is recognized after it has ended the session.
        var number = FindSessionNumber(id);
        if (number == 0)
        {
            return Result.FromCode(ResultCode.LeaseLost);
        }

        var session = _sessions.GetValueOrDefault(number);
        var result = (await ProposeAsync(session, createCommand(lease with { Session = number }))).Result;
        if (endsLease(result.Code))
        {
            session?.RemoveLease(lease.Token);
            OnLeaseEnded(session);
        }
        else
        {
            session?.LastSeenTimestamp = _timeProvider.GetTimestamp();
        }

        return result;
    }
}
