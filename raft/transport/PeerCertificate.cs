using System.Security.Cryptography.X509Certificates;

namespace Sched.Raft;

/// <summary>The certificate that a peer presented on a connection.</summary>
public sealed class PeerCertificate
{
    private readonly PeerTls _tls;
    private readonly X509Certificate2 _certificate;
    private volatile PeerTrust? _cachedTrust;

    private sealed record PeerTrust(PeerKeys Keys, bool IsTrusted);

    /// <param name="tls">Provides this node's current keys, which can be rotated.</param>
    /// <param name="certificate">The other node's certificate.</param>
    public PeerCertificate(PeerTls tls, X509Certificate2 certificate)
    {
        (_tls, _certificate) = (tls, certificate);
        SubjectNames =
        [
            certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false),
            .. certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(
                static names => names.EnumerateDnsNames()),
        ];
    }

    /// <summary>
    /// False once a key rotation has invalidated the certificate and the grace period for the peer to reconnect has
    /// passed.
    /// </summary>
    public bool IsTrusted
    {
        get
        {
            var keys = _tls.Keys;
            if (_cachedTrust is not { } last || last.Keys != keys)
            {
                _cachedTrust = last = new PeerTrust(keys, keys.IsCertificateTrusted(_certificate));
            }

            return last.IsTrusted || _tls.IsInKeyRotationGracePeriod;
        }
    }

    public IReadOnlyList<string> SubjectNames { get; }

    /// <summary>
    /// True if the certificate is derived from the cluster secret. Its holder can then issue any other node's
    /// certificate, whereas an external CA vouches only for the names.
    /// </summary>
    public bool IsFromClusterSecret => _tls.Keys.IsFromClusterSecret;

    /// <summary>
    /// True if the certificate belongs to the given node. A secret-derived certificate must contain the node ID. An
    /// externally issued certificate must contain the node name, because the ID is unknown when it is issued.
    /// </summary>
    public bool BelongsToNode(string nodeId, string name) => SubjectNames.Contains(IsFromClusterSecret ? nodeId : name);

    public override string ToString() => string.Join(", ", SubjectNames.Distinct());
}
