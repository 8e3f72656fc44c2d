using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>
/// Keeps the latest and the previous checkpoint on disk. Startup loads the latest, and the log is retained from the
/// previous one. So if the latest is corrupt, the node can fall back and replay the log, and a slightly lagging
/// follower gets log entries instead of a whole checkpoint.
/// </summary>
internal sealed partial class CheckpointStore
{
    /// <summary>The directory of all checkpoints, inside the data directory.</summary>
    public const string DirectoryName = "checkpoints";

    /// <summary>The name of a file that exists while a checkpoint is being opened.</summary>
    public const string OpeningName = "OPENING";

    /// <summary>The name of the file that lists the checkpoints in use.</summary>
    public const string CurrentName = "CURRENT";

    private readonly string _dataDirectory;
    private readonly string _root;
    private readonly string _currentPath;
    private readonly IReadOnlyList<ICheckpointPart> _parts;
    private readonly ILogger _logger;

    // The manifests of the retained checkpoints. Concurrent because the threads that serve downloads to other nodes
    // also read it.
    private readonly ConcurrentDictionary<CheckpointId, CheckpointManifest> _manifests = [];
    private volatile CurrentCheckpoints _current = CurrentCheckpoints.None;
    private volatile bool _isFrozen;

    public CheckpointStore(string dataDirectory, IReadOnlyList<ICheckpointPart> parts, ILogger logger)
    {
        _dataDirectory = dataDirectory;
        _root = Path.Combine(dataDirectory, DirectoryName);
        _currentPath = Path.Combine(dataDirectory, CurrentName);
        _parts = parts;
        _logger = logger;
    }

    /// <summary>Deletes all checkpoints of a node that is not started yet.</summary>
    public static void Delete(string dataDirectory)
    {
        foreach (var name in new[] { CurrentName, OpeningName })
        {
            File.Delete(Path.Combine(dataDirectory, name));
        }

        DeleteDirectory(Path.Combine(dataDirectory, DirectoryName));
    }

    /// <summary>The content of the file CURRENT.</summary>
    public CurrentCheckpoints Current => _current;

    /// <summary>The path of the file CURRENT.</summary>
    public string PathOfCurrent => _currentPath;

    public string DirectoryOf(CheckpointId checkpoint) => Path.Combine(_root, checkpoint.Directory);

    /// <summary>Loads the latest checkpoint into the parts. If it is corrupt, loads the previous one.</summary>
    public CheckpointId Open()
    {
        Directory.CreateDirectory(_root);
        CheckedFile.FsyncPath(_dataDirectory);
        FinishInstallation();
        var current = CurrentCheckpoints.Read(_currentPath);
        FinishOpening(current);
        if (!TryLoad(current.Latest, out var error))
        {
            current = FallBack(current, error);
        }

        ReadPrevious(current.Previous);
        FinishOpening(current);
        _current = current;
        DeleteObsolete();
        return current.Latest;
    }

    /// <summary>
    /// Writes and commits a checkpoint whose state has already been captured. The steps are ordered so that
    /// <see cref="Open"/> finds a usable state after a crash between any two of them.
    /// </summary>
    /// <param name="pending">The checkpoint to write.</param>
    /// <param name="isPreviousInUse">
    /// Called after the files are written. Returns true to keep the previous checkpoint because another node is
    /// downloading it.
    /// </param>
    /// <param name="token">Cancels the checkpoint. The next one starts from the beginning.</param>
    public async Task WriteAsync(PendingCheckpoint pending, Func<bool> isPreviousInUse, CancellationToken token)
    {
        try
        {
            await WriteFilesAsync(pending, token).ConfigureAwait(false);
            ThrowIfFrozen();
        }
        catch (Exception e) when (e is not FsyncFailedException)
        {
            // Delete the incomplete files now, so that they do not fill the disk until the next attempt.
            DeleteCheckpoint(pending.Id);
            foreach (var part in _parts)
            {
                part.Abort();
            }

            throw;
        }

        var (latest, previous) = _current;
        var next = new CurrentCheckpoints(pending.Id, isPreviousInUse() ? previous : latest);
        next.Write(_currentPath);
        _current = next;
        DeleteObsolete();
    }

