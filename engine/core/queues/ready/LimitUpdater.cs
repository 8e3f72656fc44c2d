namespace Sched.Engine;

/// <summary>
/// Applies changed limits, overrides and pauses to the runs that already wait. A paused key is throttled, so grants
/// need no knowledge of pauses. A queue's new per-key limits are applied by scanning the key table in small steps,
/// after all other timed work, so that the scan delays neither schedules nor lease expiry.
/// </summary>
internal sealed class LimitUpdater(
    ApplyContext entry, QueueTable queues, KeySettingsTable keySettings, FairnessKeys keys, RoundRobin roundRobin,
    Throttles throttles) : ITimedPart
{
    // A sentinel that is never a queue ID. Adding it to _queuesWithNewLimits requests another scan of the key table
    // after the current scan ends.
    private const uint RescanMarker = 0;

    private readonly SortedSet<uint> _queuesWithNewLimits = [];

    // The key slot at which the scan resumes.
    private int _limitScanKeySlot;

    public bool HasLeftoverWork => _queuesWithNewLimits.Count > 0;

    public long NextDueMs => long.MaxValue;

    public void SetQueueLimits(QueueState queue, in QueueLimits limits)
    {
        if (queue.Limits.PerKey != limits.PerKey && keys.Count > 0)
        {
            RequestLimitScan(queue);
        }

        if (queue.Limits != limits)
        {
            throttles.SetQueueLimits(queue, in limits);
        }
    }

    public void SetKeyOverride(QueueState queue, KeySettingsRow row, KeyOverride keyOverride)
    {
        var wasGrantable = queue.LeasableCount > 0;
        PutKeySettings(queue, row with { Override = keyOverride });
        throttles.NotifyIfGrantable(queue, wasGrantable);
    }

    /// <summary>Replaces or ends one source's pause of a key or of the whole queue.</summary>
    public void SetPause(QueueState queue, KeySettingsRow row, PauseView pause)
    {
        var (wasGrantable, wasQueuePaused) = (queue.LeasableCount > 0, queue.IsPaused);
        if (row.IsWholeQueue)
        {
            SetQueuePause(queue, row, pause);
        }
        else
        {
            PutKeySettings(queue, row.WithPause(pause));
        }

        if (queue.IsPaused && !wasQueuePaused)
        {
            entry.Effects.PausedQueues.Add(queue.Number);
        }
        else if (!row.IsWholeQueue && !row.IsPaused && !pause.IsNone)
        {
            entry.Effects.PausedKeys.Add((queue.Number, row.KeyHash));
        }

        throttles.NotifyIfGrantable(queue, wasGrantable);
    }

    /// <summary>
    /// Pauses a key or the whole queue for a handler, unless a handler has paused it for longer. Returns false if too
    /// many keys are paused by handlers.
    /// </summary>
    public bool TryPauseForHandler(QueueState queue, KeySettingsRow row, long untilMs)
    {
        var current = row.GetPause(PauseSource.Handler);
        if (current.IsNone && !row.IsWholeQueue
            && !keySettings.HasCapacityForHandlerPause(queues.GetNamespaceOfQueue(queue.Number)))
        {
            return false;
        }

        if (untilMs > current.UntilMs)
        {
            SetPause(queue, row, current with { UntilMs = untilMs });
        }

        return true;
    }

    /// <summary>Removes the settings of a queue that is deleted, and the idle keys that their rates keep.</summary>
    public void RemoveKeySettings(QueueState queue)
    {
        if (queue.KeySettings is not null && keys.Count > 0)
        {
            RequestLimitScan(queue);
        }

        keySettings.RemoveAll(queue);
    }

    /// <summary>
    /// Re-evaluates the throttling of each fairness key in the queues whose limits changed. Returns false if this log
    /// entry's work budget ran out first.
    /// </summary>
    public bool DoDueWork()
    {
        while (_queuesWithNewLimits.Count > 0 && keys.FindNextUsedSlot(_limitScanKeySlot) is >= 0 and var key)
        {
            if (!entry.TrySpendWorkUnits(1))
            {
                return false;
            }

            _limitScanKeySlot = key + 1;
            if (_queuesWithNewLimits.Contains(keys.Peek(key).QueueId))
            {
                var queue = queues[keys.Peek(key).QueueId];
                var wasGrantable = queue.LeasableCount > 0;
                var limit = queue.GetKeyLimit(keys[key].KeyHash);
                keys[key].LeaseRateLimiter.ChangeRate(limit.Rate, entry.SteadyMs);
                throttles.RecheckKeyThrottle(queue, key);
                throttles.NotifyIfGrantable(queue, wasGrantable);
            }
        }

        if (_queuesWithNewLimits.Remove(RescanMarker))
        {
            _limitScanKeySlot = 0;
            return DoDueWork();
        }

        _queuesWithNewLimits.Clear();
        return true;
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        _limitScanKeySlot = fields.Serialize(_limitScanKeySlot);
        fields.SerializeLargeList(
            _queuesWithNewLimits,
            0U,
            static (ref fields, queue) => fields.Serialize(queue),
            queue => _queuesWithNewLimits.Add(queue));
    }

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

    // The operator's pause and its note are queue settings, as at the first feature level. Only its end is in the row.
    private void SetQueuePause(QueueState queue, KeySettingsRow row, PauseView pause)
    {
        if (pause.Source == PauseSource.Operator)
        {
            (queue.IsPausedByOperator, queue.PauseNote) = (!pause.IsNone, pause.Note);
            pause = pause.UntilMs == long.MaxValue ? PauseView.None(pause.Source) : pause with { Note = "" };
        }

        keySettings.Put(queue, row.WithPause(pause));
    }

    // After a collision with a key of another queue, the key's runs have the next hash.
    private void PutKeySettings(QueueState queue, KeySettingsRow row)
    {
        var nextHash = JobIds.GetNextKeyHash(row.KeyHash);
        var (before, beforeAtNextHash) = (queue.GetKeySettings(row.KeyHash), queue.GetKeySettings(nextHash));
        keySettings.Put(queue, row);
        ApplyKeySettings(queue, row.KeyHash, before);
        ApplyKeySettings(queue, nextHash, beforeAtNextHash);
    }

    private void ApplyKeySettings(QueueState queue, long keyHash, KeySettingsRow before)
    {
        if (!keys.TryGetSlot(keyHash, out var key) || keys.Peek(key).QueueId != queue.Number)
        {
            return;
        }

        var after = queue.GetKeySettings(keyHash);
        roundRobin.ChangeWeight(queue, key, before.Override.EffectiveWeight, after.Override.EffectiveWeight);
        keys[key].LeaseRateLimiter.ChangeRate(queue.GetKeyLimit(keyHash).Rate, entry.SteadyMs);
        throttles.ThrottleKeyIfAtLimit(queue, key);
        throttles.RecheckKeyThrottle(queue, key);
    }
}
