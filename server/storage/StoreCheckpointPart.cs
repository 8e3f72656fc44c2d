using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Server.Health;
using Sched.Store;
using Sched.Store.Disk;

namespace Sched.Server.Storage;

/// <summary>
/// The store's part of a checkpoint. It must be opened before the engine's part, because opening the store resets the
/// engine.
/// </summary>
internal sealed partial class StoreCheckpointPart(
    string dataDirectory, JobStoreOptions options, EngineHost host, Action<string> failed)
    : ICheckpointPart, IDisposable
{
    // The number of bytes of the store's log that are verified before the store is opened, which takes about a second.
    // CheckpointScrubber verifies the rest later.
    private const long LogBytesVerifiedOnOpen = 1L << 30;

    // Reading a larger index again at every checkpoint would cost more than the checkpoint. The scrub verifies it.
    private const long IndexBytesVerifiedOnCheckpoint = 64L << 20;

    private const string PartName = "store";
    private const string DirectoryName = "store";

    private readonly string _directory = Path.Combine(dataDirectory, DirectoryName);
    private JobStore? _store;
    private bool _isClosed;
    private CancellationTokenSource _closing = new();

    /// <summary>Raised before the store is closed, so that readers stop using it.</summary>
    public event Action? StoreClosing;

    /// <summary>Raised after the store is replaced.</summary>
    public event Action? StoreReopened;

    public string Name => PartName;

    /// <summary>Returns the free disk space above the reserve.</summary>
    public Func<long> GetSpareBytes { get; init; } = static () => long.MaxValue;

    /// <summary>Whether a corrupt file has been found, so that checkpoints must verify an index of any size.</summary>
    public Func<bool> IsCorruptionKnown { get; init; } = static () => false;

    /// <summary>Receives the store's lifetime write count when it is opened, and after each checkpoint.</summary>
    public Action<long>? ReportBytesWritten { get; init; }

    /// <summary>
    /// True when the index is too small, which slows down reads. The next startup builds a larger one.
    /// </summary>
    public bool IsIndexUndersized { get; private set; }

    public JobStore Store => _store ?? throw new InvalidOperationException("The store is not open yet.");

    /// <summary>The open store's spike cache; null while no store is open.</summary>
    public SpikeCache? SpikeCache => Volatile.Read(ref _store)?.SpikeCache;

    /// <summary>The size of the store's log in bytes; 0 while no store is open.</summary>
    public long LogBytes => Volatile.Read(ref _store)?.LogBytes ?? 0;

    /// <exception cref="UnsupportedFormatException">The store has a format that this build does not know.</exception>
    public static void CheckFormat(PartManifest saved)
    {
        if (saved.Name == PartName)
        {
            StoreCheckpoint.FromBytes(saved.Metadata.Span);
        }
    }

    /// <summary>Raises or resolves the alerts that depend on the outcome of a checkpoint.</summary>
    public void UpdateAlerts(NodeAlerts alerts, Exception? error)
    {
        alerts.RaiseOrResolve(NodeAlerts.CheckpointFailed, error?.Message);
        alerts.RaiseOrResolve(NodeAlerts.IndexUndersized, !IsIndexUndersized ? null
            : "This node's store index is too small, which slows down reads and submissions. Restart the node to "
                + "build a larger index.");
    }

    public void CaptureState(long index) => Store.BeginCheckpoint(index, Store.ShouldSaveIndex(GetSpareBytes()));

    public async Task<PartManifest> WriteStateAsync(string checkpointDirectory, CancellationToken token)
    {
        var checkpoint = await Store.CompleteCheckpointAsync(token);
        IsIndexUndersized = checkpoint.IsIndexOverloaded;
        ReportBytesWritten?.Invoke(checkpoint.LogEndAddress);

        // List no files: the store syncs and hashes its own files, and they stay in the store directory.
        return new PartManifest(Name, Generation.Encode(checkpoint), []);
    }

    public void LoadState(PartManifest? manifest, string? checkpointDirectory)
    {
        if (_store is not null)
        {
            // The store is still open from an earlier attempt, in which the engine state failed to load. Close it so
            // that readers and the engine stop using it.
            CloseState();
        }

        var (generation, from) = manifest is null ? default : StoreGeneration.Decode(manifest.Metadata.Span);
        _store = JobStore.Open(options, generation.GetDirectory(_directory), from, failed);
        (Generation, _bytesAfterRewrite) = (generation, 0);
        host.ResetWithStore(_store);
        ReportBytesWritten?.Invoke(from?.LogEndAddress ?? 0);
        if (_isClosed)
        {
            _closing.Dispose();
            _closing = new CancellationTokenSource();
            _isClosed = false;
            StoreReopened?.Invoke();
        }
    }

    public IReadOnlyList<HashedFile> GetFiles(PartManifest manifest) =>
    [
        .. StoreCheckpoint.FromBytes(manifest.Metadata.Span).Files.Select(
            static file => file with { Path = $"{DirectoryName}/{file.Path}" }),
    ];

    public void CloseState()
    {
        _closing.Cancel();
        StoreClosing?.Invoke();
        _isClosed = true;
        host.ResetWithStore(new UnopenedStore());
        _store?.Dispose();
        _store = null;
    }

    public void VerifyFiles(PartManifest manifest, string checkpointDirectory)
    {
        var (generation, checkpoint) = StoreGeneration.Decode(manifest.Metadata.Span);
        Verify(generation, checkpoint, LogBytesVerifiedOnOpen, long.MaxValue);
    }

    public void VerifyNewFiles(PartManifest manifest, string checkpointDirectory, PartManifest? previous)
    {
        var (generation, checkpoint) = StoreGeneration.Decode(manifest.Metadata.Span);
        var sharedEnd =
            previous is not null && ListCheckpoints([previous], generation) is [var old] ? old.LogEndAddress : 0;
        Verify(
            generation, checkpoint, Math.Min(LogBytesVerifiedOnOpen, checkpoint.CountSegmentBytesFrom(sharedEnd)),
            IsCorruptionKnown() ? long.MaxValue : IndexBytesVerifiedOnCheckpoint);
    }

    public void DeleteUnreferencedFiles(IReadOnlyList<PartManifest> kept)
    {
        // Before the first checkpoint there is nothing to delete.
        if (ListCheckpoints(kept, Generation) is { Length: > 0 } checkpoints)
        {
            Store.DeleteCheckpointsExcept(checkpoints);
        }

        DeleteGenerationsExcept([.. kept.Select(static it => StoreGeneration.Decode(it.Metadata.Span).Generation)]);
    }

    public void DeleteExternalFiles()
    {
        foreach (var generation in StoreGeneration.List(_directory))
        {
            generation.Delete(_directory);
        }
    }

    public void Dispose()
    {
        _store?.Dispose();
        _otherStore?.Dispose();
        _closing.Dispose();
    }

    private static StoreCheckpoint[] ListCheckpoints(IEnumerable<PartManifest> manifests, StoreGeneration generation) =>
    [
        .. manifests.Select(static manifest => StoreGeneration.Decode(manifest.Metadata.Span))
            .Where(saved => saved.Generation == generation).Select(static saved => saved.Checkpoint),
    ];

    private void Verify(StoreGeneration generation, StoreCheckpoint checkpoint, long maxLogBytes, long maxIndexBytes)
    {
        var faults =
            JobStore.VerifyCheckpoint(generation.GetDirectory(_directory), checkpoint, maxLogBytes, maxIndexBytes);
        if (faults.Count > 0)
        {
            _store?.DiscardIndexIfCorrupt();
            throw new IOException(string.Join(' ', faults));
        }
    }
}
