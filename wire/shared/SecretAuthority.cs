using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Sched;

/// <summary>
/// Derives certificate authorities (CAs) from a cluster secret. Everyone who has the secret derives the same key, so
/// nodes need no shared certificate file, and <c>schedctl</c> can print the CA before the cluster exists.
/// </summary>
public static class SecretAuthority
{
    /// <summary>The length of a cluster secret: this many random bytes, written as hexadecimal digits.</summary>
    public const int SecretBytes = 32;

    // The current secret and, during a rotation, one more.
    private const int MaxSecrets = 2;

    /// <summary>The start of each derived CA's validity.</summary>
    public static DateTimeOffset ValidFrom => DateTimeOffset.UnixEpoch;

    /// <summary>The date that means "no expiration" (RFC 5280, section 4.1.2.5).</summary>
    public static DateTimeOffset ValidUntil { get; } = new(9999, 12, 31, 23, 59, 59, TimeSpan.Zero);

    /// <summary>Parses a secret file: one or two secrets, one per line. Returns null if it is invalid.</summary>
    public static byte[][]? ParseSecrets(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var lines = text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return lines.Length is 1 or MaxSecrets
            && lines.All(static line => line.Length == 2 * SecretBytes && line.All(char.IsAsciiHexDigit))
            ? [.. lines.Select(Convert.FromHexString)]
            : null;
    }

    /// <summary>Derives the CA that signs the certificates with which nodes authenticate each other.</summary>
    public static X509Certificate2 ForPeers(byte[] secret) => Derive(secret, "sched group");

    /// <summary>
    /// Derives the CA that signs API certificates. It has a separate key, so an API certificate cannot pass as a
    /// member's.
    /// </summary>
    public static X509Certificate2 ForApi(byte[] secret) => Derive(secret, "sched api");

    private static X509Certificate2 Derive(byte[] secret, string name)
    {
        var number = HKDF.DeriveKey(
            HashAlgorithmName.SHA256, secret, SecretBytes, salt: null, Encoding.ASCII.GetBytes($"{name} authority"));

        // Clear the top bit to keep the key below the curve's order, which starts with 32 one bits.
        number[0] &= 0x7f;
        using var key = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = number });
        var id = SHA256.HashData(key.ExportSubjectPublicKeyInfo());
        var request = new CertificateRequest(
            $"CN={name} {Convert.ToHexStringLower(id.AsSpan(0, 4))}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(
            X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(id.AsSpan(0, 20), false));
        return request.CreateSelfSigned(ValidFrom, ValidUntil);
    }
}
