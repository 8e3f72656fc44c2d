namespace Sched.Engine;

/// <summary>Ends a lease whose handler has reported a rate limit.</summary>
internal sealed partial class RunTransitions
{
    /// <summary>
    /// Pauses the run's key or queue, and returns the run to its place. If nothing can be paused, the run alone waits
    /// for the delay. Once the run has no free returns left, the ack is also a failure, so that a rate-limited job
    /// lasts at least as long as a failing one.
    /// </summary>
    public void ReturnRateLimitedRun(int slot, in AckItem item)
    {
        var key = item.AckType == AckType.KeyRateLimited ? item.Key.Span : default;
        var row = runs[slot];
        var (queue, policy) = (queues[row.QueueId], queues.GetRunPolicy(in row));
        var delayMs = Math.Clamp(item.DelayMs, Limits.MinHandlerPauseMs, queue.EffectiveMaxHandlerPauseMs);
        var isPaused = (item.AckType == AckType.QueueRateLimited || !key.IsEmpty)
            && ready.LimitUpdater.TryPauseForHandler(queue, keySettings.Get(queue, key), entry.ClockMs + delayMs);
        if (row.IsCancelling)
        {
            FinishRun(slot, RunState.Cancelled, item.Detail, runMs: item.RunMs);
            return;
        }

        var usesAttempt = !runs.RateLimitedRuns.CountAck(row.Seq, row.QueueId) || policy.EffectiveMaxAttempts == 1;
        if (usesAttempt && !entry.Rules.FailsChargedRateLimits)
        {
            ChargeRateLimitWithoutFailure(slot, in item, delayMs, isPaused);
        }
        else if (usesAttempt)
        {
            var backoffMs = RunBackoff.ComputeDelayMs(entry.HashKey, row.Seq, row.AttemptCount, policy);
            FailAttempt(slot, AttemptOutcome.RateLimited, Math.Max(delayMs, backoffMs), item.Detail, item.RunMs);
        }
        else if (ExceedsMaxAge(in row, policy, delayMs))
        {
            FinishRun(slot, RunState.Dead, item.Detail, AttemptOutcome.RateLimited, runMs: item.RunMs);
        }
        else
        {
            EndAttempt(slot, AttemptOutcome.RateLimited, item.Detail);
            RevokeFencingToken(slot);
            RefundAttempt(slot);
            EnqueueAfterDelay(slot, isPaused ? 0 : delayMs);
        }
    }
}
