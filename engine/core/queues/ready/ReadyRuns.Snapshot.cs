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
        if (fields.Version >= 2)
        {
            fields.SerializeLargeList(
                [.. ListWeightedBands()],
                new BandOfQueue(0, 0, new WeightedBand()),
                SerializeWeightedBand,
                item => queues[item.QueueId].SetWeightedBand(item.Priority, item.Band));
        }

        if (fields.IsReading)
        {
            RestoreThrottleTimers();
            RecountRings();
        }
    }

    private IEnumerable<BandOfQueue> ListWeightedBands() =>
        from queue in queues.All
        where queue.MayHaveWeightedBands
        from priority in Enumerable.Range(0, Limits.PriorityCount)
        where queue.FindWeightedBand(priority) is not null
        select new BandOfQueue(queue.Number, priority, queue.FindWeightedBand(priority)!);

    private static BandOfQueue SerializeWeightedBand(ref SnapshotFields fields, BandOfQueue item)
    {
        var (queue, priority) = (fields.Serialize(item.QueueId), fields.Serialize(item.Priority));
        var band = fields.IsReading ? new WeightedBand() : item.Band;
        band.SerializeFields(ref fields);
        return new BandOfQueue(queue, priority, band);
    }

    private void RecountRings()
    {
        foreach (var queue in queues.All)
        {
            for (var priority = 0; priority < Limits.PriorityCount; priority++)
            {
                if (queue[priority].IsCreated)
                {
                    queue[priority].Ring.Recount(_subqueues);
                }
            }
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

    private readonly record struct BandOfQueue(uint QueueId, int Priority, WeightedBand Band);
}
