namespace Sched.Engine;

/// <summary>Serializes keys and subqueues in a snapshot.</summary>
internal sealed partial class ReadyRuns : ISnapshotPart
{
    /// <summary>Queues must be read first: the timers of throttled queues are derived from their rows.</summary>
    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.Serialize(_keyRows, RestoreKeyIndexes);
        _limitScanKeySlot = fields.Serialize(_limitScanKeySlot);
        fields.SerializeLargeList(
            _queuesWithNewLimits,
            0U,
            static (ref fields, queue) => fields.Serialize(queue),
            queue => _queuesWithNewLimits.Add(queue));
        fields.Serialize(_subqueues, pool);
        fields.Serialize(_orderedKeys, pool, IndexOrderedKey);
        if (fields.IsReading)
        {
            RestoreThrottleTimers();
        }
    }

    private void RestoreKeyIndexes(int slot)
    {
        ref readonly var key = ref _keyRows.GetReadOnly(slot);
        _keySlotByHash.Add(key.KeyHash, slot);
        if (key.RateRecheckAtMs > 0)
        {
            _throttleTimers.Add((key.RateRecheckAtMs, key.QueueId, key.KeyHash));
        }
    }

    private void RestoreThrottleTimers()
    {
        for (var queueId = 1u; queueId <= queues.Count; queueId++)
        {
            if (queues[queueId].ThrottledUntilMs > 0)
            {
                _throttleTimers.Add((queues[queueId].ThrottledUntilMs, queueId, 0));
            }
        }
    }
}
