namespace Sched.Engine;

/// <summary>Serializes keys and subqueues in a snapshot.</summary>
internal sealed partial class ReadyRuns : ISnapshotPart
{
    /// <summary>Queues must be read first: the timers of throttled queues are derived from their rows.</summary>
    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.Pass(_keys, RestoreKey);
        _nextKey = fields.Pass(_nextKey);
        fields.PassMany(
            _changedQueues, 0U, static (ref fields, queue) => fields.Pass(queue), queue => _changedQueues.Add(queue));
        fields.Pass(_lines, pool);
        fields.Pass(_orders, pool, IndexOrder);
        if (fields.IsReading)
        {
            RestoreWakes();
        }
    }

    private void RestoreKey(int slot)
    {
        ref readonly var key = ref _keys.Peek(slot);
        _keySlots.Add(key.Number, slot);
        if (key.WakesMs > 0)
        {
            _wakes.Add((key.WakesMs, key.Queue, key.Number));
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
