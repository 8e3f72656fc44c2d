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

    /// <summary>The name of the file that lists the checkpoints in use.</summary>
    public const string CurrentFileName = "CURRENT";

    private readonly string _dataDirectory;
    private readonly string _checkpointsDirectory;
    private readonly string _currentFilePath;
    private readonly IReadOnlyList<ICheckpointPart> _parts;
    private readonly ILogger _logger;

    // The manifests of the retained checkpoints. Concurrent because the threads that serve downloads to other nodes
    // also read it.
    private readonly ConcurrentDictionary<CheckpointId, CheckpointManifest> _manifestsById = [];
    private volatile CurrentCheckpoints _currentCheckpoints = CurrentCheckpoints.None;
    private volatile bool _isFrozen;

    public CheckpointStore(string dataDirectory, IReadOnlyList<ICheckpointPart> parts, ILogger logger)
    {
        _dataDirectory = dataDirectory;
        _checkpointsDirectory = Path.Combine(dataDirectory, DirectoryName);
        _currentFilePath = Path.Combine(dataDirectory, CurrentFileName);
        _parts = parts;
        _logger = logger;
    }

    /// <summary>Deletes all checkpoints of a node that is not started yet.</summary>
    public static void DeleteAll(string dataDirectory)
    {
        File.Delete(Path.Combine(dataDirectory, CurrentFileName));
        DeleteDirectory(Path.Combine(dataDirectory, DirectoryName));
    }

    /// <summary>The content of the file CURRENT.</summary>
    public CurrentCheckpoints Current => _currentCheckpoints;

    /// <summary>Names the corrupt file that the last checkpoint attempt has found; null if it found none.</summary>
    public string? LastCorruption { get; private set; }

    /// <summary>The path of the file CURRENT.</summary>
    public string CurrentFilePath => _currentFilePath;

    public string GetDirectory(CheckpointId checkpoint) =>
        Path.Combine(_checkpointsDirectory, checkpoint.DirectoryName);

    /// <summary>Loads the latest checkpoint into the parts. If it is corrupt, loads the previous one.</summary>
    public CheckpointId LoadLatest()
    {
        Directory.CreateDirectory(_checkpointsDirectory);
        CheckedFile.FsyncPath(_dataDirectory);
        FinishInstallation();
        var current = CurrentCheckpoints.Read(_currentFilePath);
        if (!TryLoad(current.Latest, out var error))
        {
            current = FallBackToPrevious(current, error);
        }

        LoadPreviousManifest(current.Previous);
        _currentCheckpoints = current;
        DeleteObsoleteFiles();
        return current.Latest;
    }

    /// <summary>
    /// Writes and commits a checkpoint whose state has already been captured. The steps are ordered so that
    /// <see cref="LoadLatest"/> finds a usable state after a crash between any two of them.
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
                part.DiscardCapturedState();
            }

            throw;
        }

        var (latest, previous) = _currentCheckpoints;
        var next = new CurrentCheckpoints(pending.Id, isPreviousInUse() ? previous : latest);
        next.Write(_currentFilePath);
        _currentCheckpoints = next;
        DeleteObsoleteFiles();
    }

    /// <summary>
    /// Prevents any further checkpoint from being committed. Call this when applying an entry fails, because the state
    /// may be partially updated.
    /// </summary>
    public void FreezeAfterFailure() => _isFrozen = true;

    /// <summary>Throws after <see cref="FreezeAfterFailure"/>.</summary>
    public void ThrowIfFrozen()
    {
        if (_isFrozen)
        {
            throw new InvalidOperationException("An entry could not be applied, so the state cannot be used.");
        }
    }

    /// <summary>
    /// Throws if the next checkpoint will not fit on disk. The estimate is the size of the latest checkpoint, excluding
    /// the files that checkpoints share.
    /// </summary>
    public void ThrowIfNoSpace(long freeBytes)
    {
        var directory = Path.Combine(DirectoryName, _currentCheckpoints.Latest.DirectoryName);
        var bytes = GetFiles(_currentCheckpoints.Latest).Where(file => Path.GetDirectoryName(file.Path) == directory)
            .Sum(static file => file.Length);
        if (bytes > freeBytes)
        {
            throw new IOException(
                "The next checkpoint does not fit on the disk, so the log grows. "
                + $"{DiskSpaceMessage.Format(bytes, freeBytes)}");
        }
    }

    /// <summary>Makes the next startup load a checkpoint from before the given entry.</summary>
    public void RollBackBeforeIndex(long index)
    {
        FreezeAfterFailure();
        if (_currentCheckpoints.Latest.Index < index)
        {
            return;
        }

        if (_currentCheckpoints.Previous.Index >= index)
        {
            throw new InvalidDataException($"No checkpoint from before entry {index} remains. Replace this node.");
        }

        new CurrentCheckpoints(_currentCheckpoints.Previous, _currentCheckpoints.Previous).Write(_currentFilePath);
    }

    /// <summary>The entries skipped before the latest checkpoint.</summary>
    public IReadOnlyList<SkipEntryRecord> SkippedEntries =>
        _manifestsById.TryGetValue(_currentCheckpoints.Latest, out var manifest) ? manifest.SkippedEntries : [];

    /// <summary>The files of a checkpoint; empty when the checkpoint has been replaced.</summary>
    public IReadOnlyList<HashedFile> GetFiles(CheckpointId checkpoint) =>
        _manifestsById.TryGetValue(checkpoint, out var manifest) ? GetFiles(manifest) : [];

    /// <summary>
    /// Looks up a file for another node to download. Returns it with its full path, or null if the checkpoint has been
    /// replaced or has no such file.
    /// </summary>
    public HashedFile? FindFile(long checkpointIndex, string path)
    {
        var id = _currentCheckpoints.Previous.Index == checkpointIndex
            ? _currentCheckpoints.Previous
            : _currentCheckpoints.Latest;
        var file = id.Index == checkpointIndex ? GetFiles(id).FirstOrDefault(file => file.Path == path) : null;
        return file is null ? null : file with { Path = Path.Combine(_dataDirectory, path) };
    }

    /// <summary>Opens the latest checkpoint's files. Must not run concurrently with a checkpoint write.</summary>
    public OpenCheckpoint OpenLatestFiles()
    {
        var latest = _currentCheckpoints.Latest;
        var manifest = _manifestsById[latest];
        var files = new List<(SafeFileHandle Handle, HashedFile File)>();
        try
        {
            foreach (var file in GetFiles(manifest))
            {
                files.Add((CheckedFile.OpenRead(Path.Combine(_dataDirectory, file.Path)), file));
            }
        }
        catch
        {
            files.ForEach(static file => file.Handle.Dispose());
            throw;
        }

        return new OpenCheckpoint(latest.Index, manifest.Encode(), files);
    }

    private HashedFile[] GetFiles(CheckpointManifest manifest) =>
        [.. _parts.SelectMany(part => part.GetFiles(manifest.GetPart(part)))];

    private CurrentCheckpoints FallBackToPrevious(CurrentCheckpoints current, Exception? error)
    {
        if (current.Latest == current.Previous)
        {
            throw new InvalidDataException(
                $"Checkpoint {current.Latest.Index} is corrupt, and this node has no older one: {error?.Message} "
                + "Replace this node.", error);
        }

        // CURRENT changes after everything has been read that can be read without writing. It must change before the
        // parts are opened, because that modifies files that the newer checkpoint depends on.
        var older = new CurrentCheckpoints(current.Previous, current.Previous);
        if (!TryLoad(older.Latest, out var olderError, Commit))
        {
            throw new InvalidDataException(
                $"Both checkpoints, {current.Latest.Index} and {current.Previous.Index}, are corrupt: "
                + $"{olderError?.Message} Replace this node.", olderError);
        }

        return older;

        void Commit()
        {
            older.Write(_currentFilePath);
            Log.FellBack(_logger, current.Latest.Index, current.Previous.Index, error);
        }
    }

    private bool TryLoad(CheckpointId checkpoint, out Exception? error, Action? beforeWrite = null)
    {
        error = null;
        if (checkpoint.IsNone)
        {
            beforeWrite?.Invoke();
            foreach (var part in _parts)
            {
                part.LoadState(null, null);
            }

            return true;
        }

        CheckpointManifest? manifest = null;
        if (!TryRunIo(() => manifest = Prefetch(checkpoint, waits: beforeWrite is not null), out error))
        {
            return false;
        }

        beforeWrite?.Invoke();
        return TryRunIo(
            () =>
            {
                foreach (var part in _parts)
                {
                    part.LoadState(manifest!.GetPart(part), GetDirectory(checkpoint));
                }

                _manifestsById[checkpoint] = manifest!;
            },
            out error);
    }

    private CheckpointManifest Prefetch(CheckpointId checkpoint, bool waits)
    {
        var manifest = ReadVerifiedManifest(checkpoint);
        foreach (var part in _parts)
        {
            part.PrefetchState(manifest.GetPart(part), GetDirectory(checkpoint));
            if (waits)
            {
                part.WaitForPrefetch();
            }
        }

        return manifest;
    }

    private static bool TryRunIo(Action read, out Exception? error)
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
    private void LoadPreviousManifest(CheckpointId previous)
    {
        if (previous.IsNone || _manifestsById.ContainsKey(previous))
        {
            return;
        }

        try
        {
            _manifestsById[previous] = CheckpointManifest.Read(GetDirectory(previous));
        }
        catch (IOException e)
        {
            Log.OlderIsCorrupt(_logger, previous.Index, e);
        }
    }

    private CheckpointManifest ReadManifest(CheckpointId checkpoint)
    {
        var directory = GetDirectory(checkpoint);
        var manifest = CheckpointManifest.Read(directory);
        return manifest.Id == checkpoint
            ? manifest
            : throw new IOException($"'{directory}' holds checkpoint {manifest.Id.Index} of term {manifest.Id.Term}.");
    }

    private CheckpointManifest ReadVerifiedManifest(CheckpointId checkpoint)
    {
        var manifest = ReadManifest(checkpoint);
        foreach (var part in _parts)
        {
            part.VerifyFiles(manifest.GetPart(part), GetDirectory(checkpoint));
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
