namespace Sched.Engine;

/// <summary>Queries dependencies and suspensions. A job's waits are kept while it can run again.</summary>
public sealed class WaitQueries
{
    private readonly RunTable _runs;
    private readonly QueueTable _queues;
    private readonly ReadyRuns _ready;
    private readonly WaitTable _waits;
    private readonly PinTable _pins;
    private readonly SavedStateTable _savedStates;
    private readonly FamilyTable _families;

    internal WaitQueries(
        RunTable runs, QueueTable queues, ReadyRuns ready, WaitTable waits, PinTable pins, SavedStateTable savedStates,
        FamilyTable families)
    {
        (_runs, _queues, _ready) = (runs, queues, ready);
        (_waits, _pins, _savedStates, _families) = (waits, pins, savedStates, families);
    }

    /// <summary>A dependent's wait for its dependencies; null for other jobs.</summary>
    public WaitView? FindDependencies(long seq) => _waits.FindDependencies(seq);

    /// <summary>A job's current or last suspension; null if it has none.</summary>
    public WaitView? FindSuspension(long seq) => _waits.FindSuspension(seq);

    /// <summary>
    /// Adds what must finish before a job can start: the pending targets of its waits, and the jobs that go first for
    /// its ordered and unique keys. Adds nothing for a job that has finished.
    /// </summary>
    public void ListPrerequisites(long seq, ICollection<WaitTarget> into)
    {
        ArgumentNullException.ThrowIfNull(into);
        if (!_runs.IsLive(seq))
        {
            return;
        }

        if (_ready.Lines.FindFirstInLine(seq) is > 0 and var first && first != seq)
        {
            into.Add(new WaitTarget(first, IsBatch: false));
        }

        if (_runs.KeyTakeovers.TryFindByNewerRun(seq, out var takeover) && takeover.NewerMustWait)
        {
            into.Add(new WaitTarget(takeover.OlderRunSeq, IsBatch: false));
        }

        // A job is suspended only after its dependencies have released it.
        if ((FindSuspension(seq) ?? FindDependencies(seq)) is { HasEnded: false } wait)
        {
            foreach (var pending in wait.Targets.Where(static each => each.Status == TargetStatus.Pending))
            {
                into.Add(pending.Target);
            }
        }
    }

    /// <summary>Whether a running job can be a prerequisite: it is awaited, a child, or holds a key.</summary>
    /// <param name="seq">The job.</param>
    /// <param name="batch">The number of its batch; 0 for none.</param>
    public bool MayBePrerequisite(long seq, long batch) => _ready.Lines.FindFirstInLine(seq) == seq
        || _runs.KeyTakeovers.FindWaitingRun(seq) != 0
        || _families.FindGroupOf(seq) is not null
        || _waits.IsAwaited(new WaitTarget(seq, IsBatch: false))
        || _waits.IsAwaited(new WaitTarget(batch, IsBatch: true));

    /// <summary>The job that is first in line for a key; 0 if there is none, or the queue is not ordered.</summary>
    public long FindFirstInLine(uint queue, HashKey hashKey, ReadOnlySpan<byte> key) =>
        _ready.Lines.FindFirstInLine(_queues[queue], JobIds.ComputeKeyHash(hashKey, queue, key));

    /// <inheritdoc cref="WaitTable.GetAgeStartMs"/>
    public long GetAgeStartMs(long seq, long firstDueMs) => _waits.GetAgeStartMs(seq, firstDueMs);

    /// <summary>The sequence numbers of the jobs that are waiting for a target, oldest wait first.</summary>
    public IReadOnlyList<long> ListWaiters(WaitTarget target, int maxCount) =>
        [.. _waits.ListWaiters(target).Take(maxCount)];

    /// <summary>The namespaces in which dependents wait for a failed dependency to be requeued.</summary>
    public IReadOnlyList<BlockedDependents> ListBlocked() => _waits.ListBlocked();

    /// <summary>What counts toward <see cref="Limits.MaxWaitReferences"/> and the namespace's share.</summary>
    public (long InCluster, long InNamespace) CountReferences(string ns) =>
        (_waits.ReferenceCount, _queues.TryFindNamespace(ns, out var state) ? state.WaitReferenceCount : 0);

    /// <summary>What counts toward <see cref="Limits.MaxSavedStates"/> and the namespace's share.</summary>
    public (long InCluster, long InNamespace) CountSavedStates(string ns) =>
        (_savedStates.Count, _queues.TryFindNamespace(ns, out var state) ? state.SavedStateCount : 0);

    /// <inheritdoc cref="WaitTable.CountMostQueuedUpdates"/>
    public int CountMostQueuedUpdates() => _waits.CountMostQueuedUpdates();

    /// <summary>Whether a job's ID and outcome are kept beyond its retention, as a target or a child.</summary>
    public bool IsPinned(long seq) => _pins.IsPinned(seq);
}
