namespace Sched.Engine;

/// <summary>Applies changed per-key limits to the existing keys, by scanning the key table in small steps.</summary>
internal sealed partial class ReadyRuns
{
    // A sentinel that is never a queue ID. Adding it to _queuesWithNewLimits requests another scan of the key table
    // after the current scan ends.
    private const uint RescanMarker = 0;

    private readonly SortedSet<uint> _queuesWithNewLimits = [];

    // The key slot at which the scan resumes.
    private int _limitScanKeySlot;

    // Requests a scan of the queue's keys. A scan in progress is followed by another rather than restarted, because
    // frequent limit changes could otherwise keep it from ever reaching the last keys.
    private void RequestLimitScan(QueueState queue)
    {
        if (_queuesWithNewLimits.Count == 0)
        {
            _limitScanKeySlot = 0;
        }
        else if (_limitScanKeySlot > 0)
        {
            _queuesWithNewLimits.Add(RescanMarker);
        }

        _queuesWithNewLimits.Add(queue.Number);
    }

    /// <summary>
    /// Re-evaluates the throttling of each fairness key in the queues whose limits changed. Returns false if this log
    /// entry's work budget ran out first.
    /// </summary>
    private bool ApplyChangedLimits()
    {
        while (_queuesWithNewLimits.Count > 0 && _keyRows.FindNextUsedSlot(_limitScanKeySlot) is >= 0 and var key)
        {
            if (!entry.TrySpendWorkUnits(1))
            {
                return false;
            }

            _limitScanKeySlot = key + 1;
            if (_queuesWithNewLimits.Contains(_keyRows.GetReadOnly(key).QueueId))
            {
                var queue = queues[_keyRows.GetReadOnly(key).QueueId];
                var wasGrantable = queue.LeasableCount > 0;
                var limit = queue.GetKeyLimit(_keyRows[key].KeyHash);
                _keyRows[key].LeaseRateLimiter.ChangeRate(limit.Rate, entry.SteadyMs);
                RecheckKeyThrottle(queue, key);
                NotifyIfGrantable(queue, wasGrantable);
            }
        }

        if (_queuesWithNewLimits.Remove(RescanMarker))
        {
            _limitScanKeySlot = 0;
            return ApplyChangedLimits();
        }

        _queuesWithNewLimits.Clear();
        return true;
    }

    /// <summary>
    /// Applies changed per-key limits in the background as time advances. It runs after all other timed work, so that
    /// it delays neither schedules nor lease expiry.
    /// </summary>
    public sealed class QueueLimitScan(ReadyRuns ready) : ITimedPart
    {
        public bool HasLeftoverWork => ready._queuesWithNewLimits.Count > 0;

        public long NextDueMs => long.MaxValue;

        public bool DoDueWork() => ready.ApplyChangedLimits();
    }
}
