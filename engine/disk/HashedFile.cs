using System.Buffers;
using System.IO.Hashing;

namespace Sched.Store.Disk;

/// <summary>A file and its content hash, used to detect corruption later.</summary>
/// <param name="Path">The path relative to a base directory, with forward slashes on every system.</param>
/// <param name="Length">How many bytes the hash covers. The file may be longer: some files are appended to.</param>
/// <param name="Hash">The XxHash3 hash of the covered bytes.</param>
public sealed record HashedFile(string Path, long Length, ulong Hash)
{
    private const int ReadBufferBytes = 1 << 18;

    /// <summary>Reads a file and computes its hash.</summary>
    /// <param name="directory">The directory to which the result's path is relative.</param>
    /// <param name="path">The file.</param>
    /// <param name="length">How many bytes to read; null for the whole file.</param>
    public static HashedFile FromFile(string directory, string path, long? length = null)
    {
        var count = length ?? new FileInfo(path).Length;
        return new HashedFile(GetRelativePath(directory, path), count, ComputeHash(path, count, null));
    }

    /// <summary>Returns a file's path in the form of <see cref="Path"/>, so that backups are portable.</summary>
    public static string GetRelativePath(string directory, string path) =>
        System.IO.Path.GetRelativePath(directory, path).Replace(System.IO.Path.DirectorySeparatorChar, '/');

    /// <summary>Whether a path from another machine could lead out of its base directory.</summary>
    public static bool EscapesBaseDirectory(string path) =>
        System.IO.Path.IsPathRooted(path) || path.Split('/', '\\').Contains("..");

    /// <summary>Compares the file with its hash.</summary>
    /// <param name="directory">The directory to which <see cref="Path"/> is relative.</param>
    /// <param name="onRead">Called with the size of each block read. It may block to throttle the read.</param>
    /// <exception cref="IOException">The file is corrupt or missing; the message names it.</exception>
    public void Verify(string directory, Action<int>? onRead = null)
    {
        var path = System.IO.Path.Combine(directory, Path);
        if (ComputeHash(path, Length, onRead) != Hash)
        {
            throw new IOException($"'{path}' is corrupt: its first {Length} bytes have changed.");
        }
    }

    private static ulong ComputeHash(string path, long length, Action<int>? onRead)
    {
        using var file = CheckedFile.OpenRead(path);
        var hash = new XxHash3();
        var block = ArrayPool<byte>.Shared.Rent(ReadBufferBytes);
        try
        {
            for (var position = 0L; position < length;)
            {
                var wanted = (int)Math.Min(block.Length, length - position);
                var read = RandomAccess.Read(file, block.AsSpan(0, wanted), position);
                if (read == 0)
                {
                    throw new IOException($"'{path}' is corrupt: it ends at {position} of {length} bytes.");
                }

                hash.Append(block.AsSpan(0, read));
                position += read;
                onRead?.Invoke(read);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(block);
        }

        return hash.GetCurrentHashAsUInt64();
    }
}
