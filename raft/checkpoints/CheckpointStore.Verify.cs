using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>Verifies the checkpoints of a stopped node.</summary>
internal sealed partial class CheckpointStore
{
    /// <summary>Reports that the process exited while it was changing the checkpoints.</summary>
    public static DataDirFault Interrupted(string dataDirectory) => new(
        $"The checkpoints in '{dataDirectory}' were being changed when the process exited, so they were not verified. "
        + "Start the node once, then verify again.",
        IsFatal: false);

    /// <summary>Verifies the file hashes of both checkpoints without loading them.</summary>
    /// <exception cref="InvalidDataException">The file that names the checkpoints is corrupt.</exception>
    public IEnumerable<DataDirFault> FindFaults()
    {
        var (latest, previous) = CurrentCheckpoints.Read(IsInstalling ? InstallingPath : _currentPath);
        if (IsInstalling || File.Exists(OpeningPath))
        {
            return [Interrupted(_dataDirectory)];
        }

        var latestErrors = ErrorsOf(latest);
        var previousErrors = latest == previous ? latestErrors : ErrorsOf(previous);

        // A start falls back only if it notices the corruption, and it does not read all of a large checkpoint.
        var isFatal = latestErrors.Length > 0
            && (previousErrors.Length > 0 || TryRun(() => ReadVerified(latest), out _));
        return latestErrors.Union(previousErrors).Select(error => new DataDirFault(error, isFatal));
    }

    private string[] ErrorsOf(CheckpointId checkpoint)
    {
        HashedFile[] files = [];
        if (!checkpoint.IsNone
            && !TryRun(() => files = FilesOf(CheckpointManifest.Read(DirectoryOf(checkpoint))), out var manifestError))
        {
            return [manifestError!.Message];
        }

        return
        [
            .. files.Select(file => TryRun(() => file.Verify(_dataDirectory), out var error) ? null : error!.Message)
                .OfType<string>(),
        ];
    }
}
