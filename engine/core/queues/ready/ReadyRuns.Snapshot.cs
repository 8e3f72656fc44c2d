namespace Sched.Engine;

/// <summary>Serializes keys and subqueues in a snapshot.</summary>
internal sealed partial class ReadyRuns : ISnapshotPart
{
    /// <summary>Queues must be read first: the timers of throttled queues are derived from their rows.</summary>
    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.Serialize(_keys, RestoreKey);
        _nextKey = fields.Serialize(_nextKey);
        fields.SerializeLargeList(
            _changedQueues,
            0U,
            static (ref fields, queue) => fields.Serialize(queue),
            queue => _changedQueues.Add(queue));
        fields.Serialize(_subqueues, pool);
        fields.Serialize(_orders, pool, IndexOrder);
        if (fields.IsReading)
        {
            RestoreWakes();
        }
    }

    private void RestoreKey(int slot)
    {
        ref readonly var key = ref _keys.Peek(slot);
        _keySlots.Add(key.Number, slot);
        if (key.WakeAtMs > 0)
        {
            _wakes.Add((key.WakeAtMs, key.Queue, key.Number));
        }
    }

    private void RestoreWakes()
    {
        for (var number = 1u; number <= queues.Count; number++)
        {
            if (queues[number].ThrottledUntilMs > 0)
            {
                _wakes.Add((queues[number].ThrottledUntilMs, number, 0));
            }
        }
    }
}
