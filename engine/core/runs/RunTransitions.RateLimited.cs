namespace Sched.Engine;

/// <summary>Ends a lease whose handler has reported a rate limit.</summary>
internal sealed partial class RunTransitions
{
    /// <summary>
    /// Pauses the run's key or queue, and returns the run to its place. If nothing can be paused, the run alone waits
    /// for the delay.
    /// </summary>
    public void ReturnRateLimitedRun(int slot, in AckItem item)
    {
        var key = item.AckType == AckType.KeyRateLimited ? item.Key.Span : default;
        var row = runs[slot];
        var (queue, policy) = (queues[row.QueueId], queues.GetRunPolicy(in row));
        var delayMs = Math.Clamp(item.DelayMs, Limits.MinHandlerPauseMs, queue.EffectiveMaxHandlerPauseMs);
        var isPaused = (item.AckType == AckType.QueueRateLimited || !key.IsEmpty)
            && ready.TryPauseForHandler(queue, keySettings.Get(queue, key), entry.ClockMs + delayMs);
        if (row.IsCancelling)
        {
            FinishRun(slot, RunState.Cancelled, item.Detail, runMs: item.RunMs);
            return;
        }

        var isFree = runs.RateLimitedRuns.CountAck(row.Seq, row.QueueId) && policy.EffectiveMaxAttempts > 1;
        if ((!isFree && row.AttemptCount >= policy.EffectiveMaxAttempts) || ExceedsMaxAge(in row, policy, delayMs))
        {
            FinishRun(slot, RunState.Dead, item.Detail, AttemptOutcome.RateLimited, runMs: item.RunMs);
            return;
        }

        EndAttempt(slot, AttemptOutcome.RateLimited, item.Detail);
        RevokeFencingToken(slot);
        if (isFree)
        {
            RefundAttempt(slot);
        }

        EnqueueAfterDelay(slot, isPaused ? 0 : delayMs);
    }
}
