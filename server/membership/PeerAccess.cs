using Grpc.Core;
using Sched.Raft;
using Sched.Server.Peers;
using Sched.Server.Settings;

namespace Sched.Server.Membership;

/// <summary>Decides what the holder of a trusted peer certificate is to this node.</summary>
internal sealed class PeerAccess(LocalNode self, PeerTable peers, IClusterLog raft)
{
    /// <summary>
    /// The member that a certificate belongs to; null if none. The node that this leader is adding counts too, because
    /// it downloads a checkpoint before it is listed.
    /// </summary>
    public MemberAddress? FindMember(PeerCertificate certificate) =>
        raft.Members.FirstOrDefault(member => certificate.BelongsToNode(member.NodeId, member.Name)) is { } listed
            ? MemberAddress.From(listed)
            : peers.JoiningNode is { } joining && certificate.BelongsToNode(joining.NodeId, joining.Name)
            ? joining
            : null;

    /// <summary>
    /// Whether the holder may tell this node who the members are. A node that is joining, or was down while the members
    /// changed, has to learn that from a node that is not in its list. An external CA's certificate must then name a
    /// node that this node has another reason to expect.
    /// </summary>
    public bool CanUpdateMemberList(PeerCertificate? certificate) =>
        certificate is not { IsFromClusterSecret: false } || FindMember(certificate) is not null
        || (raft.Members.Any(member => member.NodeId == self.NodeId) || raft.IsNodeRemoved(self.NodeId)
            ? raft.LeaderName is null && peers.IsCertificateOfConfiguredMember(certificate)
                && !IsCertificateOfRemovedNode(certificate)
            : peers.IsTrustedLeaderWhileJoining(certificate));

    /// <summary>Whether an external CA has issued the certificate to a node that was removed since.</summary>
    public bool IsCertificateOfRemovedNode(PeerCertificate? certificate) =>
        certificate is { IsFromClusterSecret: false } && certificate.SubjectNames.Any(raft.IsRemovedName);

    /// <summary>
    /// The rejection of a non-member. Its code is not FailedPrecondition, which would stop a starting node, because
    /// this node's member list may be stale.
    /// </summary>
    public RpcException CreateNotMemberError(PeerCertificate certificate) => new(new Status(
        StatusCode.PermissionDenied,
        $"The certificate for {certificate} does not belong to a node in the member list of '{self.Settings.Name}'."));
}
