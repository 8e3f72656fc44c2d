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
    private const string MarkerFileName = "REMOVING";

    /// <summary>Schedules the removal. The process must exit; the next startup deletes the files.</summary>
    public static void ScheduleForNextStartup(string dataDirectory) =>
        CheckedFile.WriteAtomically(Path.Combine(dataDirectory, MarkerFileName), []);

    public static bool IsPending(string dataDirectory) => File.Exists(Path.Combine(dataDirectory, MarkerFileName));

    /// <summary>Cancels the removal, unless deletion has already started.</summary>
    public static void CancelIfNotStarted(string dataDirectory)
    {
        var marker = new FileInfo(Path.Combine(dataDirectory, MarkerFileName));
        if (marker is { Exists: true, Length: 0 })
        {
            marker.Delete();
            CheckedFile.FsyncPath(dataDirectory);
        }
    }

    /// <summary>Performs a scheduled removal. Call this before anything is opened.</summary>
    public static void RunIfScheduled(string dataDirectory, IReadOnlyList<ICheckpointPart> parts)
    {
        var marker = Path.Combine(dataDirectory, MarkerFileName);
        if (!File.Exists(marker))
        {
            return;
        }

        // A non-empty marker file means that deletion has started and can no longer be cancelled.
        CheckedFile.WriteAtomically(marker, [1]);
        LogRecovery.DeleteLog(dataDirectory);
        CheckpointStore.DeleteAll(dataDirectory);
        foreach (var part in parts)
        {
            part.DeleteExternalFiles();
        }

        CheckedFile.FsyncPath(dataDirectory);
        File.Delete(marker);
        CheckedFile.FsyncPath(dataDirectory);
    }
}
