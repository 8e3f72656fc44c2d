namespace Sched.Engine;

/// <summary>Queries dependencies and suspensions. A job's waits are kept while it can run again.</summary>
public sealed class WaitQueries
{
    private readonly QueueTable _queues;

    internal WaitQueries(QueueTable queues) => _queues = queues;

    /// <summary>A dependent's wait for its parents; null for other jobs.</summary>
    public WaitView? FindParents(long seq) => _queues.Waits.FindParents(seq);

    /// <summary>A job's current or last suspension; null if it has none.</summary>
    public WaitView? FindSuspension(long seq) => _queues.Waits.FindSuspension(seq);

    /// <inheritdoc cref="WaitTable.GetAgeStartMs"/>
    public long GetAgeStartMs(long seq, long firstDueMs) => _queues.Waits.GetAgeStartMs(seq, firstDueMs);

    /// <summary>The sequence numbers of the jobs that are waiting for a target, oldest wait first.</summary>
    public IReadOnlyList<long> ListWaiters(WaitTarget target, int maxCount) =>
        [.. _queues.Waits.ListWaiters(target).Take(maxCount)];

    /// <summary>The namespaces in which dependents wait for a failed parent to be requeued.</summary>
    public IReadOnlyList<BlockedDependents> ListBlocked() => _queues.Waits.ListBlocked();

    /// <summary>What counts toward <see cref="Limits.MaxWaitReferences"/> and the namespace's limit.</summary>
    public (long InCluster, long InNamespace) CountReferences(string ns) =>
        (_queues.Waits.ReferenceCount, _queues.TryFindNamespace(ns, out var state) ? state.WaitReferenceCount : 0);

    /// <summary>What counts toward <see cref="Limits.MaxSavedStates"/> and the namespace's limit.</summary>
    public (long InCluster, long InNamespace) CountSavedStates(string ns) =>
        (_queues.SavedStates.Count, _queues.TryFindNamespace(ns, out var state) ? state.SavedStateCount : 0);

    /// <summary>Whether a job's ID and outcome are kept beyond its retention, as a target or a child.</summary>
    public bool IsPinned(long seq) => _queues.Pins.IsPinned(seq);
}
