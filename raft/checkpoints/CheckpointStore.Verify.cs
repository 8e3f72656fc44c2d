using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>Verifies the checkpoints of a stopped node.</summary>
internal sealed partial class CheckpointStore
{
    /// <summary>Reports that the process exited while it was changing the checkpoints.</summary>
    public static DataDirFault CreateInterruptedFault(string dataDirectory) => new(
        $"The checkpoints in '{dataDirectory}' were being changed when the process exited, so they were not verified. "
        + "Start the node once, then verify again.",
        IsFatal: false);

    /// <summary>Verifies the file hashes of both checkpoints without loading them.</summary>
    /// <exception cref="InvalidDataException">The file that names the checkpoints is corrupt.</exception>
    public IEnumerable<DataDirFault> FindFaults()
    {
        var (latest, previous) = CurrentCheckpoints.Read(IsInstalling ? InstallingMarkerPath : _currentFilePath);
        if (IsInstalling || File.Exists(OpeningMarkerPath))
        {
            return [CreateInterruptedFault(_dataDirectory)];
        }

        var latestErrors = FindFileErrors(latest);
        var previousErrors = latest == previous ? latestErrors : FindFileErrors(previous);

        // A start falls back only if it notices the corruption, and it does not read all of a large checkpoint.
        var isFatal = latestErrors.Length > 0
            && (previousErrors.Length > 0 || TryRunIo(() => ReadVerifiedManifest(latest), out _));
        return latestErrors.Union(previousErrors).Select(error => new DataDirFault(error, isFatal));
    }

    private string[] FindFileErrors(CheckpointId checkpoint)
    {
        HashedFile[] files = [];
        if (!checkpoint.IsNone
            && !TryRunIo(() => files = GetFiles(CheckpointManifest.Read(GetDirectory(checkpoint))),
                out var manifestError))
        {
            return [manifestError!.Message];
        }

        return
        [
            .. files.Select(file => TryRunIo(() => file.Verify(_dataDirectory), out var error) ? null : error!.Message)
                .OfType<string>(),
        ];
    }
}
