using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.Store.Disk;

namespace Sched.Server.Tls;

/// <summary>
/// Issues the API certificate when none is configured and clients are remote. Its CA is derived from the cluster
/// secret, so all nodes share it and clients need only one CA.
/// </summary>
internal sealed class SelfIssuedCertificate(string dataDirectory, NodeSettings settings, TimeProvider time)
{
    // Some clients reject certificates that are valid for longer than 398 days.
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(90);
    private static readonly TimeSpan RenewBeforeExpiry = TimeSpan.FromDays(30);
    private static readonly TimeSpan RenewalCheckInterval = TimeSpan.FromMinutes(1);

    private readonly FileChangeDetector _secretChangeDetector = settings.NodeKeys.CreateChangeDetector();
    private long _lastCheckTimestamp;

    // Stays true until the files are written, which fails while the disk is full.
    private bool _hasSecretChanged;

    /// <summary>The CA certificate that clients need.</summary>
    public static string GetCaCertificatePath(string dataDirectory) => Path.Combine(dataDirectory, "ca.pem");

    /// <summary>
    /// Reissues the certificate if it is about to expire, or if the machine's addresses or the cluster secret have
    /// changed.
    /// </summary>
    public void RenewIfNeeded(X509Certificate2 current)
    {
        // Reissue whenever the secret file changes, even if the certificate is still valid, so that ca.pem also
        // includes the CA of a newly added secret.
        _hasSecretChanged |= _secretChangeDetector.HasChanged();
        if (!_hasSecretChanged && time.GetElapsedTime(_lastCheckTimestamp) < RenewalCheckInterval)
        {
            return;
        }

        _lastCheckTimestamp = time.GetTimestamp();
        var now = time.GetUtcNow();
        var names = BuildSubjectAltNames(settings).RawData;
        if (_hasSecretChanged || current.NotAfter - now < RenewBeforeExpiry || current.NotBefore > now
            || !current.Extensions.Any(extension => extension.RawData.SequenceEqual(names)))
        {
            Issue();
            _hasSecretChanged = false;
        }
    }

    /// <summary>Issues a certificate for this machine's current addresses.</summary>
    public void Issue()
    {
        var now = time.GetUtcNow();

        // During secret rotation, clients need both CAs.
        X509Certificate2[] authorities = [.. settings.NodeKeys.ReadSecrets().Select(SecretAuthority.ForApi)];
        var authority = authorities[0];
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN=sched node {settings.Name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(BuildSubjectAltNames(settings));
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, critical: true));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(
            authority.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Single()));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(
            [new Oid("1.3.6.1.5.5.7.3.1", "Server Authentication")], critical: false));

        // Backdate the certificate, because client clocks may be behind.
        using var certificate = request.Create(
            authority, now - TimeSpan.FromDays(1), now + Lifetime, RandomNumberGenerator.GetBytes(16));
        var files = CertificateFiles.ForSelfIssued(dataDirectory);
        WritePemFile(
            GetCaCertificatePath(dataDirectory),
            string.Join('\n', authorities.Select(static each => each.ExportCertificatePem())));
        WritePemFile(files.KeyPath, key.ExportPkcs8PrivateKeyPem());
        WritePemFile(files.CertificatePath, certificate.ExportCertificatePem());
        Array.ForEach(authorities, static each => each.Dispose());
    }

    private static void WritePemFile(string path, string text) =>
        CheckedFile.WriteAtomically(path, Encoding.ASCII.GetBytes($"{text}\n"));

    private static X509Extension BuildSubjectAltNames(NodeSettings settings)
    {
        var names = new SubjectAlternativeNameBuilder();
        string[] hosts =
            [ParseHost(settings.AdvertisedAddress), Dns.GetHostName(), "localhost", .. settings.ExtraCertificateNames];
        foreach (var host in hosts.Where(static host => !IPAddress.TryParse(host, out _)).Distinct())
        {
            names.AddDnsName(new IdnMapping().GetAscii(host));
        }

        foreach (var address in hosts.Select(static host => IPAddress.TryParse(host, out var address) ? address : null)
            .OfType<IPAddress>().Append(settings.ApiEndPoint.Address).Concat(GetMachineAddresses()).Distinct()
            .OrderBy(static address => $"{address}", StringComparer.Ordinal))
        {
            names.AddIpAddress(address);
        }

        return names.Build();
    }

    private static string ParseHost(string address) => address[..address.LastIndexOf(':')].Trim('[', ']');

    public static IEnumerable<IPAddress> GetMachineAddresses() => NetworkInterface.GetAllNetworkInterfaces()
        .SelectMany(static each => each.GetIPProperties().UnicastAddresses).Select(static each => each.Address)
        .Select(static address => address.IsIPv6LinkLocal ? new IPAddress(address.GetAddressBytes()) : address);
}
