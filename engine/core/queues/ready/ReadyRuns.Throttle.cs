namespace Sched.Engine;

/// <summary>
/// Enforces concurrency and rate limits. A key or queue at its limit is removed from the round-robin, so granting
/// leases spends no time on it. It is added back when a lease ends, its rate allows another lease, or its limit is
/// raised.
/// </summary>
internal sealed partial class ReadyRuns : ITimedPart
{
    // Timers for rate-limited queues and keys: the steady clock time at which each may lease again. Key 0 stands for
    // the queue itself.
    private readonly SortedSet<(long AtMs, uint Queue, long Key)> _wakes = [];

    // Always false, because timers that were not processed remain due and are reported through NextDueMs.
    public bool IsUnfinished => false;

    /// <summary>
    /// The next time that a queue or key stops being throttled; <see cref="long.MaxValue"/> for none.
    /// </summary>
    public long NextDueMs => _wakes.Count > 0 ? _wakes.Min.AtMs + entry.SteppedMs : long.MaxValue;

    /// <summary>Counts a new lease towards the limits.</summary>
    public void Charge(QueueState queue, int key)
    {
        queue.Count(RunState.Leased, 1);
        queue.Limiter.Charge(queue.Limits.All.Rate, entry.SteadyMs);
        ThrottleByRate(queue);
        if (key != NoKey)
        {
            ref var row = ref _keys[key];
            row.Leased++;
            row.Limiter.Charge(queue.Limits.PerKey.Rate, entry.SteadyMs);
        }
    }

    /// <summary>
    /// Frees the concurrency slots of ended leases, which may unblock other runs with the same key or queue.
    /// </summary>
    public void ReleaseConcurrency(QueueState queue, int key, int leases = 1)
    {
        var wasGrantable = queue.Grantable > 0;
        queue.Count(RunState.Leased, -leases);
        if (key != NoKey)
        {
            _keys[key].Leased--;
            Invariant.Holds(_keys[key].Leased >= 0);
            RecheckKey(queue, key);
        }

        NotifyIfGrantable(queue, wasGrantable);
    }

    public void SetLimits(QueueState queue, in QueueLimits limits)
    {
        if (queue.Limits == limits)
        {
            return;
        }

        if (queue.Limits.PerKey != limits.PerKey && _keys.Count > 0)
        {
            RequestLimitScan(queue);
        }

        var wasGrantable = queue.Grantable > 0;
        _wakes.Remove((queue.ThrottledUntilMs, queue.Number, 0));
        queue.ThrottledUntilMs = 0;
        queue.Limits = limits;
        queue.Limiter.Change(limits.All.Rate, entry.SteadyMs);
        ThrottleByRate(queue);
        NotifyIfGrantable(queue, wasGrantable);
    }

    /// <summary>
    /// Unthrottles queues and keys whose rate limit allows it. Returns false if this log entry's work budget ran out
    /// first.
    /// </summary>
    public bool DoDueWork()
    {
        while (NextDueMs <= runs.Wheel.Time)
        {
            if (!entry.TrySpend(1))
            {
                return false;
            }

            var wake = _wakes.Min;
            _wakes.Remove(wake);
            var queue = queues[wake.Queue];
            var wasGrantable = queue.Grantable > 0;
            Wake(queue, wake.Key);
            NotifyIfGrantable(queue, wasGrantable);
        }

        return true;
    }

    private void ThrottleByRate(QueueState queue)
    {
        if (queue.ThrottledUntilMs == 0 && !queue.Limiter.Allows(queue.Limits.All.Rate, entry.SteadyMs))
        {
            queue.ThrottledUntilMs = queue.Limiter.NextAllowedMs(queue.Limits.All.Rate);
            _wakes.Add((queue.ThrottledUntilMs, queue.Number, 0));
        }
    }

    /// <summary>Whether a run of this key may be leased now. Throttles the key if it has reached its limit.</summary>
    private bool MayGrant(QueueState queue, int key)
    {
        if (key == NoKey)
        {
            return true;
        }

        if (!_keys[key].IsThrottled && !IsWithinLimits(queue, in _keys[key]))
        {
            Throttle(queue, key);
        }

        return !_keys[key].IsThrottled;
    }

