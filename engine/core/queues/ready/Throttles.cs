namespace Sched.Engine;

/// <summary>
/// Enforces concurrency and rate limits. A key or queue at its limit is removed from the round-robin, so granting
/// leases spends no time on it. It is added back when a lease ends, its rate allows another lease, or its limit is
/// raised.
/// </summary>
internal sealed class Throttles(
    ApplyContext entry, RunTable runs, QueueTable queues, FairnessKeys keys, KeyLines lines,
    Subqueues subqueues, RoundRobin roundRobin) : ITimedPart
{
    // Timers for rate-limited queues and keys: the steady clock time at which each may lease again. Key 0 stands for
    // the queue itself.
    private readonly SortedSet<(long AtMs, uint Queue, long Key)> _timers = [];

    // Always false, because timers that were not processed remain due and are reported through NextDueMs.
    public bool HasLeftoverWork => false;

    /// <summary>
    /// The next time that a queue or key stops being throttled; <see cref="long.MaxValue"/> for none.
    /// </summary>
    public long NextDueMs =>
        _timers.Count > 0 ? _timers.Min.AtMs + entry.ClockCorrectionMs : long.MaxValue;

    /// <summary>Notifies the leader if the queue now has runs to lease and had none before.</summary>
    public void NotifyIfGrantable(QueueState queue, bool wasGrantable)
    {
        if (!wasGrantable && queue.LeasableCount > 0)
        {
            entry.Effects.NewlyLeasableQueues.Add(queue.Number);
        }
    }

    /// <summary>Counts a new lease towards the limits.</summary>
    public void ChargeLeaseToLimits(QueueState queue, int key)
    {
        queue.AdjustRunCount(RunState.Leased, 1);
        queue.LeaseRateLimiter.ConsumePermits(queue.Limits.WholeQueue.Rate, entry.SteadyMs);
        ThrottleQueueIfOverRate(queue);
        if (key != FairnessKeys.NoKey)
        {
            ref var row = ref keys[key];
            row.LeasedCount++;
            row.LeaseRateLimiter.ConsumePermits(queue.GetKeyLimit(row.KeyHash).Rate, entry.SteadyMs);

            // A key at its limit is otherwise throttled at its next turn, and would add to its ring's rate until then.
            if (queue.KeySettings is { HasWeights: true })
            {
                ThrottleKeyIfAtLimit(queue, key);
            }
        }
    }

    /// <summary>
    /// Frees the concurrency slots of ended leases, which may unblock other runs with the same key or queue.
    /// </summary>
    public void ReleaseConcurrency(QueueState queue, int key, int leases = 1)
    {
        var wasGrantable = queue.LeasableCount > 0;
        queue.AdjustRunCount(RunState.Leased, -leases);
        if (key != FairnessKeys.NoKey)
        {
            keys[key].LeasedCount--;
            Invariant.Holds(keys[key].LeasedCount >= 0);
            RecheckKeyThrottle(queue, key);
        }

        NotifyIfGrantable(queue, wasGrantable);
    }

    public void SetQueueLimits(QueueState queue, in QueueLimits limits)
    {
        var wasGrantable = queue.LeasableCount > 0;
        _timers.Remove((queue.ThrottledUntilMs, queue.Number, 0));
        queue.ThrottledUntilMs = 0;
        queue.Limits = limits;
        queue.LeaseRateLimiter.ChangeRate(limits.WholeQueue.Rate, entry.SteadyMs);
        ThrottleQueueIfOverRate(queue);
        NotifyIfGrantable(queue, wasGrantable);
    }

    /// <summary>
    /// Unthrottles queues and keys whose rate limit allows it. Returns false if this log entry's work budget ran out
    /// first.
    /// </summary>
    public bool DoDueWork()
    {
        while (NextDueMs <= runs.TimingWheel.Time)
        {
            if (!entry.TrySpendWorkUnits(1))
            {
                return false;
            }

            var timer = _timers.Min;
            _timers.Remove(timer);
            var queue = queues[timer.Queue];
            var wasGrantable = queue.LeasableCount > 0;
            OnThrottleTimer(queue, timer.Key);
            NotifyIfGrantable(queue, wasGrantable);
        }

        return true;
    }

    /// <summary>Whether a run of this key may be leased now. Throttles the key if it has reached its limit.</summary>
    public bool TryPassKeyLimits(QueueState queue, int key)
    {
        if (key == FairnessKeys.NoKey)
        {
            return true;
        }

        ThrottleKeyIfAtLimit(queue, key);
        return !keys[key].IsThrottled;
    }

    public bool IsKeyWithinLimit(in RunLimit limit, in FairnessKeyRow key) =>
        limit.HasCapacityFor(key.LeasedCount) && key.LeaseRateLimiter.CanAcquire(limit.Rate, entry.SteadyMs);

    public void ThrottleKeyIfAtLimit(QueueState queue, int key)
    {
        ref var row = ref keys[key];
        if (row.IsThrottled || CanKeyLease(queue, in row))
        {
            return;
        }

        row.IsThrottled = true;
        queue.KeyThrottledRunCount += row.ReadyCount;
        foreach (var subqueue in subqueues.ListFrom(row.FirstSubqueueSlot))
        {
            roundRobin.Remove(queue, subqueue);
        }

        ScheduleRateRecheck(queue, ref row);
    }

    /// <summary>Rechecks a key after a change that may unthrottle it or make it idle.</summary>
    public void RecheckKeyThrottle(QueueState queue, int key)
    {
        ref var row = ref keys[key];
        if (row.IsThrottled && CanKeyLease(queue, in row))
        {
            row.IsThrottled = false;
            queue.KeyThrottledRunCount -= row.ReadyCount;
            foreach (var subqueue in subqueues.ListFrom(row.FirstSubqueueSlot))
            {
                if (subqueues[subqueue].Tickets.Count > 0)
                {
                    roundRobin.Add(queue, subqueue);
                }
            }
        }
        else if (row.IsThrottled)
        {
            ScheduleRateRecheck(queue, ref row);
        }

        RemoveKeyIfIdle(queue, key);
    }

    /// <summary>
    /// Removes a key that has no runs. A rate-limited key is kept until its burst capacity has refilled, because
    /// otherwise a client could reset the limit by briefly going idle.
    /// </summary>
    public void RemoveKeyIfIdle(QueueState queue, int key)
    {
        ref var row = ref keys[key];
        if (row.ReadyCount > 0)
        {
            return;
        }

        while (row.FirstSubqueueSlot >= 0)
        {
            roundRobin.Remove(queue, row.FirstSubqueueSlot);
            row.FirstSubqueueSlot = subqueues.Remove(row.FirstSubqueueSlot);
        }

        if (row.LeasedCount > 0 || lines.Peek(row.KeyHash).LeasableSeq != 0)
        {
            return;
        }

        if (queue.GetKeyLimit(row.KeyHash).Rate.IsSet && row.LeaseRateLimiter.BucketFullAtMs > entry.SteadyMs)
        {
            SetKeyTimer(ref row, row.LeaseRateLimiter.BucketFullAtMs);
            return;
        }

        _timers.Remove((row.RateRecheckAtMs, row.QueueId, row.KeyHash));
        keys.Remove(key);
    }

    /// <summary>Derives the timers from the rows of the queues and keys, after a snapshot was read.</summary>
    public void RestoreTimers()
    {
        _timers.UnionWith(
            from queue in queues.All
            where queue.ThrottledUntilMs > 0
            select (queue.ThrottledUntilMs, queue.Number, 0L));
        for (var slot = keys.FindNextUsedSlot(0); slot >= 0; slot = keys.FindNextUsedSlot(slot + 1))
        {
            if (keys.Peek(slot) is { RateRecheckAtMs: > 0 } key)
            {
                _timers.Add((key.RateRecheckAtMs, key.QueueId, key.KeyHash));
            }
        }
    }

    private void ThrottleQueueIfOverRate(QueueState queue)
    {
        if (queue.ThrottledUntilMs == 0
            && !queue.LeaseRateLimiter.CanAcquire(queue.Limits.WholeQueue.Rate, entry.SteadyMs))
        {
            queue.ThrottledUntilMs = queue.LeaseRateLimiter.GetNextAllowedMs(queue.Limits.WholeQueue.Rate);
            _timers.Add((queue.ThrottledUntilMs, queue.Number, 0));
        }
    }

    private bool CanKeyLease(QueueState queue, in FairnessKeyRow key) =>
        queue.GetKeySettings(key.KeyHash) is { IsPaused: false } settings
        && IsKeyWithinLimit(settings.Override.GetEffectiveLimit(queue.Limits.PerKey), in key);

    // Only rate limits need a timer: a key is also checked when a lease or a pause ends.
    private void ScheduleRateRecheck(QueueState queue, ref FairnessKeyRow key)
    {
        var limit = queue.GetKeyLimit(key.KeyHash);
        if (limit.HasCapacityFor(key.LeasedCount) && !queue.GetKeySettings(key.KeyHash).IsPaused)
        {
            SetKeyTimer(ref key, key.LeaseRateLimiter.GetNextAllowedMs(limit.Rate));
        }
    }

    private void SetKeyTimer(ref FairnessKeyRow key, long atMs)
    {
        if (key.RateRecheckAtMs == 0 || key.RateRecheckAtMs > atMs)
        {
            _timers.Remove((key.RateRecheckAtMs, key.QueueId, key.KeyHash));
            key.RateRecheckAtMs = atMs;
            _timers.Add((atMs, key.QueueId, key.KeyHash));
        }
    }

    private void OnThrottleTimer(QueueState queue, long keyHash)
    {
        if (keyHash == 0)
        {
            queue.ThrottledUntilMs = 0;
            ThrottleQueueIfOverRate(queue);
            return;
        }

        var isKnown = keys.TryGetSlot(keyHash, out var key);
        Invariant.Holds(isKnown);
        keys[key].RateRecheckAtMs = 0;
        RecheckKeyThrottle(queue, key);
    }
}
