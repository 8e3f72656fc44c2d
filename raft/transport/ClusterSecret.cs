using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Sched.Raft;

/// <summary>
/// The secret shared by all nodes of a cluster. A CA key is derived from it, so each node can issue its own certificate
/// and verify its peers'.
/// </summary>
public static class ClusterSecret
{
    /// <summary>
    /// Certificates derived from the secret are validated against this fixed time, so that a wrong clock cannot
    /// invalidate them. They only prove knowledge of the secret, so expiry is irrelevant.
    /// </summary>
    public static readonly DateTime FixedCertValidationTime = new(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    /// <summary>Issues a node certificate, signed by the cluster CA.</summary>
    internal static X509Certificate2 IssueNodeCertificate(X509Certificate2 authority, string nodeId)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={nodeId}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(
            authority.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Single()));
        using var certificate = request.Create(
            authority, SecretAuthority.ValidFrom, SecretAuthority.ValidUntil, RandomNumberGenerator.GetBytes(16));
        return certificate.CopyWithPrivateKey(key);
    }

    /// <summary>Derives the key that encrypts cluster settings.</summary>
    public static SettingsKey DeriveSettingsKey(byte[] secret)
    {
        var hash = SHA256.HashData(Encoding.ASCII.GetBytes($"{Convert.ToHexStringLower(secret)}\n"));
        var key = HKDF.DeriveKey(
            HashAlgorithmName.SHA256, secret, SecretAuthority.SecretBytes, salt: null, [.. "sched group settings"u8]);
        return new SettingsKey(Convert.ToHexStringLower(hash, 0, SettingsKey.FingerprintBytes), key);
    }
}
