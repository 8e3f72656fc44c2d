using System.Text;

namespace Sched.Engine;

/// <summary>
/// Releases, cancels and wakes the jobs whose waits end. It runs after the commands of every log entry, so that no
/// transition starts another, and it reads no records. It is a timed part only so that the leader keeps proposing
/// entries while work is left.
/// </summary>
internal sealed class WaitHandler(
    ApplyContext entry, RunTable runs, WaitTable waits, PinTable pins, RunTransitions transitions) : ITimedPart
{
    // Leftover work would postpone a rewind. Events and pins hold no cluster times, so they need not.
    public bool HasLeftoverWork => false;

    // The timing wheel tracks the timeouts of suspensions.
    public long NextDueMs => waits.HasEvents || pins.HasLeftoverWork ? 0 : long.MaxValue;

    public bool DoDueWork() => true;

    /// <summary>Updates up to <see cref="Limits.MaxWaitUpdatesPerEntry"/> waits, and then releases pins.</summary>
    public void Settle()
    {
        for (var left = Limits.MaxWaitUpdatesPerEntry; left > 0 && waits.HasEvents; left--)
        {
            if (waits.ApplyNextEvent() is not { } wait)
            {
                continue;
            }

            runs.NotifyWatchers(wait.RunSeq);
            if (wait.HasEnded)
            {
                EndWait(wait);
            }
        }

        pins.ContinueReleasing();
    }

    private void EndWait(WaitView wait)
    {
        var hasRow = runs.TryGetSlot(wait.RunSeq, out var slot);
        Invariant.Holds(hasRow);
        Invariant.Holds(runs[slot].State == RunState.Scheduled);
        if (wait.Kind == WaitKind.Suspension)
        {
            transitions.Wake(slot, waits.GetRemainingMinimumMs(wait.RunSeq));
        }
        else if (WaitRules.FindCancellingDependency(wait) is >= 0 and var position)
        {
            transitions.FinishRun(slot, RunState.Cancelled, FormatReason(wait.Targets[position], position));
        }
        else
        {
            transitions.ReleaseHeldRun(slot);
        }
    }

    // The engine does not know a dependency's ID, so the reason refers to its position in the request.
    private byte[] FormatReason(TargetView dependency, int position)
    {
        var name = dependency.Target.IsBatch ? $"batch '{dependency.BatchName}'" : $"after.jobs[{position}]";
        var outcome = dependency.Status switch
        {
            TargetStatus.Cancelled => "was cancelled",
            TargetStatus.Expired => "expired",
            TargetStatus.Deleted => "was deleted",
            TargetStatus.Gone => "failed and is no longer retained",
            _ => "failed",
        };
        var noun = entry.Rules.NamesDependencies ? "dependency" : "parent";
        return Encoding.UTF8.GetBytes($"Its {noun} {name} {outcome}.");
    }
}
