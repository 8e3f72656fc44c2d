using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>Writes a checkpoint's files, and deletes files that no checkpoint needs.</summary>
internal sealed partial class CheckpointStore
{
    private async Task WriteFilesAsync(PendingCheckpoint pending, CancellationToken token)
    {
        DeleteCheckpoint(pending.Id);
        var temporary = GetTempDirectory(pending.Id);
        Directory.CreateDirectory(temporary);
        var manifest = await CompletePartsAsync(pending, temporary, token).ConfigureAwait(false);
        CheckedFile.WriteAtomically(Path.Combine(temporary, CheckpointManifest.FileName), manifest.Encode());
        CheckedFile.RenameDirectory(temporary, GetDirectory(pending.Id));
        VerifyNewCheckpoint(pending.Id);
        _manifestsById[pending.Id] = manifest;
    }

    // A corrupt checkpoint never replaces an intact one, from which a restart would rebuild the corrupt data. Otherwise
    // it is committed, because rejecting it would only make the log grow. Its hashes still reveal the corruption.
    private void VerifyNewCheckpoint(CheckpointId checkpoint)
    {
        if (TryRunIo(() => VerifyNewFiles(checkpoint), out var error))
        {
            LastCorruption = null;
            return;
        }

        var isRepairable = IsLoadable(_currentCheckpoints.Latest) || IsLoadable(_currentCheckpoints.Previous);
        LastCorruption = error!.Message + (isRepairable ? " Restart this node to rebuild the file from its log." : "");
        if (isRepairable)
        {
            throw new IOException(LastCorruption, error);
        }
    }

    private void VerifyNewFiles(CheckpointId checkpoint)
    {
        var manifest = ReadManifest(checkpoint);
        var previous = _manifestsById.GetValueOrDefault(_currentCheckpoints.Previous);
        foreach (var part in _parts)
        {
            part.VerifyNewFiles(manifest.GetPart(part), GetDirectory(checkpoint), previous?.GetPart(part));
        }
    }

    // Without a checkpoint, the log is complete.
    private bool IsLoadable(CheckpointId checkpoint) =>
        checkpoint.IsNone || TryRunIo(() => ReadVerifiedManifest(checkpoint), out _);

    private string GetTempDirectory(CheckpointId checkpoint) => GetDirectory(checkpoint) + ".tmp";

    private void DeleteCheckpoint(CheckpointId checkpoint)
    {
        _manifestsById.TryRemove(checkpoint, out _);
        DeleteDirectory(GetTempDirectory(checkpoint));
        DeleteDirectory(GetDirectory(checkpoint));
    }

    private async Task<CheckpointManifest> CompletePartsAsync(
        PendingCheckpoint pending, string directory, CancellationToken token)
    {
        var parts = new List<PartManifest>();
        foreach (var part in _parts)
        {
            var saved = await part.WriteStateAsync(directory, token).ConfigureAwait(false);
            FsyncPartFiles(saved);
            parts.Add(saved with
            {
                Files = [.. saved.Files.Select(file => MapToFinalPath(file, directory, pending.Id))],
            });
        }

        return new CheckpointManifest(
            pending.Id, pending.MembersVersion, pending.EncodedMembers, pending.StateDigest, parts)
        {
            SkippedEntries = pending.SkippedEntries,
        };
    }

    private HashedFile MapToFinalPath(HashedFile file, string directory, CheckpointId checkpoint)
    {
        var inDirectory = Path.GetRelativePath(directory, Path.Combine(_dataDirectory, file.Path));
        return inDirectory.StartsWith("..", StringComparison.Ordinal)
            ? file
            : file with
            {
                Path = HashedFile.GetRelativePath(_dataDirectory, Path.Combine(GetDirectory(checkpoint), inDirectory)),
            };
    }

    private void FsyncPartFiles(PartManifest part)
    {
        var directories = new HashSet<string>();
        foreach (var file in part.Files.Except(GetFiles(_currentCheckpoints.Latest)))
        {
            var path = Path.Combine(_dataDirectory, file.Path);
            CheckedFile.FsyncPath(path);
            directories.Add(Path.GetDirectoryName(path)!);
        }

        foreach (var directory in directories)
        {
            CheckedFile.FsyncPath(directory);
        }
    }

    // Deletes the files of replaced checkpoints. Call this only after the updated CURRENT file is on disk, because
    // until then a restart would load the old checkpoints.
    private void DeleteObsoleteFiles()
    {
        var (latest, previous) = _currentCheckpoints;
        foreach (var id in _manifestsById.Keys.Where(id => id != latest && id != previous).ToArray())
        {
            _manifestsById.TryRemove(id, out _);
        }

        // If a manifest is corrupt, there is no way to tell which files it references, so keep all files.
        var isPreviousKnown = previous.IsNone || _manifestsById.ContainsKey(previous);
        if (isPreviousKnown)
        {
            foreach (var part in _parts)
            {
                part.DeleteUnreferencedFiles([.. _manifestsById.Values.Select(manifest => manifest.GetPart(part))]);
            }
        }

        foreach (var directory in Directory.GetDirectories(_checkpointsDirectory))
        {
            var name = Path.GetFileName(directory);
            if (name != latest.DirectoryName && name != previous.DirectoryName)
            {
                DeleteDirectory(directory);
            }
        }
    }

    private static void DeleteDirectory(string directory)
    {
        if (Directory.Exists(directory))
        {
            Directory.Delete(directory, recursive: true);
        }
    }
}
