using Sched.Store.Disk;
using Sched.Wire.Format;

namespace Sched.Server.Storage;

/// <summary>
/// Stores the extents of one snapshot. An extent that the previous snapshot had stays in its segment, unless most of
/// that segment is unused. The others go into new segments.
/// </summary>
internal sealed class SegmentWriter : IDisposable
{
    private const int MaxSegmentBytes = 64 << 20;

    // Smaller segments are written again, so that files do not pile up. A small state thus shares nothing with its
    // previous checkpoint, and survives the corruption of any one file.
    private const int MinSharedSegmentBytes = 8 << 20;

    private const int NotUsedYet = -1;
    private const int NotShared = -2;

    private readonly string _dataDirectory;
    private readonly SegmentIndex _previous;
    private readonly Func<string, ThrottledStream> _createFile;

    // For each segment of the previous snapshot, its number in this snapshot.
    private readonly int[] _newNumbers;
    private ThrottledStream? _openFile;
    private int _openNumber;

    /// <param name="dataDirectory">The data directory.</param>
    /// <param name="previous">The extents that are on disk.</param>
    /// <param name="isIntact">Whether a segment may be shared, as far as corruption is concerned.</param>
    /// <param name="createFile">Creates the file with a path.</param>
    public SegmentWriter(
        string dataDirectory, SegmentIndex previous, Func<HashedFile, bool> isIntact,
        Func<string, ThrottledStream> createFile)
    {
        (_dataDirectory, _previous, _createFile) = (dataDirectory, previous, createFile);
        Index = new SegmentIndex(previous.ExtentCount + (previous.ExtentCount / 8));
        var minBytes = StorageTestHooks.MinSharedSegmentBytes ?? MinSharedSegmentBytes;
        _newNumbers =
        [
            .. previous.Files.Select((file, number) =>
                file.Length >= minBytes && previous.IsMostlyUsed(number) && isIntact(file) ? NotUsedYet : NotShared),
        ];
    }

    /// <summary>The snapshot's segments and extents. Complete after <see cref="CloseSegment"/>.</summary>
    public SegmentIndex Index { get; }

    /// <summary>How many more bytes fit on the disk.</summary>
    public required long AvailableBytes { get; set; }

    /// <exception cref="IOException">The extent does not fit on the disk.</exception>
    public ExtentReference Write(ReadOnlySpan<byte> extent)
    {
        var hash = SegmentIndex.Hash(extent);
        var reference = _previous.TryFind(hash, out var old) && _newNumbers[old.Segment] != NotShared
            ? old with { Segment = Share(old.Segment) }
            : Append(extent);
        Index.AddExtent(hash, reference);
        return reference;
    }

    /// <summary>Syncs and closes the segment that is being written, if any.</summary>
    public void CloseSegment()
    {
        using var file = _openFile;
        _openFile = null;
        if (file is not null)
        {
            file.Flush();
            CheckedFile.FsyncPath(Path.Combine(_dataDirectory, SegmentIndex.DirectoryName));
            Index.Files[_openNumber] = file.GetWrittenFile(_dataDirectory);
        }
    }

    public void Dispose() => _openFile?.Dispose();

    private int Share(int oldNumber)
    {
        ref var number = ref _newNumbers[oldNumber];
        return number = number == NotUsedYet ? Index.AddSegment(_previous.Files[oldNumber]) : number;
    }

    private ExtentReference Append(ReadOnlySpan<byte> extent)
    {
        if ((AvailableBytes -= extent.Length) < 0)
        {
            throw new IOException("The next checkpoint does not fit on the disk, so the log grows. Free disk space.");
        }

        if (_openFile?.Length + extent.Length > MaxSegmentBytes)
        {
            CloseSegment();
        }

        var file = _openFile ?? OpenSegment();
        var reference = ExtentReference.Create(_openNumber, (int)file.Length, extent);
        file.Write(extent);
        return reference;
    }

    // The name is random, because nodes exchange segments.
    private ThrottledStream OpenSegment()
    {
        var directory = Path.Combine(_dataDirectory, SegmentIndex.DirectoryName);
        if (!Directory.Exists(directory))
        {
            Directory.CreateDirectory(directory);
            CheckedFile.FsyncPath(_dataDirectory);
        }

        _openFile = _createFile(Path.Combine(directory, $"{Guid.NewGuid():N}"));
        _openNumber = Index.AddSegment(_openFile.GetWrittenFile(_dataDirectory));
        return _openFile;
    }
}
