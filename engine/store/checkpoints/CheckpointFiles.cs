using Sched.Store.Disk;

namespace Sched.Store;

/// <summary>Syncs the files of a checkpoint, computes their hashes, and checks them later.</summary>
internal static class CheckpointFiles
{
    /// <summary>
    /// Hashes the log segments between two addresses. Segments are immutable below the log's tail, so the hashes of
    /// previously complete segments are reused.
    /// </summary>
    public static IEnumerable<HashedFile> DescribeLog(
        string directory, long begin, long final, IEnumerable<HashedFile> known)
    {
        var whole = known.Where(
            file => StoreDirectory.IsLogSegment(file.Path) && file.Length == StoreFormat.SegmentBytes)
            .ToDictionary(file => file.Path, StringComparer.Ordinal);
        foreach (var (name, start) in StoreDirectory.Segments(begin, final))
        {
            var length = Math.Min(final - start, StoreFormat.SegmentBytes);
            yield return whole.TryGetValue(name, out var file)
                ? file
                : HashedFile.Measure(directory, Path.Combine(directory, name), length);
        }
    }

    /// <summary>
    /// Refreshes a checkpoint's file hashes, rereading only the log segments from the given address onward.
    /// </summary>
    public static HashedFile[] Rehash(string directory, StoreCheckpoint checkpoint, long from) =>
    [
        .. checkpoint.Files.Select(file => StoreDirectory.SegmentOf(file.Path) >= from >> StoreFormat.SegmentBits
            ? HashedFile.Measure(directory, Path.Combine(directory, file.Path), file.Length)
            : file),
    ];

    /// <summary>Hashes the files of one FASTER log or index checkpoint.</summary>
    public static IEnumerable<HashedFile> DescribeToken(string directory, string tokenDirectory) =>
        Directory.GetFiles(tokenDirectory).Order(StringComparer.Ordinal)
            .Select(path => HashedFile.Measure(directory, path));

    /// <summary>
    /// Syncs the given files and their parent directories. FASTER writes file contents through to disk, but does not
    /// sync directory entries or file lengths.
    /// </summary>
    public static void Sync(string dir, IEnumerable<HashedFile> files)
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
    /// <param name="logBytesMax">
    /// How many log bytes to verify by hash, newest segments first. If negative, only file lengths are checked.
    /// </param>
    public static IReadOnlyList<string> FindFaults(string directory, StoreCheckpoint checkpoint, long logBytesMax)
    {
        var readsAny = logBytesMax >= 0;
        var faults = new List<string>();
        foreach (var file in checkpoint.Files.OrderByDescending(file => StoreDirectory.SegmentOf(file.Path)))
        {
            var isLog = StoreDirectory.IsLogSegment(file.Path);
            var isRead = readsAny && (!isLog || file.Length <= logBytesMax);
            logBytesMax -= isLog ? file.Length : 0;
            if (ErrorOf(directory, file, isRead) is { } fault)
            {
                faults.Add(fault);
            }
        }

        var names = checkpoint.Files.Select(file => file.Path).ToHashSet(StringComparer.Ordinal);
        faults.AddRange(
            from segment in StoreDirectory.Segments(checkpoint.BeginAddress, checkpoint.FinalAddress)
            where !names.Contains(segment.Name)
            select $"The checkpoint does not list the required segment '{segment.Name}'.");
        return faults;
    }

    private static string? ErrorOf(string directory, HashedFile file, bool isRead)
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

        return !isRead || HashedFile.Measure(directory, path, file.Length) == file
            ? null
            : $"'{path}' is corrupt: its content has changed since it was written.";
    }
}
