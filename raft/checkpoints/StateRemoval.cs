using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>
/// Deletes this node's state to make room for a checkpoint download when the disk cannot hold both. The vote, the
/// member list and the downloaded files are kept.
/// </summary>
internal static class StateRemoval
{
    // A marker file that exists until the removal is complete. If it exists at startup, the remaining files are
    // deleted.
    private const string MarkerName = "REMOVING";

    /// <summary>Schedules the removal. The process must exit; the next startup deletes the files.</summary>
    public static void Begin(string dataDirectory) => CheckedFile.Replace(Path.Combine(dataDirectory, MarkerName), []);

    public static bool IsPending(string dataDirectory) => File.Exists(Path.Combine(dataDirectory, MarkerName));

    /// <summary>Cancels the removal, unless deletion has already started.</summary>
    public static void Cancel(string dataDirectory)
    {
        var marker = new FileInfo(Path.Combine(dataDirectory, MarkerName));
        if (marker is { Exists: true, Length: 0 })
        {
            marker.Delete();
            CheckedFile.FsyncPath(dataDirectory);
        }
    }

    /// <summary>Performs a scheduled removal. Call this before anything is opened.</summary>
    public static void Finish(string dataDirectory, IReadOnlyList<ICheckpointPart> parts)
    {
        var marker = Path.Combine(dataDirectory, MarkerName);
        if (!File.Exists(marker))
        {
            return;
        }

        // A non-empty marker file means that deletion has started and can no longer be cancelled.
        CheckedFile.Replace(marker, [1]);
        LogRecovery.DeleteLog(dataDirectory);
        CheckpointStore.Delete(dataDirectory);
        foreach (var part in parts)
        {
            part.Delete();
        }

        CheckedFile.FsyncPath(dataDirectory);
        File.Delete(marker);
        CheckedFile.FsyncPath(dataDirectory);
    }
}
