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
        var policy = queues.PolicyOf(in row);
        var waitMs = delayMs > 0 ? delayMs : RunBackoff.Ms(entry.HashKey, row.Seq, row.Attempts, policy);
        if (row.Attempts >= policy.AttemptsMax
            || ExceedsMaxAge(in row, policy, waitMs)
            || IsOvertaken(row.Seq, policy, waitMs))
        {
            Finish(slot, RunState.Dead, detail, outcome, runMs: runMs);
            return;
        }

        EndAttempt(slot, outcome, detail);
        EnqueueAfter(slot, waitMs);
    }

    /// <summary>Reschedules the run without counting the attempt.</summary>
    public void Snooze(int slot, AttemptOutcome outcome, long waitMs, ReadOnlyMemory<byte> detail)
    {
        Invariant.Holds(waitMs > 0);
        if (ExceedsMaxAge(in runs[slot], queues.PolicyOf(in runs[slot]), waitMs))
        {
            Finish(slot, RunState.Dead, detail, outcome);
            return;
        }

        EndAttempt(slot, outcome, detail);
        Revoke(slot);
        RefundAttempt(slot);
        EnqueueAfter(slot, waitMs);
    }

    /// <summary>Makes the run ready immediately without counting the attempt.</summary>
    /// <param name="isCounted">Whether this release counts toward <see cref="Limits.FreeReturnsMax"/>.</param>
    public void ReturnFree(
        int slot, AttemptOutcome outcome, bool isCounted = true, ReadOnlyMemory<byte> detail = default)
    {
        EndAttempt(slot, outcome, detail);
        if (outcome == AttemptOutcome.Released)
        {
            Revoke(slot);
        }

        RefundAttempt(slot);
        ref var changed = ref runs.Change(slot);
        changed.FreeReturns += isCounted ? (byte)1 : (byte)0;

        EnqueueAfter(slot, 0);
    }

    /// <summary>Records the attempt outcome and ends the lease.</summary>
    private void EndAttempt(int slot, AttemptOutcome outcome, ReadOnlyMemory<byte> detail)
    {
        ref readonly var row = ref runs[slot];
        Invariant.Holds(row.State == RunState.Leased);
        Invariant.Holds(row.Token != 0);
        reads.Put(new AttemptRecord
        {
            Token = new FencingToken(row.Token),
            Seq = row.Seq,
            LeasedMs = row.LeasedMs,
            EndedMs = entry.ClockMs,
            End = outcome,
            Session = row.Session,
            Previous = new FencingToken(row.LastAttempt),
            Detail = detail,
        });
        if (outcome is AttemptOutcome.Failed or AttemptOutcome.WorkerLost or AttemptOutcome.TimedOut)
        {
            queues.RecordFailure(queues[row.Queue], row.Seq);
            queues[row.Queue].LiveFailed += runs.MarkFailed(slot) ? 1 : 0;
        }
        else if (outcome == AttemptOutcome.Snoozed)
        {
            ClearFailure(slot);
        }

        ref var changed = ref runs.Change(slot);
        changed.LastAttempt = changed.Token;
        changed.MayHaveStarted |= outcome is not (AttemptOutcome.Released or AttemptOutcome.Unsupported);
        changed.HasLostLease |= outcome.IsInDoubt;
        changed.LostWorkers +=
            outcome == AttemptOutcome.WorkerLost && changed.LostWorkers < byte.MaxValue ? (byte)1 : (byte)0;

        leases.Remove(slot);
    }

    /// <summary>Revokes the fencing token, so that all further acks from the worker are rejected.</summary>
    private void Revoke(int slot)
    {
        ref var changed = ref runs.Change(slot);
        changed.Token = 0;
        changed.AckType = AckType.None;
    }

    private void RefundAttempt(int slot)
    {
        ref var changed = ref runs.Change(slot);
        changed.Attempts--;
        Invariant.Holds(changed.Attempts >= 0);
    }

    private void EnqueueAfter(int slot, long waitMs)
    {
        Invariant.Holds(runs[slot].Block < 0);
        ref var changed = ref runs.Change(slot);
        changed.State = waitMs > 0 ? RunState.Scheduled : RunState.Ready;
        changed.DueMs = Math.Min(entry.ClockMs + waitMs, Ticket.DueMax);
        changed.DelayEra = waitMs > 0 ? entry.Era : RunRow.Immediate;

        // If the clock was rewound while the run was leased, its first due time may now be in the future.
        if (changed.FirstDueMs > entry.ClockMs)
        {
            changed.FirstDueMs = entry.ClockMs;
            runs.StartDeadlines.Arm(slot);
        }

        Enqueue(slot, isReturned: waitMs == 0);
        if (runs.KeyTakeovers.TryFindNewer(runs[slot].Seq, out var lost))
        {
            Finish(slot, RunState.Cancelled, default, replacedBy: lost.Newer);
        }
        else if (runs.IsTooLateToStart(in runs[slot], entry.ClockMs))
        {
            Finish(slot, RunState.Expired, default);
        }
    }

    /// <summary>
    /// Whether the schedule's next occurrence is due before this run's next attempt. If so, the run is not retried: the
    /// default policy retries for about a day, and the schedule would skip its occurrences for all that time.
    /// </summary>
    private bool IsOvertaken(long seq, RunPolicy policy, long waitMs) =>
        policy.HasDefaultRetries && scheduleRuns.IsRetryTooLate(seq, entry.ClockMs, waitMs);

    private bool ExceedsMaxAge(in RunRow row, RunPolicy policy, long waitMs) =>
        policy.MaxAgeMs > 0 && entry.ClockMs + waitMs > row.FirstDueMs + policy.MaxAgeMs;
}
