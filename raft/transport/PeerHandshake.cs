using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Sched.Raft;

/// <summary>
/// Performs the peer handshake: TLS if this node has keys, then a greeting from each side. On failure, the caller
/// closes the stream.
/// </summary>
/// <param name="tls">Null: nodes communicate on loopback only, without certificates.</param>
/// <param name="authorizer">Decides which nodes are accepted.</param>
/// <param name="readTimeout">The timeout for receiving the rest of a message after its first bytes arrive.</param>
internal sealed class PeerHandshake(PeerTls? tls, PeerAuthorizer authorizer, TimeSpan readTimeout)
{
    /// <summary>Performs the handshake on an outgoing connection.</summary>
    /// <exception cref="InvalidDataException">One of the two nodes rejects the other; the message says why.</exception>
    public async Task<AuthenticatedPeer> RunAsClientAsync(Stream stream, ClusterMember callee, CancellationToken token)
    {
        var (frames, certificate) = await NegotiateTlsAsync(
            stream, ssl => ssl.AuthenticateAsClientAsync(tls!.CreateClientOptions(), token)).ConfigureAwait(false);
        frames.OutgoingFrame.Write(authorizer.OwnHello.ToBytes());
        await frames.SendAsync(token).ConfigureAwait(false);
        var hello = await frames.ReceiveAsync(token).ConfigureAwait(false);
        if (hello.IsEmpty)
        {
            throw new InvalidDataException("It closed the connection without responding. See its log.");
        }

        var peer = ParseAndValidateHello(hello, certificate);
        return (PeerAuthorizer.ValidateDialedPeer(peer, callee) ?? authorizer.AdoptLevel2Rules(peer)) is { } fault
            ? throw new InvalidDataException(fault)
            : new AuthenticatedPeer(peer, certificate, frames);
    }

    /// <summary>Performs the handshake on an incoming connection.</summary>
    /// <exception cref="InvalidDataException">The other side is rejected; the message says why.</exception>
    public async Task<AuthenticatedPeer> RunAsServerAsync(Stream stream, CancellationToken token)
    {
        var (frames, certificate) = await NegotiateTlsAsync(
            stream, ssl => ssl.AuthenticateAsServerAsync(tls!.CreateServerOptions(), token)).ConfigureAwait(false);
        var hello = await frames.ReceiveAsync(token).ConfigureAwait(false);
        if (hello.IsEmpty)
        {
            // A healthy node that stops or gives up does this, so it is no rejection.
            throw new EndOfStreamException("It closed the connection before its greeting.");
        }

        try
        {
            var peer = ParseAndValidateHello(hello, certificate);
            if ((authorizer.ValidateIncomingPeer(peer, certificate) ?? authorizer.AdoptLevel2Rules(peer)) is { } fault)
            {
                throw new InvalidDataException(fault);
            }

            frames.OutgoingFrame.Write(authorizer.OwnHello.ToBytes());
            await frames.SendAsync(token).ConfigureAwait(false);
            return new AuthenticatedPeer(peer, certificate, frames);
        }
        catch (InvalidDataException e)
        {
            frames.OutgoingFrame.Write(PeerHello.EncodeRejection(e.Message));
            await frames.SendAsync(token).ConfigureAwait(false);
            throw;
        }
    }

    private PeerHello ParseAndValidateHello(Memory<byte> hello, PeerCertificate? certificate)
    {
        var peer = PeerHello.Parse(hello.Span);
        return authorizer.ValidateHello(peer, certificate) is { } fault ? throw new InvalidDataException(fault) : peer;
    }

    [SuppressMessage("Reliability", "CA2000", Justification = "The caller closes the stream below it.")]
    private async Task<(FramedStream Frames, PeerCertificate? Certificate)> NegotiateTlsAsync(
        Stream stream, Func<SslStream, Task> authenticate)
    {
        if (tls is null)
        {
            return (new FramedStream(stream, readTimeout), null);
        }

        var secure = new SslStream(stream);
        try
        {
            await authenticate(secure).ConfigureAwait(false);
            var certificate = new PeerCertificate(tls, (X509Certificate2)secure.RemoteCertificate!);
            return (new FramedStream(secure, readTimeout), certificate);
        }
        catch (CertificateExpiredException e)
        {
            throw new InvalidDataException(e.Message, e);
        }
        catch (AuthenticationException e)
        {
            throw new InvalidDataException(
                "It presented no certificate that this node trusts. Give all nodes the same secret (--secret-file), or "
                + "certificates from the same CA.", e);
        }
    }
}
