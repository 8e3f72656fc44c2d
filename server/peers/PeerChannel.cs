using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Grpc.Net.Client;
using Sched.Raft;

namespace Sched.Server.Peers;

/// <summary>Opens connections to the peer listeners of other nodes.</summary>
internal static class PeerChannel
{
    /// <param name="peer">The address of the peer listener.</param>
    /// <param name="tls">The TLS configuration; null for plain text on loopback.</param>
    /// <param name="name">The name that an externally issued certificate must contain; empty for any.</param>
    public static GrpcChannel Open(IPEndPoint peer, PeerTls? tls, string name = "") =>
        GrpcChannel.ForAddress($"http://{peer}", new GrpcChannelOptions
        {
            HttpHandler = new SocketsHttpHandler
            {
                ConnectTimeout = TimeSpan.FromSeconds(1),

                // Kestrel occasionally loses the response after one that exceeded the window (dotnet/aspnetcore#53736).
                InitialHttp2StreamWindowSize = FieldValidator.MaxMessageBytes,

                // Forwarded requests carry their trace context explicitly, because submissions share one stream.
                ActivityHeadersPropagator = null,

                // Encrypt here and not in the HTTP library, because the keys may change while the channel is open.
                ConnectCallback = tls is null ? null : (_, token) => ConnectAsync(peer, tls, name, token),

                PooledConnectionLifetime = tls is null ? Timeout.InfiniteTimeSpan : PeerTls.MaxConnectionAge,

                // Detects a broken connection or a hung node within four seconds. TCP alone would take much longer.
                KeepAlivePingDelay = TimeSpan.FromSeconds(2),
                KeepAlivePingTimeout = TimeSpan.FromSeconds(2),
                KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
                PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
                EnableMultipleHttp2Connections = true,
            },
            DisposeHttpClient = true,
            InitialReconnectBackoff = TimeSpan.FromMilliseconds(100),
            MaxReconnectBackoff = TimeSpan.FromSeconds(1),
            MaxReceiveMessageSize = FieldValidator.MaxMessageBytes,
        });

    [SuppressMessage("Reliability", "CA2000", Justification = "The stream closes the socket, or else the handler.")]
    private static async ValueTask<Stream> ConnectAsync(
        IPEndPoint peer, PeerTls tls, string name, CancellationToken token)
    {
        var socket = new Socket(peer.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(peer, token);
            var options = tls.CreateClientOptions();
            options.ApplicationProtocols = [SslApplicationProtocol.Http2];
            var secure = new SslStream(new NetworkStream(socket, ownsSocket: true));
            await secure.AuthenticateAsClientAsync(options, token);
            var found = new PeerCertificate(tls, (X509Certificate2)secure.RemoteCertificate!);
            return found.IsFromClusterSecret || name.Length == 0 || found.SubjectNames.Contains(name)
                ? secure
                : throw new AuthenticationException($"The certificate at {peer} is for {found}, not for '{name}'.");
        }
        catch (AuthenticationException e)
        {
            // Treat a node with a different cluster secret as unreachable.
            socket.Dispose();
            throw new IOException(e.Message, e);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
