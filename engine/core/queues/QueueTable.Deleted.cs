namespace Sched.Engine;

/// <summary>
/// Deleted queues. Retained runs refer to their queue by ID, so an ID is reused only after that history has expired.
/// </summary>
internal sealed partial class QueueTable
{
    private const int PurgedPerCommand = 1_000;

    private readonly SortedSet<(long AtMs, uint Queue)> _pendingPurge = [];
    private readonly SortedSet<uint> _free = [];

    /// <summary>Deletes a queue without live runs, schedules and sessions.</summary>
    public void Delete(QueueState queue)
    {
        Invariant.Holds(queue.PurgeAtMs == 0);
        Invariant.Holds(queue.Scheduled + queue.Ready + queue.Leased == 0);
        Invariant.Holds(queue.Schedules + queue.FollowUps == 0);
        Invariant.Holds(queue.Sessions == 0);
        (queue.ConsecutiveFailures, queue.LastFailed, queue.RecoveredMs) = (0, 0, 0);
        SpaceOf(queue.Number).Queues.Remove(queue.Name);

        // Keep the deleted queue long enough for the rate limiter state of the queue and its keys to expire.
        queue.KeepUntil(entry.SteadyMs + Limits.HistoryKeptMsMin);
        queue.PurgeAtMs = queue.KeptMs;
        RegisterDeleted(queue);
    }

    public void DeleteNamespace(NamespaceState space)
    {
        Invariant.Holds(space.Queues.Count == 0);
        space.IsDeleted = true;
        _namespaceNumbers.Remove(space.Name);
    }

    /// <summary>
    /// Adjusts a queue's schedule count. Also keeps the queue's ID reserved while old schedule revisions can still be
    /// restored, because they may refer to it.
    /// </summary>
    public void CountSchedule(uint number, int change)
    {
        var queue = this[number];
        queue.Schedules += change;
        queue.KeepUntil(entry.SteadyMs + Limits.ChangesKeptMs);
        Invariant.Holds(queue.Schedules >= 0);
    }

    /// <summary>Adjusts a queue's count of pending follow-ups.</summary>
    public void CountFollowUp(uint number, int change)
    {
        this[number].FollowUps += change;
        SpaceOf(number).FollowUps += change;
        Invariant.Holds(this[number].FollowUps >= 0);
    }

    /// <summary>Lists the deleted queues of a namespace whose history is still retained.</summary>
    public IEnumerable<uint> DeletedOf(NamespaceState space) => space.KeptQueues == 0
        ? []
        : _pendingPurge.Select(static each => each.Queue).Where(queue => this[queue].Namespace == space.Number);

    /// <summary>Frees the IDs of deleted queues whose history has expired, up to a fixed number per call.</summary>
    public void PurgeDeleted()
    {
        for (var i = 0;
            i < PurgedPerCommand && _pendingPurge.Count > 0 && _pendingPurge.Min.AtMs <= entry.SteadyMs;
            i++)
        {
            var queue = this[_pendingPurge.Min.Queue];
            _pendingPurge.Remove(_pendingPurge.Min);
            SpaceOf(queue.Number).KeptQueues--;

            // The queue may still be needed: a late ack may have replaced an outcome and left a follow-up pending, or
            // expired payloads may not be purged yet.
            var isKept = queue.KeptMs > entry.SteadyMs || queue.DeadRuns is { Count: > 0 } || queue.FollowUps > 0;
            queue.PurgeAtMs = isKept
                ? Math.Max(queue.KeptMs, entry.SteadyMs + Limits.HistoryKeptMsMin)
                : QueueState.Free;
            RegisterDeleted(queue);
            if (!isKept)
            {
                _queueStats.Forget(queue.Number);
            }
        }
    }

    private void RegisterDeleted(QueueState queue)
    {
        if (queue.PurgeAtMs == QueueState.Free)
        {
            _free.Add(queue.Number);
            return;
        }

        _pendingPurge.Add((queue.PurgeAtMs, queue.Number));
        SpaceOf(queue.Number).KeptQueues++;
    }
}
