using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Transitions that end a run's lease and queue the run for another attempt.</summary>
internal sealed partial class RunTransitions
{
    /// <summary>
    /// Ends a failed attempt and counts it toward the attempt limit. The run is retried after a delay, or becomes dead.
    /// </summary>
    /// <param name="delayMs">The delay that the worker requested; 0 uses the run's backoff.</param>
    /// <param name="runMs">See <see cref="AckItem.RunMs"/>.</param>
    public void FailAttempt(int slot, AttemptOutcome outcome, long delayMs, ReadOnlyMemory<byte> detail, int runMs = 0)
    {
        ref readonly var row = ref runs[slot];
        Invariant.Holds(row.State == RunState.Leased);
        var policy = queues.GetRunPolicy(in row);
        var waitMs = delayMs > 0
            ? delayMs
            : RunBackoff.ComputeDelayMs(entry.HashKey, row.Seq, row.AttemptCount, policy);
        if (row.AttemptCount >= policy.EffectiveMaxAttempts
            || savedStates.Find(row.Seq)?.EarlierFailureCount + row.AttemptCount >= Limits.MaxFailuresPerJob
            || ExceedsMaxAge(in row, policy, waitMs))
        {
            FinishRun(slot, RunState.Dead, detail, outcome, runMs: runMs);
            return;
        }

        if (IsNextOccurrenceBeforeRetry(row.Seq, policy, waitMs))
        {
            var error = entry.Rules.DropsOnlyBlockingRetries ? DroppedRetry.AddReason(detail.Span) : detail;
            FinishRun(slot, RunState.Dead, error, outcome, runMs: runMs);
            return;
        }

        EndAttempt(slot, outcome, detail, isFailure: outcome == AttemptOutcome.RateLimited);
        EnqueueAfterDelay(slot, waitMs);
    }

    /// <summary>Reschedules the run without counting the attempt.</summary>
    public void Snooze(int slot, AttemptOutcome outcome, long waitMs, ReadOnlyMemory<byte> detail)
    {
        Invariant.Holds(waitMs > 0);
        if (ExceedsMaxAge(in runs[slot], queues.GetRunPolicy(in runs[slot]), waitMs))
        {
            FinishRun(slot, RunState.Dead, detail, outcome);
            return;
        }

        EndAttempt(slot, outcome, detail);
        RevokeFencingToken(slot);
        RefundAttempt(slot);
        EnqueueAfterDelay(slot, waitMs);
    }

    /// <summary>
    /// Ends the lease without counting the attempt, and schedules the run for its suspension's timeout. The run's
    /// maximum age does not limit a suspension.
    /// </summary>
    public void Suspend(int slot, long timeoutMs)
    {
        Invariant.Holds(timeoutMs > 0);
        EndAttempt(slot, AttemptOutcome.Suspended, default);
        RevokeFencingToken(slot);
        RefundAttempt(slot);
        EnqueueAfterDelay(slot, timeoutMs);
    }

    /// <summary>Makes the run ready immediately without counting the attempt.</summary>
    /// <param name="isCounted">Whether this release counts toward <see cref="Limits.MaxUncountedReleases"/>.</param>
    public void ReleaseAndRefundAttempt(
        int slot, AttemptOutcome outcome, bool isCounted = true, ReadOnlyMemory<byte> detail = default)
    {
        EndAttempt(slot, outcome, detail);
        if (outcome == AttemptOutcome.Released)
        {
            RevokeFencingToken(slot);
        }

        RefundAttempt(slot);
        ref var changed = ref runs.EditRow(slot);
        changed.UnchargedReleaseCount += isCounted ? (byte)1 : (byte)0;

        EnqueueAfterDelay(slot, 0);
    }

