using System.Collections.Immutable;

namespace Sched.Engine;

/// <summary>
/// The queue of targets' changes. A target may have any number of waiters, so a change is only queued, and is then
/// applied to one wait after another.
/// </summary>
internal sealed partial class WaitTable
{
    private ImmutableList<TargetEvent> _events = [];

    public bool HasEvents => !_events.IsEmpty;

    /// <summary>Queues a change for the target's current waits. Later waits start with the new status.</summary>
    public void OnTargetChanged(WaitTarget target, TargetStatus status)
    {
        if (IsAwaited(target))
        {
            _events = _events.Add(new TargetEvent(target, status, 0, _lastNumber));
        }
    }

    /// <summary>Applies the oldest event to its next wait, and returns that wait; null if it has none left.</summary>
    public WaitView? ApplyNextEvent()
    {
        var change = _events[0];
        var number = _index.FindFirst(change.Target, change.NextNumber, change.LastNumber);
        var next = number == 0 ? 0 : _index.FindFirst(change.Target, number + 1, change.LastNumber);
        _events = next == 0 ? _events.RemoveAt(0) : _events.SetItem(0, change with { NextNumber = next });
        if (number == 0)
        {
            return null;
        }

        var old = _waitsByNumber[number];
        var wait = WaitRules.WithStatus(old, change.Target, change.Status);
        wait = WaitRules.MustEnd(wait) ? End(wait) : wait;
        Replace(old, wait);
        return wait;
    }

    /// <summary>A target's new status, which the waits from NextNumber to LastNumber have yet to see.</summary>
    private readonly record struct TargetEvent(
        WaitTarget Target, TargetStatus Status, long NextNumber, long LastNumber);
}
