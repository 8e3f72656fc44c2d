using System.Buffers;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Sched.Server.Http;

/// <summary>
/// Serves HTTP/1.1 and HTTP/2 on one port without TLS, so that gRPC and HTTP clients can use the same endpoints.
/// Kestrel selects HTTP/2 only by ALPN, so a connection that starts with the HTTP/2 preface is marked as if it had
/// negotiated it.
/// </summary>
internal sealed class CleartextProtocolSelector : ITlsApplicationProtocolFeature, ITlsConnectionFeature
{
    public ReadOnlyMemory<byte> ApplicationProtocol { get; } = "h2"u8.ToArray();

    public X509Certificate2? ClientCertificate { get; set; }

    // The start of the preface (RFC 9113, section 3.4). No HTTP/1.1 method has this name.
    private static ReadOnlySpan<byte> Http2PrefaceStart => "PRI "u8;

    public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) =>
        Task.FromResult(ClientCertificate);

    /// <param name="options">The listener.</param>
    /// <param name="timeout">How long a client may take to send its first bytes.</param>
    public static void ConfigureListener(ListenOptions options, TimeSpan timeout)
    {
        options.Protocols = HttpProtocols.Http1AndHttp2;
        options.Use(next => async connection =>
        {
            if (await TrySelectProtocolAsync(connection, timeout))
            {
                await next(connection);
            }
        });
    }

    private static async Task<bool> TrySelectProtocolAsync(ConnectionContext connection, TimeSpan timeout)
    {
        var shutdown = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested;
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(shutdown ?? default);
        timeoutSource.CancelAfter(timeout);
        try
        {
            var first = (await connection.Transport.Input.ReadAtLeastAsync(
                Http2PrefaceStart.Length, timeoutSource.Token)).Buffer;
            if (new SequenceReader<byte>(first).IsNext(Http2PrefaceStart))
            {
                var negotiated = new CleartextProtocolSelector();
                connection.Features.Set<ITlsApplicationProtocolFeature>(negotiated);
                connection.Features.Set<ITlsConnectionFeature>(negotiated);
            }

            connection.Transport.Input.AdvanceTo(first.Start);
            return true;
        }
        catch (Exception error) when (error is OperationCanceledException or IOException)
        {
            return false;
        }
    }
}
