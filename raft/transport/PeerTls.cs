using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Sched.Raft;

/// <summary>Encrypts all connections between nodes with mutual TLS.</summary>
/// <param name="keys">The initial keys.</param>
/// <param name="time">The clock for the grace period after a key change.</param>
public sealed class PeerTls(PeerKeys keys, TimeProvider time)
{
    /// <summary>
    /// Peer port connections are recycled after this time, so that other nodes soon see a new certificate.
    /// </summary>
    public static readonly TimeSpan MaxConnectionAge = TimeSpan.FromMinutes(1);

    // The grace period after a key change. Long enough for all connections that use the old keys to be recycled.
    private static readonly TimeSpan KeyRotationGracePeriod = 2 * MaxConnectionAge;

    private volatile PeerKeys _keys = keys;
    private long _keysChangedAt = long.MinValue;

    /// <summary>The keys for new connections.</summary>
    public PeerKeys Keys
    {
        get => _keys;
        set
        {
            Volatile.Write(ref _keysChangedAt, time.GetTimestamp());
            _keys = value;
        }
    }

    /// <summary>
    /// True for a grace period after a key change, during which connections accepted with the old keys can continue.
    /// </summary>
    internal bool IsInKeyRotationGracePeriod =>
        Volatile.Read(ref _keysChangedAt) is not long.MinValue and var at
        && time.GetElapsedTime(at) < KeyRotationGracePeriod;

    /// <summary>Returns the TLS options for an incoming connection.</summary>
    public SslServerAuthenticationOptions CreateServerOptions()
    {
        var keys = Keys;
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = keys.OwnCertificate,
            ClientCertificateRequired = true,
            CertificateChainPolicy = keys.TrustPolicy,
            RemoteCertificateValidationCallback = ValidateRemoteCertificate,

            // Disabled because a peer does not present its certificate again in a resumed session.
            AllowTlsResume = false,
        };
    }

    /// <summary>Returns the TLS options for an outgoing connection.</summary>
    public SslClientAuthenticationOptions CreateClientOptions()
    {
        var keys = Keys;
        return new SslClientAuthenticationOptions
        {
            TargetHost = "sched",
            ClientCertificateContext = keys.OwnCertificate,
            CertificateChainPolicy = keys.TrustPolicy,
            RemoteCertificateValidationCallback = ValidateRemoteCertificate,
            AllowTlsResume = false,
        };
    }

    // A certificate names a node, not a host, so ignore host name mismatches.
    private bool ValidateRemoteCertificate(
        object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (certificate is not null
            && (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None)
        {
            return true;
        }

        var expired = chain?.ChainElements.Select(static element => element.Certificate).FirstOrDefault(
            each => each.NotAfter < time.GetUtcNow());
        return expired is null ? false : throw new CertificateExpiredException(expired);
    }
}
