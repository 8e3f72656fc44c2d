using System.Security.Cryptography;

namespace Sched.JepsenStyle.Durability;

internal static class DirectoryDigest
{
    /// <summary>Returns a text that is equal for two directories if they have the same names and contents.</summary>
    public static string Compute(string directory) => string.Join(
        '\n',
        Directory.EnumerateFileSystemEntries(directory, "*", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal)
            .Select(path => $"{Path.GetRelativePath(directory, path)} {(File.Exists(path) ? HashFile(path) : "/")}"));

    private static string HashFile(string path)
    {
        using var file = File.OpenRead(path);
        return Convert.ToHexString(SHA256.HashData(file));
    }
}
