using System.Text;

namespace Sched.Engine;

/// <summary>The transitions that only entries and jobs of 1.0.0-rc.1 need.</summary>
internal sealed partial class RunTransitions
{
    private static readonly ReadOnlyMemory<byte> UngroupedParentError = Encoding.UTF8.GetBytes(
        "This job submitted children under Sched 1.0.0-rc.1, and later versions cannot continue it: its handler would "
        + "submit them again. The children are not affected. Check them, and then requeue this job to continue from "
        + "its last saved step, or delete it.");

    /// <summary>
    /// Makes a live parent of ungrouped children dead, once. A later requeue is the operator's own decision.
    /// </summary>
    public void EndIfUngroupedParent(long seq)
    {
        if (entry.Rules.EndsUngroupedParents && savedStates.IsUngroupedParent(seq)
            && runs.TryGetSlot(seq, out var slot))
        {
            savedStates.ForgetUngroupedChildren(seq);
            if (waits.FindSuspension(seq) is { HasEnded: false })
            {
                waits.RemoveSuspension(seq);
            }

            RevokeIfLeased(slot);
            FinishRun(slot, RunState.Dead, UngroupedParentError);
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
