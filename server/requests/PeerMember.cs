using Grpc.Core;

namespace Sched.Server.Requests;

/// <summary>The request feature that names the member whose certificate a request came with.</summary>
/// <param name="Name">The member's name.</param>
/// <param name="RemovalToken">Cancelled when the member is removed from the cluster.</param>
internal sealed record PeerMember(string Name, CancellationToken RemovalToken)
{
    /// <summary>Null for clients, for non-members, and if the nodes use no certificates.</summary>
    public static PeerMember? FromContext(ServerCallContext context) =>
        context.GetHttpContext().Features.Get<PeerMember>();
}
