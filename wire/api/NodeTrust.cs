using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Sched.Wire.Api;

/// <summary>
/// Decides which node certificates one client trusts. The first of these sources that exists is the only one used: the
/// client's CA file, the file in <see cref="Variable"/>, and the CA that <c>schedctl login</c> stored for the client's
/// endpoints. Without any, the client trusts the system's CAs and <c>/etc/sched/ca.pem</c>.
/// </summary>
/// <param name="caFile">The client's CA file; null or empty if it has none.</param>
/// <param name="endpoints">The client's configured endpoints. Their CA also applies to the leader they name.</param>
/// <param name="variable">Reads an environment variable.</param>
public sealed class NodeTrust(string? caFile, IReadOnlyList<string> endpoints, Func<string, string?> variable)
{
    /// <summary>The environment variable that specifies a CA file.</summary>
    public const string Variable = "SCHED_CA_FILE";

    /// <summary>The path at which each node serves its CA certificate, which is public.</summary>
    public const string Path = "/ca.pem";

    private const string OfMachine = "/etc/sched/ca.pem";

    /// <summary>
    /// Checks a node's certificate. The CA files are read on each call, so they may be changed while an application
    /// runs.
    /// </summary>
    public bool Trusts(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        try
        {
            var own = (string.IsNullOrEmpty(caFile) ? variable(Variable) : caFile) is { Length: > 0 } file
                ? File.ReadAllText(file)
                : LoginAuthorities.Find(variable)?.Read(endpoints) is { Length: > 0 } stored ? stored : null;
            if (own is null && errors == SslPolicyErrors.None)
            {
                return true;
            }

            var authorities = new X509Certificate2Collection();
            authorities.ImportFromPem(own ?? File.ReadAllText(OfMachine));
            return IsIssuedBy(authorities, certificate, chain, errors);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            // A missing or unreadable file vouches for no node.
            return false;
        }
    }

    /// <summary>
    /// Returns a message with the certificate's names and the fix if it is not for the host that the client connected
    /// to; otherwise null.
    /// </summary>
    public static string? DescribeNameMismatch(X509Certificate? certificate, SslPolicyErrors errors)
    {
        if (!errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) || certificate is not X509Certificate2 node)
        {
            return null;
        }

        var names = node.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(
            static each => each.EnumerateDnsNames().Concat(each.EnumerateIPAddresses().Select(static ip => $"{ip}")));
        return $"The node's certificate is not for this host name, but for {string.Join(", ", names)}. Use one of "
            + "these names, or add the host name to the nodes' --tls-san setting.";
    }

    /// <summary>Whether a certificate is for the requested host, and from one of these CAs.</summary>
    public static bool IsIssuedBy(
        X509Certificate2Collection authorities, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors is not (SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateChainErrors)
            || certificate is not X509Certificate2 node)
        {
            return false;
        }

        using var own = new X509Chain();
        own.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        own.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        own.ChainPolicy.DisableCertificateDownloads = true;
        own.ChainPolicy.ApplicationPolicy.Add(new Oid("1.3.6.1.5.5.7.3.1", "Server Authentication"));
        own.ChainPolicy.CustomTrustStore.AddRange(authorities);
        foreach (var element in chain?.ChainElements ?? Enumerable.Empty<X509ChainElement>())
        {
            own.ChainPolicy.ExtraStore.Add(element.Certificate);
        }

        return own.Build(node);
    }

    /// <summary>
    /// Returns the fingerprint shown to users: the SHA-256 of the CA's public key. It covers the key rather than the
    /// certificate, because each node creates a different CA certificate for the same key.
    /// </summary>
    public static string FingerprintOf(X509Certificate2 authority)
    {
        ArgumentNullException.ThrowIfNull(authority);
        var hash = Convert.ToHexStringLower(SHA256.HashData(authority.PublicKey.ExportSubjectPublicKeyInfo()));
        return string.Join('-', hash.Chunk(8).Select(static part => new string(part)));
    }
}
