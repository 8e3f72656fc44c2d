using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Sched.Raft;
using Sched.Server.Platform;

namespace Sched.Server.Settings;

/// <summary>The peer authentication files: either the cluster secret, or a CA, certificate and key.</summary>
internal sealed record NodeKeyFiles
{
    public string? SecretPath { get; init; }

    /// <summary>The CA certificates that sign node certificates.</summary>
    public string? CaPath { get; init; }

    public string? CertificatePath { get; init; }

    public string? KeyPath { get; init; }

    /// <summary>Whether any key file is configured. If none is, nodes communicate on loopback only.</summary>
    public bool IsConfigured => ConfiguredPaths.Any();

    /// <summary>True if the secret is generated in the data directory on first startup.</summary>
    public bool IsSecretGenerated { get; init; }

    private IEnumerable<string> ConfiguredPaths =>
        new[] { SecretPath, CaPath, CertificatePath, KeyPath }.OfType<string>();

    /// <summary>Loads this node's keys from the current file contents.</summary>
    /// <exception cref="InvalidDataException">
    /// The files cannot be used. The message says why and what to do.
    /// </exception>
    [SuppressMessage("Reliability", "CA2000", Justification = "The keys hold the certificate as long as it is used.")]
    public PeerKeys LoadPeerKeys(string nodeId)
    {
        if (SecretPath is not null)
        {
            return ConfiguredPaths.Count() == 1
                ? PeerKeys.FromSecrets(ReadSecrets(SecretPath), nodeId)
                : throw new InvalidDataException(
                    $"--{SettingKeys.SecretFile} generates its own certificates: omit --{SettingKeys.NodeCa}, "
                    + $"--{SettingKeys.NodeCert} and --{SettingKeys.NodeKey}.");
        }

        if (CaPath is null || CertificatePath is null || KeyPath is null)
        {
            throw new InvalidDataException(
                $"--{SettingKeys.NodeCa}, --{SettingKeys.NodeCert} and --{SettingKeys.NodeKey} must be "
                + "given together.");
        }

        PrivateFile.Read(SettingKeys.NodeKey, KeyPath);
        var own = new CertificateFiles(SettingKeys.NodeCert, CertificatePath, SettingKeys.NodeKey, KeyPath);
        return own.FindError() is { } error
            ? throw new InvalidDataException(error)
            : PeerKeys.FromCertificates(own.Load(), own.LoadChain(), ReadCaCertificates(CaPath));
    }

    /// <summary>The cluster secrets, current secret first.</summary>
    public byte[][] ReadSecrets() => ReadSecrets(SecretPath!);

    /// <summary>Starts watching the files for changes.</summary>
    public FileChangeDetector CreateChangeDetector() => new([.. ConfiguredPaths]);

    private static byte[][] ReadSecrets(string path) =>
        SecretAuthority.ParseSecrets(PrivateFile.Read(SettingKeys.SecretFile, path)) ?? throw new InvalidDataException(
            $"--{SettingKeys.SecretFile}: '{path}' must contain one or two secrets, one per line. "
            + "Generate one with: schedctl cluster secret");

    private static X509Certificate2Collection ReadCaCertificates(string path)
    {
        var authorities = new X509Certificate2Collection();
        try
        {
            authorities.ImportFromPemFile(path);
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            throw new InvalidDataException($"--{SettingKeys.NodeCa}: '{path}' cannot be read: {e.Message}", e);
        }

        return authorities.Count > 0
            ? authorities
            : throw new InvalidDataException($"--{SettingKeys.NodeCa}: '{path}' contains no PEM certificate.");
    }
}
