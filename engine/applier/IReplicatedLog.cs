namespace Sched.Engine.Applier;

/// <summary>
/// The leader's interface to the replicated log. <c>schedd</c> implements it with Raft, and the tests implement it with
/// a simulated log. Events may arrive late, merged or out of order, so each carries its term. Concurrent proposals may
/// be committed in any order.
/// </summary>
public interface IReplicatedLog
{
    /// <summary>The term in which this node is the leader; -1 if it is not the leader.</summary>
    long LeaderTerm { get; }

    /// <summary>
    /// The send time of the last heartbeat acknowledged by a quorum, as a <see cref="TimeProvider"/> timestamp;
    /// <see cref="long.MinValue"/> if there is none.
    /// </summary>
    long LastQuorumTimestamp { get; }

    /// <summary>
    /// Appends an entry in <paramref name="term"/> and waits for the outcome. If this node applies the entry, the
    /// context is passed to <see cref="ILogApplier.Apply"/>. The caller may reuse the buffer once the task completes.
    /// </summary>
    Task<ProposalOutcome> ProposeAsync(ReadOnlyMemory<byte> entry, long term, object context);

    /// <summary>
    /// Confirms leadership in <paramref name="term"/> with a quorum. Returns an applied index that covers everything
    /// acknowledged before the call.
    /// </summary>
    /// <exception cref="NotLeaderException">This node is no longer the leader.</exception>
    Task<long> ReadBarrierAsync(long term, CancellationToken token);

    /// <summary>
    /// Raised with the term, on any thread, when this node is the leader and has applied all entries of earlier terms.
    /// </summary>
    event Action<long> LeadershipAcquired;

    /// <summary>Raised on any thread when this node loses leadership in a term.</summary>
    event Action<long> LeadershipLost;
}
