using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Sched.Wire.Api;

/// <summary>
/// Decides which node certificates are trusted: those the system trusts, and those issued by CAs in the files that
/// <c>schedctl login</c> writes.
/// </summary>
public static class NodeTrust
{
    /// <summary>The environment variable that specifies a CA file.</summary>
    public const string Variable = "SCHED_CA_FILE";

    /// <summary>The path at which each node serves its CA certificate, which is public.</summary>
    public const string Path = "/ca.pem";

    /// <summary>The per-user file, in <see cref="UserConfigDirectory"/>.</summary>
    public const string FileName = "ca.pem";

    private const string OfMachine = "/etc/sched/ca.pem";

    /// <summary>
    /// Checks a node's certificate. The CA files are read on each call, so they may be changed while an application
    /// runs.
    /// </summary>
    public static bool Trusts(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors == SslPolicyErrors.None)
        {
            return true;
        }

        // A name mismatch is an error even if the CA is trusted.
        return errors == SslPolicyErrors.RemoteCertificateChainErrors && certificate is X509Certificate2 node
            && IsSignedBy(node, chain, ReadAuthorities());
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

    private static bool IsSignedBy(X509Certificate2 node, X509Chain? chain, X509Certificate2Collection authorities)
    {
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

    // Loads the CAs from the file in the environment variable, the per-user file and the machine-wide file.
    private static X509Certificate2Collection ReadAuthorities()
    {
        var authorities = new X509Certificate2Collection();
        var own = UserConfigDirectory.Find(Environment.GetEnvironmentVariable) is { } directory
            ? System.IO.Path.Combine(directory, FileName)
            : null;
        foreach (var file in new[] { Environment.GetEnvironmentVariable(Variable), own, OfMachine })
        {
            try
            {
                if (File.Exists(file))
                {
                    authorities.ImportFromPemFile(file);
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
            {
                // Skip an unreadable file. Another file may contain the required CA.
            }
        }

        return authorities;
    }
}
