namespace Sched.Engine;

/// <summary>Applies changed per-key limits to the existing keys, by scanning the key table in small steps.</summary>
internal sealed partial class ReadyRuns
{
    // A sentinel that is never a queue ID. Adding it to _changedQueues requests another scan of the key table after the
    // current scan ends.
    private const uint RescanMarker = 0;

    private readonly SortedSet<uint> _changedQueues = [];

    // The key slot at which the scan resumes.
    private int _nextKey;

    // Requests a scan of the queue's keys. A scan in progress is followed by another rather than restarted, because
    // frequent limit changes could otherwise keep it from ever reaching the last keys.
    private void RequestLimitScan(QueueState queue)
    {
        if (_changedQueues.Count == 0)
        {
            _nextKey = 0;
        }
        else if (_nextKey > 0)
        {
            _changedQueues.Add(RescanMarker);
        }

        _changedQueues.Add(queue.Number);
    }

    /// <summary>
    /// Re-evaluates the throttling of each fairness key in the queues whose limits changed. Returns false if this log
    /// entry's work budget ran out first.
    /// </summary>
    private bool ApplyChangedLimits()
    {
        while (_changedQueues.Count > 0 && _keys.Next(_nextKey) is >= 0 and var key)
        {
            if (!entry.TrySpend(1))
            {
                return false;
            }

            _nextKey = key + 1;
            if (_changedQueues.Contains(_keys.Peek(key).Queue))
            {
                var queue = queues[_keys.Peek(key).Queue];
                var wasGrantable = queue.Grantable > 0;
                _keys[key].Limiter.Change(queue.Limits.PerKey.Rate, entry.SteadyMs);
                RecheckKey(queue, key);
                NotifyIfGrantable(queue, wasGrantable);
            }
        }

        if (_changedQueues.Remove(RescanMarker))
        {
            _nextKey = 0;
            return ApplyChangedLimits();
        }

        _changedQueues.Clear();
        return true;
    }

    /// <summary>
    /// Applies changed per-key limits in the background as time advances. It runs after all other timed work, so that
    /// it delays neither schedules nor lease expiry.
    /// </summary>
    public sealed class QueueLimitScan(ReadyRuns ready) : ITimedPart
    {
        public bool IsUnfinished => ready._changedQueues.Count > 0;

        public long NextDueMs => long.MaxValue;

        public bool DoDueWork() => ready.ApplyChangedLimits();
    }
}