    /// <summary>Records the attempt outcome and ends the lease.</summary>
    /// <param name="isFailure">Whether the run counts as failed although its outcome normally is no failure.</param>
    private void EndAttempt(int slot, AttemptOutcome outcome, ReadOnlyMemory<byte> detail, bool isFailure = false)
    {
        RecordAttempt(slot, outcome, detail);
        ref readonly var row = ref runs[slot];
        if (isFailure || outcome is AttemptOutcome.Failed or AttemptOutcome.WorkerLost or AttemptOutcome.TimedOut)
        {
            queues.RecordFailure(queues[row.QueueId], row.Seq);
            queues[row.QueueId].LiveFailedCount += runs.MarkFailed(slot) ? 1 : 0;
        }
        else if (outcome is AttemptOutcome.Snoozed or AttemptOutcome.RateLimited or AttemptOutcome.Suspended)
        {
            ClearFailure(slot);
        }

        ref var changed = ref runs.EditRow(slot);
        changed.MayHaveStarted |= outcome is not (AttemptOutcome.Released or AttemptOutcome.Unsupported);
        changed.HasLostLease |= outcome.IsInDoubt(entry.Rules);
        changed.LostWorkerCount +=
            outcome == AttemptOutcome.WorkerLost && changed.LostWorkerCount < byte.MaxValue ? (byte)1 : (byte)0;

        leases.RemoveLeases(slot);
    }

    private void RecordAttempt(int slot, AttemptOutcome outcome, ReadOnlyMemory<byte> detail)
    {
        ref var row = ref runs.EditRow(slot);
        Invariant.Holds(row.State == RunState.Leased);
        Invariant.Holds(row.LeaseToken != 0);
        reads.Put(new AttemptRecord
        {
            Token = new FencingToken(row.LeaseToken),
            RunSeq = row.Seq,
            LeasedMs = row.LeasedAtMs,
            EndedMs = entry.ClockMs,
            Outcome = outcome,
            Session = row.SessionNumber,
            PreviousToken = new FencingToken(row.LastAttemptToken),
            ErrorMessage = detail,
        });
        history.ChargeAttempt(queues[row.QueueId], detail.Length);
        row.LastAttemptToken = row.LeaseToken;
    }

    /// <summary>Revokes the fencing token, so that all further acks from the worker are rejected.</summary>
    public void RevokeFencingToken(int slot)
    {
        ref var changed = ref runs.EditRow(slot);
        changed.LeaseToken = 0;
        changed.AckType = AckType.None;
    }

    private void RefundAttempt(int slot)
    {
        ref var changed = ref runs.EditRow(slot);
        changed.AttemptCount--;
        Invariant.Holds(changed.AttemptCount >= 0);
    }

    private void EnqueueAfterDelay(int slot, long waitMs)
    {
        Invariant.Holds(runs[slot].LeaseBlockSlot < 0);
        ref var changed = ref runs.EditRow(slot);
        changed.State = waitMs > 0 ? RunState.Scheduled : RunState.Ready;
        changed.DueMs = Math.Min(entry.ClockMs + waitMs, Ticket.MaxDue);
        changed.DueClockEra = waitMs > 0 ? entry.ClockEra : RunRow.ImmediateDueEraMarker;

        // If the clock was rewound while the run was leased, its first due time may now be in the future.
        if (changed.FirstDueMs > entry.ClockMs)
        {
            changed.FirstDueMs = entry.ClockMs;
            runs.StartDeadlines.SetTimer(slot);
        }

        EnqueueRun(slot, isReturned: waitMs == 0);
        if (runs.KeyTakeovers.TryFindByOlderRun(runs[slot].Seq, out var takeover)
            && !savedStates.HasBegun(runs[slot].Seq))
        {
            FinishRun(slot, RunState.Cancelled, default, replacedBy: takeover.NewerRunSeq);
        }
        else
        {
            ExpireIfTooLate(runs[slot].Seq);
        }
    }

    /// <summary>
    /// Whether the schedule's next occurrence is due before this run's next attempt. If so, the run is not retried: the
    /// default policy retries for about a day, and the schedule would skip its occurrences for all that time.
    /// </summary>
    private bool IsNextOccurrenceBeforeRetry(long seq, RunPolicy policy, long waitMs) =>
        policy.HasDefaultRetries && scheduleRuns.IsRetryAfterNextRun(seq, entry.ClockMs, waitMs);

    private bool ExceedsMaxAge(in RunRow row, RunPolicy policy, long waitMs) =>
        policy.MaxAgeMs > 0
        && entry.ClockMs + waitMs > waits.GetAgeStartMs(row.Seq, row.FirstDueMs) + policy.MaxAgeMs;
}
