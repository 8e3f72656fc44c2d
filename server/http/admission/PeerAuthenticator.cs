using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Sched.Raft;
using Sched.Server.Settings;

namespace Sched.Server.Http;

/// <summary>
/// Admits only cluster nodes to the peer listener. They present the same certificates as on the Raft port.
/// </summary>
internal sealed class PeerAuthenticator(NodeSettings settings, IClusterLog raft)
{
    // The RPCs that a removed node may still call, so that it can verify a notification of its removal.
    private static readonly string[] ForRemoved =
        ["/sched.v1.PeerService/FindMember", "/sched.v1.PeerService/Identify"];

    private sealed record Handshake(IDisposable Place);

    /// <param name="options">The peer listener.</param>
    /// <param name="tls">The TLS configuration; null for plain text on loopback.</param>
    public static void Guard(ListenOptions options, PeerTls? tls)
    {
        if (tls is not null)
        {
            var places = new HandshakeLimiter();
            options.Use(next => async connection =>
            {
                using var place = places.Take(connection.RemoteEndPoint, connection.Abort);
                connection.Features.Set(new Handshake(place));
                await next(connection);
            });
            options.UseHttps(new TlsHandshakeCallbackOptions
            {
                OnConnection = _ => ValueTask.FromResult(tls.ForServer()),
                HandshakeTimeout = HandshakeLimiter.Limit,
            });
        }

        options.Use(next => connection =>
        {
            connection.Features.Get<Handshake>()?.Place.Dispose();
            var certificate = connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate;
            connection.Features.Set(new PeerConnectionTag(
                certificate is null ? null : new PeerCertificate(tls!, certificate)));
            return next(connection);
        });
    }

    /// <summary>Rejects requests from removed nodes and from nodes whose certificate is no longer trusted.</summary>
    public Task CheckAsync(HttpContext context, RequestDelegate next)
    {
        if (RequestClass.Of(context).Listener != ListenerKind.Peer
            || context.Features.GetRequiredFeature<PeerConnectionTag>().Certificate is not { } certificate
            || ErrorOf(certificate, ForRemoved.Contains(context.Request.Path.Value)) is not { } error)
        {
            return next(context);
        }

        GrpcErrors.Write(context, new RpcException(new Status(StatusCode.FailedPrecondition, error)));
        return Task.CompletedTask;
    }

    private string? ErrorOf(PeerCertificate certificate, bool mayBeRemoved) =>
        certificate switch
        {
            { IsTrusted: false } => $"Node '{settings.Name}' no longer trusts this node's certificate.",
            _ when !mayBeRemoved && certificate.Names.Any(raft.IsDismissed) =>
                "This node was removed from its cluster. To use it again, empty its directory, start it, "
                + "and add it: schedctl cluster add.",
            _ => null,
        };
}
