using System.IO.Hashing;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Store.Disk;

namespace Sched.Server.Storage;

/// <summary>
/// Writes and loads the files of the engine's snapshots: one in the checkpoint's directory, and the segments to which
/// it refers. A manifest lists them in that order.
/// </summary>
internal sealed class SnapshotFiles(string dataDirectory, EngineHost host)
{
    // The Raft log shares the disk. Below feature level 3, all of a large state must be written each time.
    private const long BytesPerSecond = 50L << 20;
    private const long LargeSnapshotBytesPerSecond = 200L << 20;
    private const long LargeSnapshotThresholdBytes = 1L << 30;

    /// <summary>Whether a corrupt file has been found, so that segments must be verified before sharing them.</summary>
    public Func<bool> IsCorruptionKnown { get; init; } = static () => false;

    /// <summary>Returns how many bytes a snapshot may add to the disk.</summary>
    public Func<long> GetAvailableBytes { get; init; } = static () => long.MaxValue;

    /// <summary>Loads a snapshot into a second engine, on any thread.</summary>
    public (LoadedState State, SegmentIndex Index) Load(HashedFile[] files)
    {
        using var file = File.OpenRead(Path.Combine(dataDirectory, files[0].Path));
        using var segments = new SegmentReader(dataDirectory, files[1..]);
        return (host.LoadState(file, segments.Read), segments.Index);
    }

    /// <summary>Writes a snapshot, releases it, and reads the new files back from the disk.</summary>
    /// <param name="snapshot">The snapshot, which this disposes.</param>
    /// <param name="path">The file in the checkpoint's directory.</param>
    /// <param name="previous">The snapshot whose segments it may share.</param>
    /// <param name="isUrgent">Returns true when writing should no longer be throttled.</param>
    /// <param name="token">Cancels the writing.</param>
    /// <returns>The files for the manifest, and the index for the next snapshot.</returns>
    /// <exception cref="InvalidDataException">The snapshot cannot be read back.</exception>
    public (HashedFile[] Files, SegmentIndex Index) Write(
        HostSnapshot snapshot, string path, SegmentIndex previous, Func<bool> isUrgent, CancellationToken token)
    {
        var rate = snapshot.MayReferToExtents || snapshot.SizeBytes <= LargeSnapshotThresholdBytes
            ? BytesPerSecond
            : LargeSnapshotBytesPerSecond;
        HashedFile written;
        using var segments = new SegmentWriter(dataDirectory, previous, IsIntact, Create)
        {
            AvailableBytes = GetAvailableBytes(),
        };
        try
        {
            using (snapshot)
            using (var file = Create(path))
            {
                snapshot.WriteTo(file, snapshot.MayReferToExtents ? segments.Write : null);
                file.Flush();
                written = file.GetWrittenFile(dataDirectory);
            }

            segments.CloseSegment();
            ReadBack(path, segments.Index.Files.Except(previous.Files), rate, token);
            return ([written, .. segments.Index.Files], segments.Index);
        }
        catch (Exception e) when (e is not FsyncFailedException)
        {
            segments.Dispose();
            DeleteNewSegments(segments.Index, previous);
            throw;
        }

        ThrottledStream Create(string name) => ThrottledStream.Create(name, rate, isUrgent, token);
    }

    /// <summary>Deletes the segments that a failed checkpoint has added to those of the previous snapshot.</summary>
    public void DeleteNewSegments(SegmentIndex failed, SegmentIndex previous)
    {
        foreach (var file in failed.Files.Except(previous.Files))
        {
            File.Delete(Path.Combine(dataDirectory, file.Path));
        }
    }

    /// <summary>Deletes all segments that are not among these files.</summary>
    public static void DeleteSegmentsExcept(string dataDirectory, IEnumerable<HashedFile> files)
    {
        var directory = Path.Combine(dataDirectory, SegmentIndex.DirectoryName);
        var kept = files.Select(static file => Path.GetFileName(file.Path)).ToHashSet();
        foreach (var path in Directory.Exists(directory) ? Directory.GetFiles(directory) : [])
        {
            if (!kept.Contains(Path.GetFileName(path)))
            {
                File.Delete(path);
            }
        }
    }

    // The state is in memory, so a snapshot that does not share a corrupt segment repairs it.
    private bool IsIntact(HashedFile segment) =>
        !IsCorruptionKnown() || CheckpointFileCheck.FindProblem(segment, dataDirectory) is null;

    // Committing this checkpoint deletes an older one.
    private void ReadBack(string path, IEnumerable<HashedFile> newSegments, long rate, CancellationToken token)
    {
        try
        {
            using var file = ThrottledStream.OpenRead(path, rate, token);
            host.VerifySnapshot(file);
            foreach (var segment in newSegments)
            {
                var hash = new XxHash3();
                using var input = ThrottledStream.OpenRead(Path.Combine(dataDirectory, segment.Path), rate, token);
                hash.Append(input);
                if (hash.GetCurrentHashAsUInt64() != segment.Hash)
                {
                    throw new InvalidDataException($"'{segment.Path}' has changed since it was written.");
                }
            }
        }
        catch (Exception e) when (e is InvalidDataException or UnsupportedFormatException)
        {
            throw new InvalidDataException(
                $"The new checkpoint was written but cannot be read: {e.Message} Older checkpoints are kept, and "
                + "the log grows. If this happens again only on this node, its disk is failing: replace the node. "
                + "If it happens on every node, it is a bug: please report it.", e);
        }
    }
}
