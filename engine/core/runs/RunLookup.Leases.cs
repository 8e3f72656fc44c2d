namespace Sched.Engine;

/// <summary>
/// Finds the run of a handler that is still running, or has just been suspended. This reads no records.
/// </summary>
internal sealed partial class RunLookup
{
    /// <summary>
    /// The row slot of a run that is leased with this fencing token to this session; otherwise -1. The command must
    /// have expanded the token's lease block.
    /// </summary>
    public int FindLeasedSlot(LeaseRef lease) =>
        runs.IsLive(lease.Seq)
        && runs.TryGetSlot(lease.Seq, out var slot)
        && runs[slot].State == RunState.Leased
        && runs[slot].LeaseToken == lease.Token.Value
        && runs[slot].SessionNumber == lease.Session
            ? slot
            : -1;

    /// <summary>
    /// What a run is waiting for if this was its last lease, so that a repeated command is recognized.
    /// </summary>
    public FamilyWait GetWaitAfterLease(LeaseRef lease) =>
        runs.IsLive(lease.Seq) && runs.TryGetSlot(lease.Seq, out var slot)
        && runs[slot].LastAttemptToken == lease.Token.Value
            ? GetFamilyWait(in runs[slot])
            : FamilyWait.None;

    public FamilyWait GetFamilyWait(in RunRow run) =>
        run.State != RunState.Scheduled ? FamilyWait.None
        : savedStates.Find(run.Seq) is { AwaitedGroup: > 0 } ? FamilyWait.Children
        : claims.Find(run.Seq) is { IsWaiting: true } ? FamilyWait.Capacity
        : claims.IsRetryOf(run.Seq, run.LastAttemptToken) ? FamilyWait.Retry
        : FamilyWait.None;
}
