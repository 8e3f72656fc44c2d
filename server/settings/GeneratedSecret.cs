using System.Security.Cryptography;
using System.Text;
using Sched.Store.Disk;

namespace Sched.Server.Settings;

/// <summary>
/// The cluster secret that a single node generates in its data directory. Nodes added later get a copy of the file
/// through --secret-file.
/// </summary>
internal static class GeneratedSecret
{
    public static string PathIn(string dataDirectory) => Path.Combine(dataDirectory, "secret");

    /// <summary>Generates the secret on first startup.</summary>
    public static void MakeIn(string dataDirectory)
    {
        var path = PathIn(dataDirectory);
        if (!File.Exists(path))
        {
            var secret = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(SecretAuthority.SecretBytes));
            CheckedFile.Replace(path, Encoding.ASCII.GetBytes($"{secret}\n"));
        }
    }
}
