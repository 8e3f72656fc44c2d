namespace Sched.Engine;

/// <summary>The single event queue of 1.0.0-rc.1, kept as the queue of a namespace that cannot exist.</summary>
internal sealed partial class WaitTable
{
    private const uint SingleQueue = 0;

    /// <summary>Moves each event to the queue of its waits' namespace, and drops it if it has no waits left.</summary>
    public void SplitSingleQueue()
    {
        // A node that has loaded a snapshot has other numbers than its peers, so all count again.
        var events = _events;
        (_events, _lastEventNumber) = ([], 0);
        _mergeableEvents.Clear();
        foreach (var change in events)
        {
            if (_index.FindFirst(change.Target, change.NextWait, change.LastWait) is > 0 and var number)
            {
                var ns = _waitsByNumber[number].NamespaceNumber;
                AddEvent(change with { Namespace = ns, Number = ++_lastEventNumber });
            }
        }
    }

    // Version 2 of the section has no event numbers, so they start over.
    private void SerializeSingleQueue(ref SnapshotFields fields) => fields.SerializeImmutable<TargetEvent>(
        _events,
        default,
        static (ref fields, change) => new TargetEvent(
            SingleQueue, 0, SerializeTarget(ref fields, change.Target), fields.Serialize(change.Status),
            fields.Serialize(change.NextWait), fields.Serialize(change.LastWait)),
        change => AddEvent(change with { Number = ++_lastEventNumber }));
}
