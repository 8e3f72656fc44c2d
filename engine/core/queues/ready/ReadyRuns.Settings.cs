namespace Sched.Engine;

/// <summary>
/// Applies overrides and pauses to the runs that already wait. A paused key is throttled, so grants need no knowledge
/// of pauses.
/// </summary>
internal sealed partial class ReadyRuns
{
    public void SetKeyOverride(QueueState queue, KeySettingsRow row, KeyOverride keyOverride)
    {
        var wasGrantable = queue.LeasableCount > 0;
        PutKeySettings(queue, row with { Override = keyOverride });
        NotifyIfGrantable(queue, wasGrantable);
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

        NotifyIfGrantable(queue, wasGrantable);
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
        if (queue.KeySettings is not null && _keyRows.Count > 0)
        {
            RequestLimitScan(queue);
        }

        keySettings.RemoveAll(queue);
    }

    /// <summary>Whether a run's key has its own rate limit.</summary>
    public bool HasRateOverride(QueueState queue, long seq) =>
        queue.KeySettings is not null && queue.GetKeySettings(GetKeyHash(seq)).Override.Limit.Rate.IsSet;

    public bool HasLeases(QueueState queue, long keyHash) =>
        TryFindKey(queue, keyHash, out var key) && key.LeasedCount > 0;

    /// <summary>Whether a key has reached a limit that its override sets.</summary>
    public bool IsHeldByOverride(QueueState queue, KeySettingsRow row) =>
        TryFindKey(queue, row.KeyHash, out var key) && !IsKeyWithinLimit(row.Override.Limit, in key);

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
        if (!_keySlotByHash.TryGetSlot(keyHash, out var key) || _keyRows.GetReadOnly(key).QueueId != queue.Number)
        {
            return;
        }

        var after = queue.GetKeySettings(keyHash);
        var (oldWeight, newWeight) = (before.Override.EffectiveWeight, after.Override.EffectiveWeight);
        for (var subqueue = _keyRows[key].FirstSubqueueSlot; subqueue >= 0;
            subqueue = _subqueues[subqueue].NextSlotOfKey)
        {
            if (oldWeight != newWeight && _subqueues[subqueue].IsInRing)
            {
                RemoveFromRing(queue, subqueue, oldWeight);
                AddToRing(queue, subqueue, newWeight);
            }
        }

        _keyRows[key].LeaseRateLimiter.ChangeRate(queue.GetKeyLimit(keyHash).Rate, entry.SteadyMs);
        ThrottleKeyIfAtLimit(queue, key);
        RecheckKeyThrottle(queue, key);
    }
}
