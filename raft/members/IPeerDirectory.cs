namespace Sched.Raft;

/// <summary>What a node knows about its cluster from sources other than the Raft log.</summary>
public interface IPeerDirectory
{
    /// <summary>Null if this node has no cluster yet. Nodes from different clusters reject each other.</summary>
    Guid? ClusterId { get; }

    /// <summary>The lowest index that another member was last known to have in its log.</summary>
    long LowestLogIndex => long.MaxValue;

    /// <summary>
    /// Whether the holder of an externally issued certificate may lead this node while it is joining, and so has no
    /// member list to check.
    /// </summary>
    bool IsTrustedLeaderWhileJoining(PeerCertificate certificate);

    /// <summary>
    /// Whether a majority of the members, excluding this node, has persisted all entries up to the given index.
    /// </summary>
    bool IsPersistedByOtherMajority(long index);
}
