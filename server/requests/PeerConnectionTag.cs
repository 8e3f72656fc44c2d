using Grpc.Core;
using Sched.Raft;

namespace Sched.Server.Requests;

/// <summary>
/// Marks connections to the peer listener. On these connections, the forwarded caller identity is trusted.
/// </summary>
/// <param name="certificate">The peer's certificate; null for plaintext connections.</param>
internal sealed class PeerConnectionTag(PeerCertificate? certificate)
{
    public PeerCertificate? Certificate => certificate;

    public static PeerCertificate? GetPeerCertificate(ServerCallContext context) =>
        context.GetHttpContext().Features.Get<PeerConnectionTag>()?.Certificate;
}
