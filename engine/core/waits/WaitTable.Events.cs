using System.Collections.Immutable;

namespace Sched.Engine;

/// <summary>
/// The queues of targets' changes, one for each namespace. A target may have any number of waiters, so a change is only
/// queued as an event, whose pass then updates one wait after another. Namespaces take turns, one update at a time.
/// </summary>
internal sealed partial class WaitTable
{
    // The events that can still be merged: those for all waits of their target whose pass has not started.
    private readonly SortedSet<(long Seq, bool IsBatch, long Number, uint Namespace)> _mergeableEvents = [];

    private ImmutableSortedSet<TargetEvent> _events = [];
    private long _lastEventNumber;
    private uint _lastServedNamespace;

    public bool HasEvents => !_events.IsEmpty;

    public int EventCount => _events.Count;

    /// <summary>The most updates that are queued for one target of one wait. This takes time for each event.</summary>
    public int CountMostQueuedUpdates() => _events.GroupBy(static change => change.Target)
        .Select(static events => events.Max(
            one => events.Count(other => other.NextWait <= one.NextWait && one.NextWait <= other.LastWait)))
        .DefaultIfEmpty().Max();

    /// <summary>
    /// Queues a change for the target's current waits. Later waits start with the new status. However often the target
    /// fails and is requeued, at most its first failure and its latest status wait behind the pass in progress.
    /// </summary>
    public void OnTargetChanged(WaitTarget target, TargetStatus status)
    {
        var firstWait = _index.FindFirst(target, 0, long.MaxValue);
        if (firstWait == 0)
        {
            return;
        }

        if (!entry.Rules.HasEventQueuePerNamespace)
        {
            AddEvent(new TargetEvent(SingleQueue, ++_lastEventNumber, target, status, 0, _lastNumber));
            return;
        }

        // A requeue ends no wait, so the waits need not see it once it is outdated. A failure may end them.
        var last = FindLastMergeableEvent(target);
        if (last.Status == TargetStatus.Pending)
        {
            RemoveEvent(last);
            last = FindLastMergeableEvent(target);
        }

        if (last.Status == status)
        {
            RemoveEvent(last);
            AddEvent(last with { LastWait = _lastNumber });
        }
        else
        {
            var ns = _waitsByNumber[firstWait].NamespaceNumber;
            AddEvent(new TargetEvent(ns, ++_lastEventNumber, target, status, 0, _lastNumber));
        }
    }

    /// <summary>
    /// Applies the oldest event of the next namespace to its next wait, and returns that wait; null if it has none
    /// left.
    /// </summary>
    public WaitView? ApplyNextEvent()
    {
        var change = _events[CountEventsBefore(_lastServedNamespace + 1) % _events.Count];
        _lastServedNamespace = change.Namespace;
        var number = _index.FindFirst(change.Target, change.NextWait, change.LastWait);
        RemoveEvent(change);
        if (number == 0)
        {
            return null;
        }

        if (_index.FindFirst(change.Target, number + 1, change.LastWait) is > 0 and var next)
        {
            AddEvent(change with { NextWait = next });
        }

        var old = _waitsByNumber[number];
        var wait = WaitRules.WithStatus(old, change.Target, change.Status);
        wait = WaitRules.MustEnd(wait) ? End(wait) : wait;
        Replace(old, wait);
        return wait;
    }

    private int CountEvents(uint ns) => CountEventsBefore(ns + 1) - CountEventsBefore(ns);

    // No event has the number 0, so the search ends where the namespace's events begin.
    private int CountEventsBefore(uint ns) => ~_events.IndexOf(new TargetEvent { Namespace = ns });

    // Returns the default value if there is none.
    private TargetEvent FindLastMergeableEvent(WaitTarget target)
    {
        var (_, _, number, ns) = _mergeableEvents.GetViewBetween(
            (target.Seq, target.IsBatch, 0, 0), (target.Seq, target.IsBatch, long.MaxValue, 0)).Max;
        return _events.TryGetValue(new TargetEvent { Namespace = ns, Number = number }, out var found)
            ? found
            : default;
    }

    private void AddEvent(TargetEvent change)
    {
        _events = _events.Add(change);
        if (change.NextWait == 0)
        {
            _mergeableEvents.Add((change.Target.Seq, change.Target.IsBatch, change.Number, change.Namespace));
        }
    }

    private void RemoveEvent(TargetEvent change)
    {
        _events = _events.Remove(change);
        _mergeableEvents.Remove((change.Target.Seq, change.Target.IsBatch, change.Number, change.Namespace));
    }

    /// <summary>
    /// A target's new status, which the waits with numbers from NextWait to LastWait have yet to see. Events are
    /// ordered by namespace and number.
    /// </summary>
    private readonly record struct TargetEvent(
        uint Namespace, long Number, WaitTarget Target, TargetStatus Status, long NextWait, long LastWait)
        : IComparable<TargetEvent>
    {
        public int CompareTo(TargetEvent other) => (Namespace, Number).CompareTo((other.Namespace, other.Number));
    }
}