    /// <summary>
    /// Prevents any further checkpoint from being committed. Call this when applying an entry fails, because the state
    /// may be partially updated.
    /// </summary>
    public void Freeze() => _isFrozen = true;

    /// <summary>Throws after <see cref="Freeze"/>.</summary>
    public void ThrowIfFrozen()
    {
        if (_isFrozen)
        {
            throw new InvalidOperationException("An entry could not be applied, so the state cannot be used.");
        }
    }

    /// <summary>
    /// Throws if the next checkpoint will not fit on disk. The estimate is the size of the latest checkpoint, excluding
    /// the store's files, which checkpoints share.
    /// </summary>
    public void ThrowIfNoSpace(long space)
    {
        var directory = Path.Combine(DirectoryName, _current.Latest.Directory);
        var bytes = FilesOf(_current.Latest).Where(file => Path.GetDirectoryName(file.Path) == directory)
            .Sum(static file => file.Length);
        if (bytes > space)
        {
            throw new IOException(
                $"The next checkpoint does not fit on the disk, so the log grows. {DiskSpaceMessage.Of(bytes, space)}");
        }
    }

    /// <summary>Makes the next startup load a checkpoint from before the given entry.</summary>
    public void RollBackBefore(long index)
    {
        Freeze();
        if (_current.Latest.Index < index)
        {
            return;
        }

        if (_current.Previous.Index >= index)
        {
            throw new InvalidDataException($"No checkpoint from before entry {index} remains. Replace this node.");
        }

        new CurrentCheckpoints(_current.Previous, _current.Previous).Write(_currentPath);
    }

    /// <summary>The entries skipped before the latest checkpoint.</summary>
    public IReadOnlyList<SkipEntryRecord> SkippedEntries =>
        _manifests.TryGetValue(_current.Latest, out var manifest) ? manifest.SkippedEntries : [];

    /// <summary>The files of a checkpoint; empty when the checkpoint has been replaced.</summary>
    public IReadOnlyList<HashedFile> FilesOf(CheckpointId checkpoint) =>
        _manifests.TryGetValue(checkpoint, out var manifest) ? FilesOf(manifest) : [];

    /// <summary>
    /// Looks up a file for another node to download. Returns its path and the number of its bytes that belong to the
    /// checkpoint, or null if the checkpoint has been replaced or has no such file.
    /// </summary>
    public (string Path, long Length)? Find(long checkpointIndex, string path)
    {
        var id = _current.Previous.Index == checkpointIndex ? _current.Previous : _current.Latest;
        var file = id.Index == checkpointIndex ? FilesOf(id).FirstOrDefault(file => file.Path == path) : null;
        return file is null ? null : (Path.Combine(_dataDirectory, path), file.Length);
    }

    /// <summary>Opens the latest checkpoint's files. Must not run concurrently with a checkpoint write.</summary>
    public OpenCheckpoint OpenLatest()
    {
        var latest = _current.Latest;
        var manifest = _manifests[latest];
        var files = new List<(SafeFileHandle File, long Length)>();
        try
        {
            foreach (var file in FilesOf(manifest))
            {
                files.Add((CheckedFile.OpenRead(Path.Combine(_dataDirectory, file.Path)), file.Length));
            }
        }
        catch
        {
            files.ForEach(static file => file.File.Dispose());
            throw;
        }

        return new OpenCheckpoint(manifest.Encode(), files);
    }

    private HashedFile[] FilesOf(CheckpointManifest manifest) =>
        [.. _parts.SelectMany(part => part.FilesOf(manifest.Of(part)))];

    private string OpeningPath => Path.Combine(_dataDirectory, OpeningName);

