using System.Diagnostics.CodeAnalysis;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Server.Platform;
using Sched.Store.Disk;

namespace Sched.Server.Storage;

/// <summary>The engine's part of a checkpoint: one file in the checkpoint directory.</summary>
internal sealed class EngineCheckpointPart(DataDirectory directory, EngineHost host) : ICheckpointPart
{
    private const string FileName = CheckpointFileCheck.SnapshotFileName;
    private const string PartName = "engine";

    // Snapshot writes are throttled because the Raft log shares the disk. Throttling stops once the snapshot's
    // copy-on-write pages exceed this size.
    private const long MaxCopyOnWriteBytes = 256L << 20;
    private const long WriteBytesPerSecond = 50L << 20;
    private const long LargeSnapshotBytesPerSecond = 200L << 20;
    private const long LargeSnapshotThresholdBytes = 1L << 30;

    private HostSnapshot? _snapshot;

    // Loads the engine's file in the background while the store is being opened, which takes longer.
    private Task<LoadedState>? _loadTask;

    public string Name => PartName;

    public MemoryBudget MemoryBudget { get; init; } = new(limitBytes: 0);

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
    [SuppressMessage("ApiDesign", "RS0030", Justification = "The directory is retired until it is complete.")]
    public static PartManifest ModifyOffline(string dataDirectory, PartManifest saved, Action<JobEngine> change)
    {
        if (saved.Name != PartName)
        {
            return saved;
        }

        var path = Path.Combine(dataDirectory, saved.Files[0].Path);
        using var host = new EngineHost(new UnopenedStore());
        using (var old = File.OpenRead(path))
        {
            host.RestoreSnapshot(old);
        }

        host.RunLocked(change);
        using (var changed = File.Create(path))
        {
            host.WriteSnapshot(changed);
            changed.Flush();
            CheckedFile.Fsync(changed.SafeFileHandle, path);
        }

        var file = HashedFile.FromFile(dataDirectory, path);
        CheckpointFileCheck.Run(file, dataDirectory);
        return saved with { Files = [file] };
    }

    /// <summary>Decodes a snapshot with little memory, and returns its rules; null for another part.</summary>
    /// <param name="dataDirectory">The data directory.</param>
    /// <param name="saved">A part of a checkpoint.</param>
    /// <param name="version">The version of schedd that has last used the checkpoint; null if it is unknown.</param>
    /// <exception cref="UnsupportedFormatException">The file is intact, but this build cannot decode it.</exception>
    public static Rules? CheckFormat(string dataDirectory, PartManifest saved, string? version)
    {
        if (saved is not { Name: PartName, Files: [var snapshot] })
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
    public void CaptureState(long index) => _snapshot = host.TakeSnapshot();

    public Task<PartManifest> WriteStateAsync(string checkpointDirectory, CancellationToken token)
    {
        var path = Path.Combine(checkpointDirectory, FileName);
        var (file, bytesPerSecond) = WriteSnapshotFile(path, token);
        VerifySnapshotFile(path, bytesPerSecond, token);
        return Task.FromResult(new PartManifest(Name, default, [file]));
    }

    // Releases the snapshot, which ends copy-on-write in the engine.
    public void DiscardCapturedState()
    {
        _snapshot?.Dispose();
        _snapshot = null;
    }

    public void PrefetchState(PartManifest manifest, string checkpointDirectory)
    {
        DiscardLoadedState();
        _loadTask = Task.Run(() =>
        {
            using var file = File.OpenRead(Path.Combine(checkpointDirectory, FileName));
            return host.LoadState(file);
        });
    }

    public void WaitForPrefetch() => _loadTask?.GetAwaiter().GetResult();

    public void LoadState(PartManifest? manifest, string? checkpointDirectory)
    {
        // Without a checkpoint there is nothing to load. Opening the store has already reset the engine.
        if (manifest is not null)
        {
            var loading = _loadTask ?? throw new InvalidOperationException("The checkpoint is not being read.");
            _loadTask = null;
            host.SwapInState(loading.GetAwaiter().GetResult());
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
        // Nothing to do: WriteStateAsync has read the snapshot back from the disk, and checked its checksums.
    }

    public IReadOnlyList<HashedFile> GetFiles(PartManifest manifest) => manifest.Files;

    public void CloseState()
    {
        // Nothing to do: the engine is reset when the store's checkpoint part is closed.
    }

    public void DeleteUnreferencedFiles(IReadOnlyList<PartManifest> kept)
    {
        // The file is deleted together with the checkpoint's directory.
    }

    // Frees the loaded engine state after a checkpoint's store fails to open. Otherwise there may not be enough memory
    // to load another checkpoint.
    private void DiscardLoadedState()
    {
        var loading = _loadTask;
        _loadTask = null;
        try
        {
            loading?.GetAwaiter().GetResult().Dispose();
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            // The state is being discarded, so a failure to load it does not matter.
        }
    }

    // Writes the snapshot. Returns the file, and the rate limit that was used.
    private (HashedFile File, long BytesPerSecond) WriteSnapshotFile(string path, CancellationToken token)
    {
        using var snapshot = _snapshot ?? throw new InvalidOperationException("No checkpoint has been started.");
        _snapshot = null;
        var bytesPerSecond =
            snapshot.SizeBytes > LargeSnapshotThresholdBytes ? LargeSnapshotBytesPerSecond : WriteBytesPerSecond;
        using var file = ThrottledStream.Create(
            path,
            bytesPerSecond,
            () => snapshot.CopyOnWriteBytes > MemoryBudget.ScaleToMemoryLimit(MaxCopyOnWriteBytes),
            token);
        snapshot.WriteTo(file);
        file.Flush();
        return (file.GetWrittenFile(directory.Path), bytesPerSecond);
    }

    // Verifies that the new snapshot can be read back, because committing this checkpoint deletes an older one.
    private void VerifySnapshotFile(string path, long bytesPerSecond, CancellationToken token)
    {
        try
        {
            using var file = ThrottledStream.OpenRead(path, bytesPerSecond, token);
            host.VerifySnapshot(file);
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