    private bool IsWithinLimits(QueueState queue, in KeyRow key) =>
        queue.Limits.PerKey.HasCapacityFor(key.Leased) && key.Limiter.Allows(queue.Limits.PerKey.Rate, entry.SteadyMs);

    private void Throttle(QueueState queue, int key)
    {
        ref var row = ref _keys[key];
        Invariant.Holds(!row.IsThrottled);
        row.IsThrottled = true;
        queue.Throttled += row.Ready;
        for (var subqueue = row.FirstSubqueue; subqueue >= 0; subqueue = _subqueues[subqueue].NextOfKey)
        {
            queue.BandOf(_subqueues[subqueue].Priority, _subqueues).Leave(_subqueues, subqueue);
        }

        WakeByRate(queue, ref row);
    }

    /// <summary>Rechecks a key after a change that may unthrottle it or make it idle.</summary>
    private void RecheckKey(QueueState queue, int key)
    {
        ref var row = ref _keys[key];
        if (row.IsThrottled && IsWithinLimits(queue, in row))
        {
            row.IsThrottled = false;
            queue.Throttled -= row.Ready;
            for (var subqueue = row.FirstSubqueue; subqueue >= 0; subqueue = _subqueues[subqueue].NextOfKey)
            {
                if (_subqueues[subqueue].Tickets.Count > 0)
                {
                    queue.BandOf(_subqueues[subqueue].Priority, _subqueues).Join(_subqueues, subqueue);
                }
            }
        }
        else if (row.IsThrottled)
        {
            WakeByRate(queue, ref row);
        }

        RemoveIfIdle(queue, key);
    }

    // Only rate limits need a timer: a key at its concurrency limit is checked when a lease ends.
    private void WakeByRate(QueueState queue, ref KeyRow key)
    {
        if (queue.Limits.PerKey.HasCapacityFor(key.Leased))
        {
            WakeAt(ref key, key.Limiter.NextAllowedMs(queue.Limits.PerKey.Rate));
        }
    }

    private void WakeAt(ref KeyRow key, long atMs)
    {
        if (key.WakeAtMs == 0 || key.WakeAtMs > atMs)
        {
            _wakes.Remove((key.WakeAtMs, key.Queue, key.Number));
            key.WakeAtMs = atMs;
            _wakes.Add((atMs, key.Queue, key.Number));
        }
    }

    private void Wake(QueueState queue, long keyNumber)
    {
        if (keyNumber == 0)
        {
            queue.ThrottledUntilMs = 0;
            ThrottleByRate(queue);
            return;
        }

        var isKnown = _keySlots.TryGet(keyNumber, out var key);
        Invariant.Holds(isKnown);
        _keys[key].WakeAtMs = 0;
        RecheckKey(queue, key);
    }

    /// <summary>
    /// Removes a key that has no runs. A rate-limited key is kept until its burst capacity has refilled, because
    /// otherwise a client could reset the limit by briefly going idle.
    /// </summary>
    private void RemoveIfIdle(QueueState queue, int key)
    {
        ref var row = ref _keys[key];
        if (row.Ready > 0)
        {
            return;
        }

        while (row.FirstSubqueue >= 0)
        {
            var subqueue = row.FirstSubqueue;
            row.FirstSubqueue = _subqueues[subqueue].NextOfKey;
            queue.BandOf(_subqueues[subqueue].Priority, _subqueues).Leave(_subqueues, subqueue);
            _subqueues[subqueue].Tickets.Clear(pool);
            _subqueues.Remove(subqueue);
        }

        if (row.Leased > 0 || PeekOrder(row.Number).First != 0)
        {
            return;
        }

        if (queue.Limits.PerKey.Rate.IsSet && row.Limiter.FullMs > entry.SteadyMs)
        {
            WakeAt(ref row, row.Limiter.FullMs);
            return;
        }

        _wakes.Remove((row.WakeAtMs, row.Queue, row.Number));
        _keySlots.Remove(row.Number);
        _keys.Remove(key);
    }
}
