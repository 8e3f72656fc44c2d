using System.Security.Cryptography;

namespace Sched.Server.Platform;

/// <summary>Detects file changes. It stores only a hash, which does not reveal the contents.</summary>
internal sealed class FileChangeDetector(IReadOnlyList<string> files)
{
    private byte[] _lastContentHash = ComputeHash(files);

    /// <summary>Whether a file has changed since the last call, or since construction.</summary>
    public bool HasChanged()
    {
        var (before, now) = (_lastContentHash, ComputeHash(files));
        _lastContentHash = now;
        return !CryptographicOperations.FixedTimeEquals(before, now);
    }

    private static byte[] ComputeHash(IReadOnlyList<string> files) =>
        SHA256.HashData([.. files.SelectMany(ComputeHash)]);

    // A file that cannot be read counts as empty.
    private static byte[] ComputeHash(string file)
    {
        try
        {
            return SHA256.HashData(File.ReadAllBytes(file));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
