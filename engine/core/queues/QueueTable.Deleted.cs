namespace Sched.Engine;

/// <summary>
/// Deleted queues. Retained runs refer to their queue by ID, so an ID is reused only after that history has expired.
/// </summary>
internal sealed partial class QueueTable
{
    private const int MaxPurgesPerCommand = 1_000;

    private readonly SortedSet<(long AtMs, uint Queue)> _queuesPendingPurge = [];
    private readonly SortedSet<uint> _freeQueueIds = [];

    public bool IsPurgeDue => _queuesPendingPurge.Count > 0 && _queuesPendingPurge.Min.AtMs <= entry.SteadyMs;

    /// <summary>Deletes a queue without live runs, schedules and sessions.</summary>
    public void Delete(QueueState queue)
    {
        Invariant.Holds(queue.PurgeAtMs == 0);
        Invariant.Holds(queue.ScheduledCount + queue.ReadyCount + queue.LeasedCount == 0);
        Invariant.Holds(queue.ScheduleCount + queue.PendingFollowUpCount == 0);
        Invariant.Holds(queue.SessionCount == 0);
        (queue.ConsecutiveFailures, queue.LastFailedRunSeq, queue.FailureStreakEndedAtMs) = (0, 0, 0);
        GetNamespaceOfQueue(queue.Number).QueueNumbersByName.Remove(queue.Name);

        // Keep the deleted queue long enough for the rate limiter state of the queue and its keys to expire.
        queue.ExtendRetentionTo(entry.SteadyMs + Limits.MinRetentionMs);
        queue.PurgeAtMs = queue.RetainUntilMs;
        RegisterDeletedQueue(queue);
    }

    public void DeleteNamespace(NamespaceState ns)
    {
        Invariant.Holds(ns.QueueNumbersByName.Count == 0);
        ns.IsDeleted = true;
        _namespaceIdByName.Remove(ns.Name);
    }

    /// <summary>
    /// Adjusts a queue's schedule count. Also keeps the queue's ID reserved while old schedule revisions can still be
    /// restored, because they may refer to it.
    /// </summary>
    public void AdjustScheduleCount(uint number, int delta)
    {
        var queue = this[number];
        queue.ScheduleCount += delta;
        queue.ExtendRetentionTo(entry.SteadyMs + Limits.ScheduleChangeRetentionMs);
        Invariant.Holds(queue.ScheduleCount >= 0);
    }

    /// <summary>Adjusts a queue's count of pending follow-ups.</summary>
    public void AdjustFollowUpCount(uint number, int delta)
    {
        this[number].PendingFollowUpCount += delta;
        GetNamespaceOfQueue(number).PendingFollowUpCount += delta;
        Invariant.Holds(this[number].PendingFollowUpCount >= 0);
    }

    /// <summary>Lists the deleted queues of a namespace whose history is still retained.</summary>
    public IEnumerable<uint> ListDeletedQueues(NamespaceState ns) => ns.DeletedQueueCount == 0
        ? []
        : _queuesPendingPurge.Select(static each => each.Queue)
            .Where(queue => this[queue].NamespaceNumber == ns.Number);

    /// <summary>Frees the IDs of deleted queues whose history has expired, up to a fixed number per call.</summary>
    public void PurgeDeletedQueues()
    {
        for (var i = 0; i < MaxPurgesPerCommand && IsPurgeDue; i++)
        {
            var queue = this[_queuesPendingPurge.Min.Queue];
            _queuesPendingPurge.Remove(_queuesPendingPurge.Min);
            GetNamespaceOfQueue(queue.Number).DeletedQueueCount--;

            // The queue may still be needed: a late ack may have replaced an outcome and left a follow-up pending, or
            // expired payloads may not be purged yet.
            var isKept = queue.RetainUntilMs > entry.SteadyMs || queue.DeadRunLists is { Count: > 0 }
                || queue.PendingFollowUpCount > 0;
            queue.PurgeAtMs = isKept
                ? Math.Max(queue.RetainUntilMs, entry.SteadyMs + Limits.MinRetentionMs)
                : QueueState.PurgedMarker;
            RegisterDeletedQueue(queue);
            if (!isKept)
            {
                _queueStats.ClearStats(queue.Number);
            }
        }
    }

    private void RegisterDeletedQueue(QueueState queue)
    {
        if (queue.PurgeAtMs == QueueState.PurgedMarker)
        {
            _freeQueueIds.Add(queue.Number);
            return;
        }

        _queuesPendingPurge.Add((queue.PurgeAtMs, queue.Number));
        GetNamespaceOfQueue(queue.Number).DeletedQueueCount++;
    }
}
