namespace Sched.Engine;

/// <summary>
/// Keeps the subqueues that may be served in rings. A band has one ring until a key with a weight joins it. It then
/// uses a <see cref="WeightedBand"/> until all its rings are empty.
/// </summary>
internal sealed partial class ReadyRuns
{
    private void AddToRoundRobin(QueueState queue, int subqueue)
    {
        if (!_subqueues.GetReadOnly(subqueue).IsInRing)
        {
            AddToRing(queue, subqueue, GetWeight(queue, subqueue));
        }
    }

    private void RemoveFromRoundRobin(QueueState queue, int subqueue)
    {
        if (_subqueues.GetReadOnly(subqueue).IsInRing)
        {
            RemoveFromRing(queue, subqueue, GetWeight(queue, subqueue));
        }
    }

    private void AddToRing(QueueState queue, int subqueue, int weight)
    {
        var priority = _subqueues.GetReadOnly(subqueue).Priority;
        var weighted = queue.FindWeightedBand(priority);
        if (weighted is null && weight == 1)
        {
            queue[priority].Ring.Add(_subqueues, subqueue);
            return;
        }

        weighted ??= WeightedBand.FromRing(ref queue[priority].Ring);
        queue.SetWeightedBand(priority, weighted);
        weighted.Add(_subqueues, subqueue, weight);
    }

    private void RemoveFromRing(QueueState queue, int subqueue, int weight)
    {
        var priority = _subqueues.GetReadOnly(subqueue).Priority;
        if (queue.FindWeightedBand(priority) is not { } weighted)
        {
            queue[priority].Ring.Remove(_subqueues, subqueue);
            return;
        }

        weighted.Remove(_subqueues, subqueue, weight);
        queue.SetWeightedBand(priority, weighted.RingCount > 0 ? weighted : null);
    }

    private void ChargeRunToTurn(QueueState queue, int priority, int subqueue)
    {
        if (queue.FindWeightedBand(priority) is { } weighted)
        {
            weighted.ChargeRun(_subqueues, subqueue, queue.RunsPerFairnessTurn);
        }
        else
        {
            queue[priority].Ring.ChargeRunToTurn(_subqueues, queue.RunsPerFairnessTurn);
        }
    }

    private int GetWeight(QueueState queue, int subqueue) =>
        queue.KeySettings is { HasWeights: true } && _subqueues.GetReadOnly(subqueue).KeySlot is not NoKey and var key
            ? queue.GetKeySettings(_keyRows.GetReadOnly(key).KeyHash).Override.EffectiveWeight
            : 1;

    /// <summary>The subqueue to serve next; -1 for none.</summary>
    private static int GetCurrentSubqueue(QueueState queue, int priority) =>
        queue.FindWeightedBand(priority)?.CurrentSlot ?? queue.ReadOnlyRow.BandsByPriority[priority].Ring.CurrentSlot;

    private static int CountRings(QueueState queue, int priority) => queue.FindWeightedBand(priority)?.RingCount ?? 1;

    private static SubqueueRing GetRing(QueueState queue, int priority, int index) =>
        queue.FindWeightedBand(priority)?.GetRing(index) ?? queue.ReadOnlyRow.BandsByPriority[priority].Ring;

    /// <summary>The earliest ready time among the first subqueues of a band's rings.</summary>
    /// <param name="dropsStaleTickets">False for a query, which must not change the state.</param>
    private long GetOldestHeadMs(QueueState queue, int priority, bool dropsStaleTickets)
    {
        var (oldestMs, ringCount) = (long.MaxValue, CountRings(queue, priority));
        for (var index = 0; index < ringCount; index++)
        {
            var ring = GetRing(queue, priority, index);
            var subqueue = ring.CurrentSlot;
            for (var i = 0; i * ringCount < MaxSubqueuesPerScan && subqueue >= 0; i++)
            {
                var headMs = !dropsStaleTickets ? GetFirstReadyMs(subqueue)
                    : TryPeekValidTicket(subqueue, out var head) ? head.Due
                    : long.MaxValue;
                oldestMs = Math.Min(oldestMs, headMs);
                subqueue = ring.GetNext(_subqueues, subqueue);
            }
        }

        return oldestMs;
    }
}
