using System.Text;

namespace Sched.Engine;

/// <summary>The transitions that only entries and jobs of 1.0.0-rc.1 need.</summary>
internal sealed partial class RunTransitions
{
    private static readonly ReadOnlyMemory<byte> UngroupedParentError = Encoding.UTF8.GetBytes(
        "This job submitted children under Sched 1.0.0-rc.1, and later versions cannot continue it: its handler would "
        + "submit them again. The children are not affected. Check them, and then delete this job, or requeue it with "
        + "--allow-duplicate-run. It then skips its finished steps, but submits all its children again.");

    /// <summary>Ends a parent of ungrouped children, unless it has finished.</summary>
    public void EndUngroupedParent(long seq)
    {
        if (runs.TryGetSlot(seq, out var slot))
        {
            if (waits.FindSuspension(seq) is { HasEnded: false })
            {
                waits.RemoveSuspension(seq);
            }

            var isCancelling = runs[slot].IsCancelling;
            RevokeIfLeased(slot);
            FinishRun(
                slot, isCancelling ? RunState.Cancelled : RunState.Dead, isCancelling ? default : UngroupedParentError);
        }
    }

    // The ack uses an attempt, but has neither a backoff nor a place in the list of failed jobs.
    private void ChargeRateLimitWithoutFailure(int slot, in AckItem item, long delayMs, bool isPaused)
    {
        var policy = queues.GetRunPolicy(in runs[slot]);
        if (runs[slot].AttemptCount >= policy.EffectiveMaxAttempts || ExceedsMaxAge(in runs[slot], policy, delayMs))
        {
            FinishRun(slot, RunState.Dead, item.Detail, AttemptOutcome.RateLimited, runMs: item.RunMs);
            return;
        }

        EndAttempt(slot, AttemptOutcome.RateLimited, item.Detail);
        RevokeFencingToken(slot);
        EnqueueAfterDelay(slot, isPaused ? 0 : delayMs);
    }
}
