using Sched.Store.Disk;

namespace Sched.Store;

/// <summary>Syncs the files of a checkpoint, and checks them later.</summary>
internal static class CheckpointFiles
{
    /// <summary>
    /// Syncs the given files and their parent directories. FASTER writes file contents through to disk, but does not
    /// sync directory entries or file lengths.
    /// </summary>
    public static void FsyncWithParents(string dir, IEnumerable<HashedFile> files)
    {
        var directories = new SortedSet<string>(StringComparer.Ordinal) { dir };
        foreach (var file in files)
        {
            CheckedFile.FsyncPath(Path.Combine(dir, file.Path));
            var parent = Path.GetDirectoryName(file.Path);
            while (parent is { Length: > 0 })
            {
                directories.Add(Path.Combine(dir, parent));
                parent = Path.GetDirectoryName(parent);
            }
        }

        foreach (var directory in directories)
        {
            CheckedFile.FsyncPath(directory);
        }
    }

    /// <summary>Verifies a checkpoint's files. Returns one message per problem.</summary>
    /// <param name="directory">The store's directory.</param>
    /// <param name="checkpoint">The checkpoint.</param>
    /// <param name="maxLogBytes">
    /// How many log bytes to verify by hash, newest segments first. If negative, only file lengths are checked.
    /// </param>
    /// <param name="maxOtherFileBytes">The size up to which other files are verified by hash.</param>
    public static IReadOnlyList<string> VerifyFiles(
        string directory, StoreCheckpoint checkpoint, long maxLogBytes, long maxOtherFileBytes)
    {
        var verifyHashes = maxLogBytes >= 0;
        var faults = new List<string>();
        foreach (var file in checkpoint.Files.OrderByDescending(file => StoreDirectory.ParseSegmentNumber(file.Path)))
        {
            var isLog = StoreDirectory.IsLogSegment(file.Path);
            var verifyHash = verifyHashes && file.Length <= (isLog ? maxLogBytes : maxOtherFileBytes);
            maxLogBytes -= isLog ? file.Length : 0;
            if (VerifyFile(directory, file, verifyHash) is { } fault)
            {
                faults.Add(fault);
            }
        }

        var names = checkpoint.Files.Select(file => file.Path).ToHashSet(StringComparer.Ordinal);
        faults.AddRange(
            from segment in StoreDirectory.ListSegments(checkpoint.LogBeginAddress, checkpoint.LogEndAddress)
            where !names.Contains(segment.Name)
            select $"The checkpoint does not list the required segment '{segment.Name}'.");
        return faults;
    }

    public static string DescribeCorruption(string path) =>
        $"'{path}' is corrupt: its content has changed since it was written.";

    /// <summary>Returns the problem with a file; null if there is none.</summary>
    public static string? VerifyFile(string directory, HashedFile file, bool verifyHash)
    {
        var path = Path.Combine(directory, file.Path);
        var info = new FileInfo(path);
        if (!info.Exists)
        {
            return $"'{path}' is missing.";
        }

        if (StoreDirectory.IsLogSegment(file.Path) ? info.Length < file.Length : info.Length != file.Length)
        {
            return $"'{path}' has {info.Length} bytes instead of {file.Length}.";
        }

        return file.IsKnownCorrupt || (verifyHash && HashedFile.FromFile(directory, path, file.Length) != file)
            ? DescribeCorruption(path)
            : null;
    }
}
