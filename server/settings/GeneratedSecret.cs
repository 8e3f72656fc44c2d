using System.Security.Cryptography;
using System.Text;
using Sched.Server.Platform;
using Sched.Store.Disk;

namespace Sched.Server.Settings;

/// <summary>
/// The cluster secret that a single node generates in its data directory. Nodes added later get a copy of the file
/// through --secret-file.
/// </summary>
internal static class GeneratedSecret
{
    public static string GetPath(string dataDirectory) => Path.Combine(dataDirectory, "secret");

    /// <summary>Generates the secret on first startup.</summary>
    /// <exception cref="InvalidDataException">The existing file is unusable.</exception>
    public static void CreateIfMissing(string dataDirectory)
    {
        var path = GetPath(dataDirectory);
        if (!File.Exists(path))
        {
            var secret = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(SecretAuthority.SecretBytes));
            CheckedFile.WriteAtomically(path, Encoding.ASCII.GetBytes($"{secret}\n"));
        }

        ValidateFile(dataDirectory);
    }

    /// <summary>Checks the file, if there is one. It is not replaced, because clients and settings need it.</summary>
    /// <exception cref="InvalidDataException">The file is unusable. The message says what to do.</exception>
    public static void ValidateFile(string dataDirectory)
    {
        var path = GetPath(dataDirectory);
        if (File.Exists(path) && SecretAuthority.ParseSecrets(PrivateFile.Read(SettingKeys.SecretFile, path)) is null)
        {
            throw new InvalidDataException(
                $"'{path}' is corrupt: it holds no cluster secret. No job is lost. Copy the secret from another node "
                + "or from your records. Otherwise delete the file: the node generates a new secret, and you must "
                + "give clients the new CA and configure notifications and single sign-on again.");
        }
    }
}
