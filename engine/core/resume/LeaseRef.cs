namespace Sched.Engine;

/// <summary>Identifies a lease that a running handler holds.</summary>
/// <param name="Session">The number of the session that holds the lease.</param>
/// <param name="Seq">The run's sequence number.</param>
/// <param name="Token">The lease's fencing token.</param>
public sealed record LeaseRef(uint Session, long Seq, FencingToken Token);
