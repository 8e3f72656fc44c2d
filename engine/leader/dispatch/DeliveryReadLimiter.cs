namespace Sched.Leader;

/// <summary>
/// Limits how many reads of leased jobs one queue and one namespace run at a time. A spike whose jobs are not in memory
/// can have seconds of reads outstanding. They wait here, so the reads of other queues do not wait behind them.
/// </summary>
internal sealed class DeliveryReadLimiter
{
    /// <summary>One less than a namespace's limit, so that its other queues find a free reader.</summary>
    public const int MaxReadsPerQueue = 3;

    /// <summary>Half of a node's readers. Each read is a whole block of leases, so these keep a disk busy.</summary>
    public const int MaxReadsPerNamespace = 4;

    private readonly KeyedSemaphore<uint> _byQueue = new(MaxReadsPerQueue);
    private readonly KeyedSemaphore<uint> _byNamespace = new(MaxReadsPerNamespace);

    public Task<T> RunAsync<T>(uint ns, uint queue, Func<Task<T>> read) =>
        _byQueue.RunAsync(queue, () => _byNamespace.RunAsync(ns, read));
}
