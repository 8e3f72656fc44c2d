using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Sched.Server.Platform;

namespace Sched.Server.Settings;

/// <summary>The files of a certificate and its private key.</summary>
/// <param name="CertificateSettingName">The setting that names the certificate.</param>
/// <param name="CertificatePath">The certificate's file. It may also contain the intermediate certificates.</param>
/// <param name="KeySettingName">The setting that names the key.</param>
/// <param name="KeyPath">The key's file.</param>
internal sealed record CertificateFiles(
    string CertificateSettingName, string CertificatePath, string KeySettingName, string KeyPath)
{
    /// <summary>The files of the API certificate that a node issues for itself.</summary>
    public static CertificateFiles ForSelfIssued(string dataDirectory) => new(
        SettingKeys.TlsCert, Path.Combine(dataDirectory, "api.pem"),
        SettingKeys.TlsKey, Path.Combine(dataDirectory, "api.key"));

    /// <summary>Validates the files. Returns an error message, or null if they are usable.</summary>
    public string? FindError()
    {
        if (PrivateFile.LooksLikeSecret(KeyPath))
        {
            return $"--{KeySettingName} {PrivateFile.FileNameRequiredMessage}";
        }

        if (!TryRead(CertificatePath, out var certificate))
        {
            return $"--{CertificateSettingName}: {certificate}";
        }

        if (!TryRead(KeyPath, out var key))
        {
            return $"--{KeySettingName}: {key}";
        }

        if (!CanLoadCertificate(() => X509Certificate2.CreateFromPem(certificate)))
        {
            return $"--{CertificateSettingName}: '{CertificatePath}' contains no PEM certificate "
                + "(-----BEGIN CERTIFICATE-----).";
        }

        if (!key.Contains("PRIVATE KEY-----", StringComparison.Ordinal))
        {
            return $"--{KeySettingName}: '{KeyPath}' contains no PEM private key (-----BEGIN PRIVATE KEY-----).";
        }

        if (key.Contains("ENCRYPTED", StringComparison.Ordinal))
        {
            return $"--{KeySettingName}: the key in '{KeyPath}' is encrypted. Provide it without a passphrase, "
                + "in a file that only schedd can read.";
        }

        return CanLoadCertificate(() => X509Certificate2.CreateFromPem(certificate, key))
            ? null
            : $"--{KeySettingName}: the key in '{KeyPath}' is corrupt, or it does not belong to the certificate in "
                + $"'{CertificatePath}'.";
    }

    /// <summary>Starts watching the files for changes.</summary>
    public FileChangeDetector CreateChangeDetector() => new([CertificatePath, KeyPath]);

    public X509Certificate2 Load() => X509Certificate2.CreateFromPemFile(CertificatePath, KeyPath);

    /// <summary>
    /// The intermediate certificates in the file, needed by clients that have only the root certificate.
    /// </summary>
    public X509Certificate2Collection LoadChain()
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPemFile(CertificatePath);
        return chain;
    }

    private static bool TryRead(string file, out string textOrError)
    {
        try
        {
            textOrError = File.ReadAllText(file);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            textOrError = $"'{file}' cannot be read: {e.Message}";
            return false;
        }
    }

    private static bool CanLoadCertificate(Func<X509Certificate2> load)
    {
        try
        {
            load().Dispose();
            return true;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            return false;
        }
    }
}
