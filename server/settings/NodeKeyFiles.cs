using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Sched.Raft;
using Sched.Server.Platform;

namespace Sched.Server.Settings;

/// <summary>The peer authentication files: either the cluster secret, or a CA, certificate and key.</summary>
internal sealed record NodeKeyFiles
{
    public string? Secret { get; init; }

    /// <summary>The CA certificates that sign node certificates.</summary>
    public string? Authority { get; init; }

    public string? Certificate { get; init; }

    public string? Key { get; init; }

    /// <summary>Whether any key file is configured. If none is, nodes communicate on loopback only.</summary>
    public bool AreNamed => Named.Any();

    /// <summary>True if the secret is generated in the data directory on first startup.</summary>
    public bool IsOwn { get; init; }

    private IEnumerable<string> Named => new[] { Secret, Authority, Certificate, Key }.OfType<string>();

    /// <summary>Loads this node's keys from the current file contents.</summary>
    /// <exception cref="InvalidDataException">
    /// The files cannot be used. The message says why and what to do.
    /// </exception>
    [SuppressMessage("Reliability", "CA2000", Justification = "The keys hold the certificate as long as it is used.")]
    public PeerKeys Load(string nodeId)
    {
        if (Secret is not null)
        {
            return Named.Count() == 1
                ? PeerKeys.FromSecrets(ReadSecrets(Secret), nodeId)
                : throw new InvalidDataException(
                    $"--{SettingKeys.SecretFile} generates its own certificates: omit --{SettingKeys.NodeCa}, "
                    + $"--{SettingKeys.NodeCert} and --{SettingKeys.NodeKey}.");
        }

        if (Authority is null || Certificate is null || Key is null)
        {
            throw new InvalidDataException(
                $"--{SettingKeys.NodeCa}, --{SettingKeys.NodeCert} and --{SettingKeys.NodeKey} must be "
                + "given together.");
        }

        PrivateFile.Read(SettingKeys.NodeKey, Key);
        var own = new CertificateFiles(SettingKeys.NodeCert, Certificate, SettingKeys.NodeKey, Key);
        return own.FindError() is { } error
            ? throw new InvalidDataException(error)
            : PeerKeys.FromCertificates(own.Load(), own.LoadChain(), ReadAuthorities(Authority));
    }

    /// <summary>The cluster secrets, current secret first.</summary>
    public byte[][] ReadSecrets() => ReadSecrets(Secret!);

    /// <summary>Starts watching the files for changes.</summary>
    public FileChangeDetector Watch() => new([.. Named]);

    private static byte[][] ReadSecrets(string path) =>
        SecretAuthority.ParseSecrets(PrivateFile.Read(SettingKeys.SecretFile, path)) ?? throw new InvalidDataException(
            $"--{SettingKeys.SecretFile}: '{path}' must contain one or two secrets, one per line. "
            + "Generate one with: schedctl cluster secret");

    private static X509Certificate2Collection ReadAuthorities(string path)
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
