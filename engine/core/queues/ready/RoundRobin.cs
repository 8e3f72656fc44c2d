namespace Sched.Engine;

/// <summary>
/// Keeps the subqueues that may be served in rings. A band has one ring until a key with a weight joins it. It then
/// uses a <see cref="WeightedBand"/> until all its rings are empty.
/// </summary>
internal sealed class RoundRobin(QueueTable queues, FairnessKeys keys, Subqueues subqueues)
{
    // With priority aging, each grant checks the heads of at most this many subqueues.
    private const int MaxSubqueuesPerScan = 64;

    /// <summary>The subqueue to serve next; -1 for none.</summary>
    public static int GetCurrentSubqueue(QueueState queue, int priority) =>
        queue.FindWeightedBand(priority)?.CurrentSlot ?? queue.ReadOnlyRow.BandsByPriority[priority].Ring.CurrentSlot;

    public static int CountRings(QueueState queue, int priority) => queue.FindWeightedBand(priority)?.RingCount ?? 1;

    public static SubqueueRing GetRing(QueueState queue, int priority, int index) =>
        queue.FindWeightedBand(priority)?.GetRing(index) ?? queue.ReadOnlyRow.BandsByPriority[priority].Ring;

    public void Add(QueueState queue, int subqueue)
    {
        if (!subqueues.Peek(subqueue).IsInRing)
        {
            AddToRing(queue, subqueue, GetWeight(queue, subqueue));
        }
    }

    public void Remove(QueueState queue, int subqueue)
    {
        if (subqueues.Peek(subqueue).IsInRing)
        {
            RemoveFromRing(queue, subqueue, GetWeight(queue, subqueue));
        }
    }

    /// <summary>Moves a key's subqueues to the rings of its new weight.</summary>
    public void ChangeWeight(QueueState queue, int key, int oldWeight, int newWeight)
    {
        foreach (var subqueue in subqueues.ListFrom(keys.Peek(key).FirstSubqueueSlot))
        {
            if (oldWeight != newWeight && subqueues.Peek(subqueue).IsInRing)
            {
                RemoveFromRing(queue, subqueue, oldWeight);
                AddToRing(queue, subqueue, newWeight);
            }
        }
    }

    public void ChargeRunToTurn(QueueState queue, int priority, int subqueue)
    {
        if (queue.FindWeightedBand(priority) is { } weighted)
        {
            weighted.ChargeRun(subqueues.Rows, subqueue, queue.RunsPerFairnessTurn);
        }
        else
        {
            queue[priority].Ring.ChargeRunToTurn(subqueues.Rows, queue.RunsPerFairnessTurn);
        }
    }

    /// <summary>The earliest ready time among the first subqueues of a band's rings.</summary>
    /// <param name="dropsStaleTickets">False for a query, which must not change the state.</param>
    public long GetOldestHeadMs(QueueState queue, int priority, bool dropsStaleTickets)
    {
        var (oldestMs, ringCount) = (long.MaxValue, CountRings(queue, priority));
        for (var index = 0; index < ringCount; index++)
        {
            var ring = GetRing(queue, priority, index);
            var subqueue = ring.CurrentSlot;
            for (var i = 0; i * ringCount < MaxSubqueuesPerScan && subqueue >= 0; i++)
            {
                var headMs = !dropsStaleTickets ? subqueues.GetFirstReadyMs(subqueue)
                    : subqueues.TryPeekValidTicket(subqueue, out var head) ? head.Due
                    : long.MaxValue;
                oldestMs = Math.Min(oldestMs, headMs);
                subqueue = ring.GetNext(subqueues.Rows, subqueue);
            }
        }

        return oldestMs;
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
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
            RecountRings();
        }
    }

    private void AddToRing(QueueState queue, int subqueue, int weight)
    {
        var priority = subqueues.Peek(subqueue).Priority;
        var weighted = queue.FindWeightedBand(priority);
        if (weighted is null && weight == 1)
        {
            queue[priority].Ring.Add(subqueues.Rows, subqueue);
            return;
        }

        weighted ??= WeightedBand.FromRing(ref queue[priority].Ring);
        queue.SetWeightedBand(priority, weighted);
        weighted.Add(subqueues.Rows, subqueue, weight);
    }

    private void RemoveFromRing(QueueState queue, int subqueue, int weight)
    {
        var priority = subqueues.Peek(subqueue).Priority;
        if (queue.FindWeightedBand(priority) is not { } weighted)
        {
            queue[priority].Ring.Remove(subqueues.Rows, subqueue);
            return;
        }

        weighted.Remove(subqueues.Rows, subqueue, weight);
        queue.SetWeightedBand(priority, weighted.RingCount > 0 ? weighted : null);
    }

    private int GetWeight(QueueState queue, int subqueue) =>
        queue.KeySettings is { HasWeights: true } && subqueues.Peek(subqueue).KeySlot is >= 0 and var key
            ? queue.GetKeySettings(keys.Peek(key).KeyHash).Override.EffectiveWeight
            : 1;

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
                    queue[priority].Ring.Recount(subqueues.Rows);
                }
            }
        }
    }

    private readonly record struct BandOfQueue(uint QueueId, int Priority, WeightedBand Band);
}
