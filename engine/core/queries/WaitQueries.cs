namespace Sched.Engine;

/// <summary>Queries dependencies and suspensions. A job's waits are kept while it can run again.</summary>
public sealed class WaitQueries
{
    private readonly QueueTable _queues;
    private readonly WaitTable _waits;
    private readonly PinTable _pins;
    private readonly SavedStateTable _savedStates;

    internal WaitQueries(QueueTable queues, WaitTable waits, PinTable pins, SavedStateTable savedStates) =>
        (_queues, _waits, _pins, _savedStates) = (queues, waits, pins, savedStates);

    /// <summary>A dependent's wait for its parents; null for other jobs.</summary>
    public WaitView? FindParents(long seq) => _waits.FindParents(seq);

    /// <summary>A job's current or last suspension; null if it has none.</summary>
    public WaitView? FindSuspension(long seq) => _waits.FindSuspension(seq);

    /// <inheritdoc cref="WaitTable.GetAgeStartMs"/>
    public long GetAgeStartMs(long seq, long firstDueMs) => _waits.GetAgeStartMs(seq, firstDueMs);

    /// <summary>The sequence numbers of the jobs that are waiting for a target, oldest wait first.</summary>
    public IReadOnlyList<long> ListWaiters(WaitTarget target, int maxCount) =>
        [.. _waits.ListWaiters(target).Take(maxCount)];

    /// <summary>The namespaces in which dependents wait for a failed parent to be requeued.</summary>
    public IReadOnlyList<BlockedDependents> ListBlocked() => _waits.ListBlocked();

    /// <summary>What counts toward <see cref="Limits.MaxWaitReferences"/> and the namespace's limit.</summary>
    public (long InCluster, long InNamespace) CountReferences(string ns) =>
        (_waits.ReferenceCount, _queues.TryFindNamespace(ns, out var state) ? state.WaitReferenceCount : 0);

    /// <summary>What counts toward <see cref="Limits.MaxSavedStates"/> and the namespace's limit.</summary>
    public (long InCluster, long InNamespace) CountSavedStates(string ns) =>
        (_savedStates.Count, _queues.TryFindNamespace(ns, out var state) ? state.SavedStateCount : 0);

    /// <summary>Whether a job's ID and outcome are kept beyond its retention, as a target or a child.</summary>
    public bool IsPinned(long seq) => _pins.IsPinned(seq);
}
