using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Server.Platform;
using Sched.Store.Disk;

namespace Sched.Server.Storage;

/// <summary>The engine's part of a checkpoint: its <see cref="SnapshotFiles"/>.</summary>
internal sealed class EngineCheckpointPart(DataDirectory directory, EngineHost host) : ICheckpointPart
{
    private const string PartName = "engine";

    // Writing is no longer throttled once the snapshot's copy-on-write pages exceed this size.
    private const long MaxCopyOnWriteBytes = 256L << 20;

    private HostSnapshot? _snapshot;

    // Loads the engine's files in the background while the store is being opened, which takes longer.
    private Task<(LoadedState State, SegmentIndex Index)>? _loadTask;

    // The segments of the latest checkpoint, and of the one that is being written.
    private SegmentIndex _latestSegments = new();
    private SegmentIndex? _newSegments;

    public string Name => PartName;

    public MemoryBudget MemoryBudget { get; init; } = new(limitBytes: 0);

    public SnapshotFiles Files { get; init; } = new(directory.Path, host);

    /// <summary>
    /// Snapshots an empty state to warm up the JIT. Otherwise compiling the snapshot code would delay applying log
    /// entries during the first checkpoint.
    /// </summary>
    public static void WarmUpSnapshotCode()
    {
        using var empty = new EngineHost(new UnopenedStore());
        empty.WriteSnapshot(Stream.Null);
    }

    /// <summary>
    /// Modifies the engine state in a checkpoint, offline. If the manifest belongs to another checkpoint part, it is
    /// returned unchanged.
    /// </summary>
    public static PartManifest ModifyOffline(string dataDirectory, PartManifest saved, Action<JobEngine> change)
    {
        if (saved.Name != PartName)
        {
            return saved;
        }

        using var host = new EngineHost(new UnopenedStore());
        var files = new SnapshotFiles(dataDirectory, host);
        var (state, segments) = files.Load(saved.Files);
        host.SwapInState(state);
        host.RunLocked(change);
        var path = Path.Combine(dataDirectory, saved.Files[0].Path);
        var (changed, _) = files.Write(host.TakeSnapshot(), path, segments, static () => true, CancellationToken.None);
        return saved with { Files = changed };
    }

    /// <summary>Decodes a snapshot with little memory, and returns its rules; null for another part.</summary>
    /// <param name="dataDirectory">The data directory.</param>
    /// <param name="saved">A part of a checkpoint.</param>
    /// <param name="version">The version of schedd that has last used the checkpoint; null if it is unknown.</param>
    /// <exception cref="UnsupportedFormatException">The file is intact, but this build cannot decode it.</exception>
    public static Rules? CheckFormat(string dataDirectory, PartManifest saved, string? version)
    {
        if (saved is not { Name: PartName, Files: [var snapshot, ..] })
        {
            return null;
        }

        try
        {
            // An ordinary restart need not decode gigabytes twice.
            using var host = new EngineHost(new UnopenedStore());
            using var file = File.OpenRead(Path.Combine(dataDirectory, snapshot.Path));
            return host.VerifySnapshot(file, version == BuildInfo.Version ? EngineSection.Cluster : null);
        }
        catch (InvalidDataException e)
        {
            CheckpointFileCheck.Run(snapshot, dataDirectory);
            throw new UnsupportedFormatException(
                $"'{snapshot.Path}' is intact, but this build cannot decode it. Use the version that wrote it.", e);
        }
    }

    // Called between entries, so the snapshot holds exactly the state at this index.
    public void CaptureState(long index) => (_snapshot, _newSegments) = (host.TakeSnapshot(), null);

    public Task<PartManifest> WriteStateAsync(string checkpointDirectory, CancellationToken token)
    {
        using var snapshot = _snapshot ?? throw new InvalidOperationException("No checkpoint has been started.");
        _snapshot = null;
        (var files, _newSegments) = Files.Write(
            snapshot, Path.Combine(checkpointDirectory, CheckpointFileCheck.SnapshotFileName), _latestSegments,
            () => snapshot.CopyOnWriteBytes > MemoryBudget.ScaleToMemoryLimit(MaxCopyOnWriteBytes), token);
        return Task.FromResult(new PartManifest(Name, default, files));
    }

    // Releases the snapshot, which ends copy-on-write in the engine, and frees the space of its new segments.
    public void DiscardCapturedState()
    {
        _snapshot?.Dispose();
        Files.DeleteNewSegments(_newSegments ?? _latestSegments, _latestSegments);
        (_snapshot, _newSegments) = (null, null);
    }

    public void PrefetchState(PartManifest manifest, string checkpointDirectory)
    {
        DiscardLoadedState();
        _loadTask = Task.Run(() => Files.Load(manifest.Files));
    }

    public void WaitForPrefetch() => _loadTask?.GetAwaiter().GetResult();

    public void LoadState(PartManifest? manifest, string? checkpointDirectory)
    {
        (_latestSegments, _newSegments) = (new SegmentIndex(), null);

        // Without a checkpoint there is nothing to load. Opening the store has already reset the engine.
        if (manifest is not null)
        {
            var loading = _loadTask ?? throw new InvalidOperationException("The checkpoint is not being read.");
            _loadTask = null;
            (var state, _latestSegments) = loading.GetAwaiter().GetResult();
            host.SwapInState(state);
            directory.EnsureClusterIdMatches(host.Read(static engine => engine.ClusterId));
        }
    }

    public void VerifyFiles(PartManifest manifest, string checkpointDirectory)
    {
        foreach (var file in manifest.Files)
        {
            file.Verify(directory.Path);
        }
    }

    public void VerifyNewFiles(PartManifest manifest, string checkpointDirectory, PartManifest? previous)
    {
        // Nothing to do: WriteStateAsync has read the new files back from the disk.
    }

    public IReadOnlyList<HashedFile> GetFiles(PartManifest manifest) => manifest.Files;

    public void CloseState()
    {
        // Nothing to do: the engine is reset when the store's checkpoint part is closed.
    }

    // A new checkpoint has been committed, or one has been loaded.
    public void DeleteUnreferencedFiles(IReadOnlyList<PartManifest> kept)
    {
        (_latestSegments, _newSegments) = (_newSegments ?? _latestSegments, null);
        SnapshotFiles.DeleteSegmentsExcept(directory.Path, kept.SelectMany(static manifest => manifest.Files));
    }

    public void DeleteExternalFiles() => SnapshotFiles.DeleteSegmentsExcept(directory.Path, []);

    // Frees the loaded engine state after a checkpoint's store fails to open. Otherwise there may not be enough memory
    // to load another checkpoint.
    private void DiscardLoadedState()
    {
        var loading = _loadTask;
        _loadTask = null;
        try
        {
            loading?.GetAwaiter().GetResult().State.Dispose();
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            // The state is being discarded, so a failure to load it does not matter.
        }
    }
}
