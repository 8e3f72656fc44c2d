using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>Writes a checkpoint's files, and deletes files that no checkpoint needs.</summary>
internal sealed partial class CheckpointStore
{
    private async Task WriteFilesAsync(PendingCheckpoint pending, CancellationToken token)
    {
        DeleteCheckpoint(pending.Id);
        var temporary = TempDirectoryOf(pending.Id);
        Directory.CreateDirectory(temporary);
        var manifest = await CompletePartsAsync(pending, temporary, token).ConfigureAwait(false);
        CheckedFile.Replace(Path.Combine(temporary, CheckpointManifest.FileName), manifest.Encode());
        CheckedFile.RenameDirectory(temporary, DirectoryOf(pending.Id));
        _manifests[pending.Id] = ReadVerified(pending.Id);
    }

    private string TempDirectoryOf(CheckpointId checkpoint) => DirectoryOf(checkpoint) + ".tmp";

    private void DeleteCheckpoint(CheckpointId checkpoint)
    {
        _manifests.TryRemove(checkpoint, out _);
        DeleteDirectory(TempDirectoryOf(checkpoint));
        DeleteDirectory(DirectoryOf(checkpoint));
    }

    private async Task<CheckpointManifest> CompletePartsAsync(
        PendingCheckpoint pending, string directory, CancellationToken token)
    {
        var parts = new List<PartManifest>();
        foreach (var part in _parts)
        {
            var saved = await part.CompleteAsync(directory, token).ConfigureAwait(false);
            Fsync(saved);
            parts.Add(saved with { Files = [.. saved.Files.Select(file => AfterRename(file, directory, pending.Id))] });
        }

        return new CheckpointManifest(pending.Id, pending.MembersVersion, pending.Members, pending.Digest, parts)
        {
            SkippedEntries = pending.SkippedEntries,
        };
    }

    private HashedFile AfterRename(HashedFile file, string directory, CheckpointId checkpoint)
    {
        var inDirectory = Path.GetRelativePath(directory, Path.Combine(_dataDirectory, file.Path));
        return inDirectory.StartsWith("..", StringComparison.Ordinal)
            ? file
            : file with
            {
                Path = HashedFile.RelativePath(_dataDirectory, Path.Combine(DirectoryOf(checkpoint), inDirectory)),
            };
    }

    private void Fsync(PartManifest part)
    {
        var directories = new HashSet<string>();
        foreach (var file in part.Files)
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
    private void DeleteObsolete()
    {
        var (latest, previous) = _current;
        foreach (var id in _manifests.Keys.Where(id => id != latest && id != previous).ToArray())
        {
            _manifests.TryRemove(id, out _);
        }

        // If a manifest is corrupt, there is no way to tell which files it references, so keep all files.
        var isPreviousKnown = previous.IsNone || _manifests.ContainsKey(previous);
        if (isPreviousKnown)
        {
            foreach (var part in _parts)
            {
                part.Release([.. _manifests.Values.Select(manifest => manifest.Of(part))]);
            }
        }

        foreach (var directory in Directory.GetDirectories(_root))
        {
            var name = Path.GetFileName(directory);
            if (name != latest.Directory && name != previous.Directory)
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
