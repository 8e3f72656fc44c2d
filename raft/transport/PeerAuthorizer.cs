namespace Sched.Raft;

/// <summary>
/// Decides which nodes can exchange Raft messages with this node. A holder of the cluster secret need not be in the
/// member list, so that a lagging node can follow a new member. A certificate of an external CA must name a member.
/// </summary>
internal sealed class PeerAuthorizer(RaftOptions options, MemberListStore members)
{
    public PeerHello OwnHello => new(options.Peers.ClusterId ?? Guid.Empty, options.Self.NodeId, options.Self.Name)
    {
        IsLevel2Rc1 = options.IsLevel2Rc1(),
    };

    /// <summary>Returns the rejection message, shown on both sides; null if the node is accepted.</summary>
    /// <param name="peer">The node's greeting.</param>
    /// <param name="certificate">The node's certificate; null without TLS.</param>
    public string? ValidateHello(PeerHello peer, PeerCertificate? certificate) =>
        peer.ClusterId != OwnHello.ClusterId
            ? $"Node '{peer.Name}' belongs to cluster {peer.ClusterId}, and '{OwnHello.Name}' to "
                + $"{OwnHello.ClusterId}: one of their data directories is left over from another cluster."
            : certificate?.BelongsToNode(peer.NodeId, peer.Name) == false
            ? $"The certificate of node '{peer.Name}' is for {certificate}. It must name the node."
            : IsNodeRemoved(peer)
            ? $"Node '{peer.Name}' was removed from its cluster. To use it again, empty its directory, start it, "
                + "and add it: schedctl cluster add."
            : members.Members.FindByNodeId(peer.NodeId) is { } known && known.Name != peer.Name
            ? $"Node '{peer.Name}' has the node ID of '{known.Name}'."
            : null;

    /// <summary>Returns why a node that has connected may not send requests; null if it may.</summary>
    public string? ValidateIncomingPeer(PeerHello peer, PeerCertificate? certificate) =>
        certificate is not { IsFromClusterSecret: false }
        || members.Members.FindByNodeId(peer.NodeId)?.Name == peer.Name
        || (members.Members.FindByNodeId(options.Self.NodeId) is null
            && options.Peers.IsTrustedLeaderWhileJoining(certificate))
            ? null
            : $"Node '{peer.Name}' is not in the member list of '{OwnHello.Name}'.";

    /// <summary>Takes over what an accepted node says about the log. Returns an error if that is impossible.</summary>
    public string? AdoptLevel2Rules(PeerHello peer) => !peer.IsLevel2Rc1 || options.TryAdoptLevel2Rc1()
        ? null
        : $"The data of node '{peer.Name}' was written by Sched 1.0.0-rc.1, and that of '{options.Self.Name}' by "
            + "1.0.0-rc.2. Correct --written-by, or replace the node that has run the other release.";

    /// <summary>Returns an error if the responding node is not the expected member; otherwise null.</summary>
    public static string? ValidateDialedPeer(PeerHello peer, ClusterMember callee) =>
        peer.NodeId == callee.NodeId && peer.Name == callee.Name ? null
            : peer.Name == callee.Name
            ? $"Node '{peer.Name}' has a new data directory, so it has lost its log and its vote. Replace the "
                + "node: schedctl cluster replace."
            : $"The node at that address is '{peer.Name}'.";

    /// <summary>True when the node was removed from the cluster.</summary>
    public bool IsNodeRemoved(PeerHello peer) => members.Members.IsNodeRemoved(peer.NodeId);
}
