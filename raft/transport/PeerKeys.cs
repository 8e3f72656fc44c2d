using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Sched.Raft;

/// <summary>This node's peer certificate, and the policy for verifying other nodes' certificates.</summary>
public sealed class PeerKeys
{
    private PeerKeys(SslStreamCertificateContext own, X509ChainPolicy trust) =>
        (OwnCertificate, TrustPolicy) = (own, trust);

    /// <summary>
    /// True if the certificates are derived from the cluster secret. Such certificates contain the node ID.
    /// </summary>
    internal bool IsFromClusterSecret { get; private init; }

    /// <summary>
    /// Keys for encrypting data that only this cluster's nodes may read. One is derived from each cluster secret, and
    /// the current key comes first. Empty if the certificates are issued externally.
    /// </summary>
    public IReadOnlyList<SettingsKey> SettingsEncryptionKeys { get; private init; } = [];

    /// <summary>When these keys expire. Null for secret-derived keys, which never do.</summary>
    public CertificateExpiry? Expiry { get; private init; }

    internal SslStreamCertificateContext OwnCertificate { get; }

    /// <summary>How the certificates of other nodes are checked.</summary>
    internal X509ChainPolicy TrustPolicy { get; }

    /// <summary>
    /// Issues a certificate from the first secret and accepts certificates from all given secrets, so a cluster can
    /// rotate its secret node by node.
    /// </summary>
    public static PeerKeys FromSecrets(IReadOnlyList<byte[]> secrets, string nodeId)
    {
        X509Certificate2Collection authorities = [.. secrets.Select(SecretAuthority.ForPeers)];
        var trust = CreateTrustPolicy(authorities);
        trust.VerificationTime = ClusterSecret.FixedCertValidationTime;
        return new PeerKeys(
            SslStreamCertificateContext.Create(
                ClusterSecret.IssueNodeCertificate(authorities[0], nodeId), additionalCertificates: null,
                offline: true),
            trust)
        {
            IsFromClusterSecret = true,
            SettingsEncryptionKeys = [.. secrets.Select(ClusterSecret.DeriveSettingsKey)],
        };
    }

    /// <summary>Uses externally issued certificates. Their validity periods are enforced.</summary>
    /// <param name="own">This node's certificate with its key.</param>
    /// <param name="intermediates">The intermediate certificates.</param>
    /// <param name="authorities">The CAs that sign node certificates.</param>
    public static PeerKeys FromCertificates(
        X509Certificate2 own, X509Certificate2Collection intermediates, X509Certificate2Collection authorities)
    {
        var trust = CreateTrustPolicy(authorities);
        trust.ExtraStore.AddRange(intermediates);
        return new PeerKeys(SslStreamCertificateContext.Create(own, intermediates, offline: true), trust)
        {
            Expiry = FindEarliestExpiry(own, trust),
        };
    }

    internal bool IsCertificateTrusted(X509Certificate2 certificate)
    {
        using var chain = new X509Chain { ChainPolicy = TrustPolicy.Clone() };
        return chain.Build(certificate);
    }

    // Finds the earliest expiry in the chain. A certificate is rejected as soon as any certificate in its chain
    // expires.
    private static CertificateExpiry FindEarliestExpiry(X509Certificate2 own, X509ChainPolicy trust)
    {
        using var chain = new X509Chain { ChainPolicy = trust.Clone() };
        chain.Build(own);
        var first = chain.ChainElements.MinBy(static element => element.Certificate.NotAfter)!.Certificate;
        return new CertificateExpiry(first.NotBefore, first.NotAfter, trust.CustomTrustStore.Contains(first));
    }

    private static X509ChainPolicy CreateTrustPolicy(X509Certificate2Collection authorities)
    {
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,

            // Disable downloads, or an untrusted certificate could make this node connect to any URL embedded in it.
            DisableCertificateDownloads = true,
        };
        trust.CustomTrustStore.AddRange(authorities);
        return trust;
    }
}
