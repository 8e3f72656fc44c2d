namespace Sched.Engine;

/// <summary>Finds the run of a handler that is still running. This reads no records.</summary>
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
}