    // Rewrites the manifests of the latest and the previous checkpoint, because opening a checkpoint modifies files
    // that the two may share. If the process crashes before this is done, the next startup finds the OPENING file and
    // repeats this step.
    private void FinishOpening(CurrentCheckpoints current)
    {
        if (!File.Exists(OpeningPath))
        {
            return;
        }

        if (!current.Latest.IsNone && CheckpointManifest.TryRead(DirectoryOf(current.Latest)) is { } opened)
        {
            foreach (var checkpoint in new[] { current.Latest, current.Previous }.Distinct())
            {
                if (CheckpointManifest.TryRead(DirectoryOf(checkpoint)) is { } manifest)
                {
                    _manifests[checkpoint] = manifest with
                    {
                        Parts = [.. _parts.Select(part => part.AfterOpening(manifest.Of(part), opened.Of(part)))],
                    };
                    var path = Path.Combine(DirectoryOf(checkpoint), CheckpointManifest.FileName);
                    CheckedFile.Replace(path, _manifests[checkpoint].Encode());
                }
            }
        }

        File.Delete(OpeningPath);
        CheckedFile.FsyncPath(_dataDirectory);
    }

    private CurrentCheckpoints FallBack(CurrentCheckpoints current, Exception? error)
    {
        if (current.Latest == current.Previous)
        {
            throw new InvalidDataException(
                $"Checkpoint {current.Latest.Index} is corrupt, and this node has no older one: {error?.Message} "
                + "Replace this node.", error);
        }

        // Update the CURRENT file first, because opening the older checkpoint modifies files that the newer checkpoint
        // depends on.
        var older = new CurrentCheckpoints(current.Previous, current.Previous);
        older.Write(_currentPath);
        Log.FellBack(_logger, current.Latest.Index, current.Previous.Index, error);
        if (!TryLoad(older.Latest, out error))
        {
            throw new InvalidDataException(
                $"Both checkpoints, {current.Latest.Index} and {current.Previous.Index}, are corrupt: {error?.Message} "
                + "Replace this node.", error);
        }

        return older;
    }

    private bool TryLoad(CheckpointId checkpoint, out Exception? error)
    {
        error = null;
        if (checkpoint.IsNone)
        {
            foreach (var part in _parts)
            {
                part.Open(null, null);
            }

            return true;
        }

        CheckpointManifest? manifest = null;
        if (!TryRun(() => manifest = ReadVerified(checkpoint), out error))
        {
            return false;
        }

        // A failure here indicates a bad disk, not a corrupt checkpoint, so let startup fail instead of falling back to
        // the older checkpoint.
        CheckedFile.Replace(OpeningPath, []);
        return TryRun(
            () =>
            {
                foreach (var part in _parts)
                {
                    part.Prepare(manifest!.Of(part), DirectoryOf(checkpoint));
                }

                foreach (var part in _parts)
                {
                    part.Open(manifest!.Of(part), DirectoryOf(checkpoint));
                }

                _manifests[checkpoint] = manifest!;
            },
            out error);
    }

    private static bool TryRun(Action read, out Exception? error)
    {
        try
        {
            read();
            error = null;
            return true;
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            error = e;
            return false;
        }
    }

    // A corrupt previous checkpoint does not prevent startup: the latest is loaded, and the next checkpoint replaces
    // the corrupt one.
    private void ReadPrevious(CheckpointId previous)
    {
        if (previous.IsNone || _manifests.ContainsKey(previous))
        {
            return;
        }

        try
        {
            _manifests[previous] = CheckpointManifest.Read(DirectoryOf(previous));
        }
        catch (IOException e)
        {
            Log.OlderIsCorrupt(_logger, previous.Index, e);
        }
    }

    private CheckpointManifest ReadVerified(CheckpointId checkpoint)
    {
        var directory = DirectoryOf(checkpoint);
        var manifest = CheckpointManifest.Read(directory);
        if (manifest.Id != checkpoint)
        {
            throw new IOException($"'{directory}' holds checkpoint {manifest.Id.Index} of term {manifest.Id.Term}.");
        }

        foreach (var part in _parts)
        {
            part.Verify(manifest.Of(part), directory);
        }

        return manifest;
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "Checkpoint {Latest} is corrupt. Starting from checkpoint {Previous}.")]
        public static partial void FellBack(ILogger logger, long latest, long previous, Exception? error);

        [LoggerMessage(2, LogLevel.Error,
            "The previous checkpoint {Previous} is corrupt. The next checkpoint will replace it.")]
        public static partial void OlderIsCorrupt(ILogger logger, long previous, Exception error);

        [LoggerMessage(3, LogLevel.Information, "Installed checkpoint {Index} from another node.")]
        public static partial void Installed(ILogger logger, long index);
    }
}
