using System.Collections.Immutable;

namespace Sched.Engine;

/// <summary>
/// The waits of all jobs that can run again: at most one for a job's dependencies, and one for its last suspension.
/// Until a wait ends, its run is Scheduled and has a row. Only <see cref="WaitHandler"/> acts on a target's change.
/// </summary>
internal sealed partial class WaitTable(ApplyContext entry, QueueTable queues, PinTable pins)
{
    private readonly SortedDictionary<long, WaitView> _dependenciesByRun = [];
    private readonly SortedDictionary<long, WaitView> _suspensionsByRun = [];
    private readonly SortedSet<(uint Namespace, long Number)> _numbersByNamespace = [];
    private readonly WaitIndex _index = new();

    // Immutable, so that a snapshot does not copy it.
    private ImmutableSortedDictionary<long, WaitView> _waitsByNumber = ImmutableSortedDictionary<long, WaitView>.Empty;
    private long _lastNumber;
    private long _targetCount;

    /// <summary>The references of all namespaces.</summary>
    public long ReferenceCount => _targetCount + pins.Count;

    /// <summary>Called with a batch's number when <see cref="NamesBatch"/> may have changed.</summary>
    public Action<long>? OnBatchReferencesChanged { get; set; }

    public WaitView? FindDependencies(long seq) => _dependenciesByRun.GetValueOrDefault(seq);

    public WaitView? FindSuspension(long seq) => _suspensionsByRun.GetValueOrDefault(seq);

    /// <summary>Whether a job still waits for its dependencies.</summary>
    public bool IsHeld(long seq) => FindDependencies(seq) is { HasEnded: false };

    /// <summary>Whether a wait that has not ended has this target.</summary>
    public bool IsAwaited(WaitTarget target) => _index.FindFirst(target, 0, long.MaxValue) != 0;

    /// <summary>Whether any wait has this batch as a target, even a wait that has ended.</summary>
    public bool NamesBatch(long number) => _index.NamesBatch(number);

    /// <summary>The time from which a run's maximum age counts: its due time, or the end of its last wait.</summary>
    public long GetAgeStartMs(long seq, long firstDueMs) => (FindSuspension(seq) ?? FindDependencies(seq)) is { } wait
        ? Math.Max(firstDueMs, entry.ClockMs - (wait.HasEnded ? entry.SteadyMs - wait.EndedSteadyMs : 0))
        : firstDueMs;

    /// <summary>The time until a job's last suspension has lasted its minimum; otherwise 0.</summary>
    public long GetRemainingMinimumMs(long seq) =>
        FindSuspension(seq) is { } suspension ? Math.Max(0, suspension.NotBeforeSteadyMs - entry.SteadyMs) : 0;

    /// <summary>The jobs that are waiting for a target, oldest wait first.</summary>
    public IEnumerable<long> ListWaiters(WaitTarget target) =>
        _index.List(target).Select(number => _waitsByNumber[number].RunSeq);

    public IReadOnlyList<BlockedDependents> ListBlocked() => _index.ListBlocked();

    /// <summary>The bytes that a new wait for these targets adds to its namespace's quota usage.</summary>
    public long GetQuotaBytes(TargetView[] targets) =>
        ((long)targets.Length * Limits.QuotaBytesPerWaitTarget)
        + ((long)ListJobs(targets).Distinct().Count(seq => !pins.IsPinned(seq)) * Limits.MaxInlineResultBytes);

    /// <summary>The references that a wait for these targets holds.</summary>
    public static int CountReferences(TargetView[] targets) => targets.Length + ListJobs(targets).Distinct().Count();

    public int CountSuspensionReferences(long seq) => CountReferences(FindSuspension(seq)?.Targets ?? []);

    /// <summary>
    /// What counts toward the limit on references. Queued events do, because they can outlast their waits.
    /// </summary>
    public (long InCluster, long InNamespace) CountUsage(uint ns) =>
        (ReferenceCount + EventCount, queues.GetNamespace(ns).WaitReferenceCount + CountEvents(ns));

    /// <summary>Whether the limits allow a wait for these targets.</summary>
    public bool HasCapacityFor(uint ns, TargetView[] targets)
    {
        var (inCluster, inNamespace) = CountUsage(ns);
        return entry.Rules.SharesLimitsFairly
            ? SharedCapacity.Allows(Limits.MaxWaitReferences, inCluster, inNamespace, CountReferences(targets))
            : Rc1Limits.AllowsReferences(this, queues.GetNamespace(ns), CountReferences(targets));
    }

    /// <summary>
    /// Counts targets, groups, children or reservations toward <see cref="Limits.MaxWaitReferences"/>.
    /// </summary>
    public void AdjustReferenceCount(uint ns, long delta)
    {
        _targetCount += delta;
        queues.GetNamespace(ns).WaitReferenceCount += delta;
    }

