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
internal sealed class StoreCheckpointPart(
    string dataDirectory, JobStoreOptions options, EngineHost host, Action<string> failed)
    : ICheckpointPart, IDisposable
{
    // The number of bytes of the store's log that are verified before the store is opened, which takes about a second.
    // CheckpointScrub verifies the rest later.
    private const long LogBytesRead = 1L << 30;

    // A checkpoint includes the store's index if this many bytes have been written since the index was last saved. This
    // limits log replay at startup to about a second.
    private const long LogBytesPerIndex = 256L << 20;

    private const string DirectoryName = "store";

    private readonly string _directory = Path.Combine(dataDirectory, DirectoryName);
    private JobStore? _store;
    private long _indexedAt;
    private bool _isClosed;

    /// <summary>Raised before the store is closed, so that readers stop using it.</summary>
    public event Action? Closing;

    /// <summary>Raised after the store is replaced.</summary>
    public event Action? Reopened;

    public string Name => "store";

    /// <summary>
    /// True when the index is too small, which slows down reads. The next startup builds a larger one.
    /// </summary>
    public bool IsIndexOverloaded { get; private set; }

    public JobStore Store => _store ?? throw new InvalidOperationException("The store is not open yet.");

    /// <summary>Raises or resolves the alerts that depend on the outcome of a checkpoint.</summary>
    public void UpdateAlerts(NodeAlerts alerts, Exception? error)
    {
        alerts.Set(NodeAlerts.CheckpointFailed, error?.Message);
        alerts.Set(NodeAlerts.IndexUndersized, !IsIndexOverloaded ? null
            : "This node's store index is too small, which slows down reads and submissions. Restart the node to "
                + "build a larger index.");
    }

    public void BeginAt(long index)
    {
        var bytes = Store.BytesWritten;
        var isIndexDue = bytes - _indexedAt >= LogBytesPerIndex;
        if (isIndexDue)
        {
            _indexedAt = bytes;
        }

        Store.BeginCheckpoint(index, isIndexDue);
    }

    public async Task<PartManifest> CompleteAsync(string checkpointDirectory, CancellationToken token)
    {
        var checkpoint = await Store.CompleteCheckpointAsync(token);
        IsIndexOverloaded = checkpoint.IsIndexOverloaded;

        // List no files: the store syncs and hashes its own files, and they stay in the store directory.
        return new PartManifest(Name, checkpoint.ToBytes(), []);
    }

    public void Open(PartManifest? manifest, string? checkpointDirectory)
    {
        if (_store is not null)
        {
            // The store is still open from an earlier attempt, in which the engine state failed to load. Close it so
            // that readers and the engine stop using it.
            Close();
        }

        var from = manifest is null ? null : StoreCheckpoint.FromBytes(manifest.State.Span);
        _store = JobStore.Open(options, _directory, from, failed);
        _indexedAt = _store.BytesWritten;
        host.UseStore(_store);
        if (_isClosed)
        {
            _isClosed = false;
            Reopened?.Invoke();
        }
    }

    public IReadOnlyList<HashedFile> FilesOf(PartManifest manifest) =>
    [
        .. StoreCheckpoint.FromBytes(manifest.State.Span).Files.Select(
            static file => file with { Path = $"{DirectoryName}/{file.Path}" }),
    ];

    public void Close()
    {
        Closing?.Invoke();
        _isClosed = true;
        host.UseStore(new UnopenedStore());
        _store?.Dispose();
        _store = null;
    }

    public PartManifest AfterOpening(PartManifest manifest, PartManifest opened) => manifest with
    {
        State = JobStore.AfterOpening(
            _directory, StoreCheckpoint.FromBytes(manifest.State.Span), StoreCheckpoint.FromBytes(opened.State.Span))
            .ToBytes(),
    };

    public void Verify(PartManifest manifest, string checkpointDirectory)
    {
        var faults = JobStore.Verify(_directory, StoreCheckpoint.FromBytes(manifest.State.Span), LogBytesRead);
        if (faults.Count > 0)
        {
            throw new IOException(string.Join(' ', faults));
        }
    }

    public void Release(IReadOnlyList<PartManifest> kept)
    {
        // Before the first checkpoint there is nothing to delete.
        if (kept.Count > 0)
        {
            Store.KeepOnly([.. kept.Select(manifest => StoreCheckpoint.FromBytes(manifest.State.Span))]);
        }
    }

    public void Delete() => JobStore.Delete(_directory);

    public void Dispose() => _store?.Dispose();
}
