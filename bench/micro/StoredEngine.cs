using System.Diagnostics;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Store;

namespace Sched.Bench;

/// <summary>An engine on the real store in a temporary directory, checkpointed like a node.</summary>
internal sealed class StoredEngine : IDisposable
{

    // The number of bytes of the store log that a node verifies before it opens the store.
    private const long LogBytesRead = 1L << 30;

    // The number of bytes written to fill the store's in-memory log. This is twice the log's size on a comparable node.
    private const long StoreMemoryBytes = 128L << 20;
    private const int LargePayloadBytes = 60_000;

    private readonly string _directory = Directory.CreateTempSubdirectory("sched-bench-").FullName;
    private readonly JobStoreOptions _options;
    private readonly List<StoreCheckpoint> _kept = [];
    private JobStore _store;
    private LogCompactor _compactor;

    public StoredEngine(long expectedJobs = 1_000_000)
    {
        _options = new JobStoreOptions { ExpectedJobs = expectedJobs };
        _store = OpenStore(null);
        Host = new EngineHost(_store);
        Feeder = new EntryFeeder(Host);
        _compactor = _store.OpenCompactor(new EngineRecordLiveness(Host));
    }

    public EngineHost Host { get; private set; }

    /// <summary>
    /// Applies commands to the original engine. Do not use it after <see cref="StartAgainAsync"/>, which replaces that
    /// engine.
    /// </summary>
    public EntryFeeder Feeder { get; }

    /// <summary>Total bytes written to the store log.</summary>
    public long BytesWritten => _store.BytesWritten;

    /// <summary>The current size of the store log.</summary>
    public long LogBytes => _compactor.LogBytes;

    /// <summary>The total size of all files.</summary>
    public long DiskBytes =>
        new DirectoryInfo(_directory).EnumerateFiles("*", SearchOption.AllDirectories).Sum(static file => file.Length);

    private string StoreDirectory => Path.Combine(_directory, "store");

    private string EngineFile => Path.Combine(_directory, "engine");

    /// <summary>
    /// Fills the store's in-memory log tail in advance, so that its growth does not distort later memory measurements.
    /// </summary>
    public void FillStoreMemory()
    {
        var large = new JobRecord { Seq = 1, Spec = new JobSpec { Body = new byte[LargePayloadBytes] } };
        while (_store.BytesWritten < StoreMemoryBytes)
        {
            _store.Put(large);
        }
    }

    /// <summary>Compacts the store log if worthwhile.</summary>
    public void Trim()
    {
        while (_compactor.TryCompact(isSpaceShort: false) is not null)
        {
        }
    }

    // Writes a checkpoint. Like a real node, it keeps the last two checkpoints and frees only the disk space that
    // neither of them needs.
    public async Task MakeCheckpointAsync()
    {
        _store.BeginCheckpoint(Host.AppliedIndex, _store.ShouldSaveIndex(long.MaxValue));
        using (var file = File.Create(EngineFile))
        {
            Host.WriteSnapshot(file);
        }

        _kept.Add(await _store.CompleteCheckpointAsync(CancellationToken.None));
        _kept.RemoveRange(0, Math.Max(0, _kept.Count - 2));
        _store.DeleteCheckpointsExcept(_kept);
    }

    /// <summary>
    /// Writes a checkpoint, closes the store and the engine, and reopens both from that checkpoint. Returns how long
    /// reopening took.
    /// </summary>
    public async Task<TimeSpan> StartAgainAsync()
    {
        await MakeCheckpointAsync();
        Close();
        var start = Stopwatch.GetTimestamp();
        var faults = JobStore.VerifyCheckpoint(StoreDirectory, _kept[^1], LogBytesRead);
        if (faults.Count > 0)
        {
            throw new InvalidDataException(string.Join(' ', faults));
        }

        _store = OpenStore(_kept[^1]);
        Host = new EngineHost(_store);
        using (var file = File.OpenRead(EngineFile))
        {
            Host.RestoreSnapshot(file);
        }

        var took = Stopwatch.GetElapsedTime(start);
        _compactor = _store.OpenCompactor(new EngineRecordLiveness(Host));
        return took;
    }

    public void Dispose()
    {
        Close();
        Directory.Delete(_directory, recursive: true);
    }

    private JobStore OpenStore(StoreCheckpoint? from) =>
        JobStore.Open(_options, StoreDirectory, from, static why => throw new IOException(why));

    private void Close()
    {
        _compactor.Dispose();
        _store.Dispose();
        Host.Dispose();
    }
}