    /// <summary>Starts a wait. A suspension replaces the job's last suspension. No run changes its state.</summary>
    /// <param name="targets">The targets with their current statuses. The table keeps the array.</param>
    public void Add(long seq, uint ns, WaitKind kind, TargetView[] targets, long notBeforeSteadyMs = 0)
    {
        Invariant.Holds(targets.Length > 0 || kind == WaitKind.Suspension);
        if (kind == WaitKind.Suspension)
        {
            RemoveSuspension(seq);
        }

        var wait = new WaitView(++_lastNumber, seq, ns, kind, targets) { NotBeforeSteadyMs = notBeforeSteadyMs };
        wait = kind != WaitKind.Suspension && WaitRules.IsSatisfied(wait) ? End(wait) : wait;
        Replace(null, wait);
        foreach (var job in ListJobs(targets))
        {
            pins.Add(seq, wait.Number, ns, job);
        }

        if (!wait.HasEnded && targets.Length > 0 && WaitRules.MustEnd(wait))
        {
            var finished = Array.Find(targets, static each => each.Status != TargetStatus.Pending);
            var queue = entry.Rules.HasEventQueuePerNamespace ? ns : SingleQueue;
            AddEvent(
                new TargetEvent(queue, ++_lastEventNumber, finished.Target, finished.Status, wait.Number, wait.Number));
        }
    }

    /// <summary>
    /// Called when a run becomes due. Returns true if it must still wait for its dependencies. If it is suspended, this
    /// is its timeout, which ends the suspension.
    /// </summary>
    public bool HoldsDueRun(long seq)
    {
        if (_index.IsEmpty && _suspensionsByRun.Count == 0)
        {
            return false;
        }

        EndSuspension(seq);
        return IsHeld(seq);
    }

    /// <summary>Ends a job's suspension, if it has one. The run does not change its state.</summary>
    public void EndSuspension(long seq)
    {
        if (FindSuspension(seq) is { HasEnded: false } suspension)
        {
            Replace(suspension, End(suspension));
        }
    }

    public void RemoveSuspension(long seq) => Remove(FindSuspension(seq));

    /// <summary>Removes the waits of a job that cannot run again.</summary>
    public void Remove(long seq)
    {
        Remove(FindDependencies(seq));
        RemoveSuspension(seq);
    }

    /// <summary>Removes the waits of a namespace. Returns false if the entry's budget ran out first.</summary>
    public bool TryRemoveAllInNamespace(uint ns)
    {
        while (_numbersByNamespace.GetViewBetween((ns, 0), (ns, long.MaxValue)).Min.Number is > 0 and var number)
        {
            if (!entry.TrySpendWorkUnits(Limits.WorkUnitsPerOutcome))
            {
                return false;
            }

            Remove(_waitsByNumber[number]);
        }

        return true;
    }

    private void Remove(WaitView? wait)
    {
        if (wait is not null)
        {
            Replace(wait, null);
            pins.Release(wait.RunSeq, wait.Number);
        }
    }

    private WaitView End(WaitView wait) => wait with { HasEnded = true, EndedSteadyMs = entry.SteadyMs };

    // Null stands for a wait that does not exist yet, or no longer exists.
    private void Replace(WaitView? old, WaitView? current)
    {
        Store(old, current);
        entry.XorIntoStateHash((old?.ComputeStateHash() ?? 0) ^ (current?.ComputeStateHash() ?? 0));
    }

    private void Store(WaitView? old, WaitView? current)
    {
        var wait = (current ?? old)!;
        var byRun = wait.Kind == WaitKind.Suspension ? _suspensionsByRun : _dependenciesByRun;
        if (current is null)
        {
            _waitsByNumber = _waitsByNumber.Remove(wait.Number);
            byRun.Remove(wait.RunSeq);
        }
        else
        {
            _waitsByNumber = _waitsByNumber.SetItem(wait.Number, wait);
            byRun[wait.RunSeq] = wait;
        }

        _index.Update(old, current);
        if (old is null || current is null)
        {
            var key = (wait.NamespaceNumber, wait.Number);
            _ = old is null ? _numbersByNamespace.Add(key) : _numbersByNamespace.Remove(key);
            CountTargets(wait, old is null ? 1 : -1);
        }
    }

    private void CountTargets(WaitView wait, int sign)
    {
        var delta = sign * wait.Targets.Length;
        queues.GetNamespace(wait.NamespaceNumber).ResumeBytes += delta * Limits.QuotaBytesPerWaitTarget;
        AdjustReferenceCount(wait.NamespaceNumber, delta);
        foreach (var (target, _, _) in wait.Targets.Where(static each => each.Target.IsBatch))
        {
            _index.AdjustBatchReferences(target.Seq, sign);
            OnBatchReferencesChanged?.Invoke(target.Seq);
        }
    }

    private static IEnumerable<long> ListJobs(TargetView[] targets) =>
        targets.Where(static each => !each.Target.IsBatch).Select(static each => each.Target.Seq);
}
