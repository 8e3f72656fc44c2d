using Sched.Store;

namespace Sched.Server.Storage;

/// <summary>Replaces the store with its next generation, for a <see cref="StoreRewriter"/>.</summary>
internal sealed partial class StoreCheckpointPart
{
    // Guards the generation of the other store, so that a checkpoint does not delete its files.
    private readonly Lock _generationsLock = new();

    // The next store until the switch, and then the old one until it is closed.
    private JobStore? _otherStore;
    private StoreGeneration? _otherGeneration;
    private long _bytesAfterRewrite;
    private volatile bool _hasOldGeneration;

    /// <summary>Raised before the switch, so that readers stop using the old store.</summary>
    public event Action? StoreSwitching;

    public event Action? StoreSwitched;

    /// <summary>The generation of the open store.</summary>
    public StoreGeneration Generation { get; private set; }

    /// <summary>Whether a checkpoint still needs the files from before a rewrite.</summary>
    public bool HasOldGeneration => _hasOldGeneration;

    /// <summary>After a start, this also counts the bytes that the last rewrite copied.</summary>
    public long BytesWrittenSinceRewrite => (Volatile.Read(ref _store)?.BytesWritten ?? 0) - _bytesAfterRewrite;

    /// <summary>Cancelled before the store is closed to install a checkpoint.</summary>
    public CancellationToken Closing => _closing.Token;

    /// <summary>What a rewrite needs, unless the store grows or many blocks are split.</summary>
    public (long DiskBytes, long MemoryBytes) EstimateRewrite()
    {
        var next = Volatile.Read(ref _store)?.SizeForCopy(options) ?? options;
        return (LogBytes + next.MinIndexBytes, next.MinIndexBytes + (1L << next.LogMemorySizeBits));
    }

    /// <summary>Creates the empty store of the next generation. <see cref="CloseOtherStore"/> must follow.</summary>
    public JobStore CreateNextStore()
    {
        var next = new StoreGeneration(host.AppliedIndex);
        Invariant.Holds(next.Index > Generation.Index);
        lock (_generationsLock)
        {
            _otherGeneration = next;
        }

        return _otherStore = JobStore.Open(Store.SizeForCopy(options), next.GetDirectory(_directory), null, failed);
    }

    /// <summary>Lets the engine and all readers use the next store. No checkpoint may be running.</summary>
    /// <param name="complete">Adds the last records to it, while no entry is applied.</param>
    public void SwitchToNextStore(Action complete)
    {
        StoreSwitching?.Invoke();
        try
        {
            host.SwitchToCopy(_otherStore!, complete);
            lock (_generationsLock)
            {
                (_bytesAfterRewrite, _hasOldGeneration) = (_otherStore!.BytesWritten, true);
                (_store, _otherStore) = (_otherStore, _store);
                (Generation, _otherGeneration) = (_otherGeneration!.Value, Generation);
            }
        }
        finally
        {
            StoreSwitched?.Invoke();
        }

        ReportBytesWritten?.Invoke(_bytesAfterRewrite);
    }

    /// <summary>Closes the old store after a switch. Without a switch, it deletes the next store.</summary>
    public void CloseOtherStore()
    {
        _otherStore?.Dispose();
        _otherStore = null;
        lock (_generationsLock)
        {
            var other = _otherGeneration;
            _otherGeneration = null;
            if (other?.Index > Generation.Index)
            {
                other.Value.Delete(_directory);
            }
        }
    }

    private void DeleteGenerationsExcept(StoreGeneration[] kept)
    {
        lock (_generationsLock)
        {
            foreach (var generation in StoreGeneration.List(_directory).Except(kept)
                .Where(each => each != Generation && each != _otherGeneration))
            {
                generation.Delete(_directory);
            }

            _hasOldGeneration = kept.Any(each => each != Generation) || _otherGeneration?.Index < Generation.Index;
        }
    }
}
