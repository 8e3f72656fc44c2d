using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Finds the jobs and batches that a new wait refers to.</summary>
internal sealed partial class RunLookup
{
    /// <summary>Looks up the current status of each target.</summary>
    /// <param name="views">The targets in the same order. Valid only if the result is Done.</param>
    /// <returns>Done, or TargetNotFound or BatchOpen for the first target that cannot be awaited.</returns>
    public ResultCode ResolveTargets(WaitTarget[] targets, out TargetView[] views)
    {
        views = new TargetView[targets.Length];
        for (var i = 0; i < targets.Length; i++)
        {
            var target = targets[i];
            if (target.Seq is <= 0 or > Ticket.MaxSeq)
            {
                return ResultCode.TargetNotFound;
            }

            var batch = target.IsBatch ? batches.Index.Find(target.Seq) : null;
            if (batch is { Stage: BatchStage.Open })
            {
                return ResultCode.BatchOpen;
            }

            var status = target.IsBatch ? batch?.WaitStatus ?? TargetStatus.None : GetJobStatus(target.Seq);
            if (status == TargetStatus.None)
            {
                return ResultCode.TargetNotFound;
            }

            views[i] = new TargetView(target, batch?.Name ?? "", status);
        }

        return ResultCode.Done;
    }

    // Returns None for a job whose records the store may have dropped, even if this node still has them.
    private TargetStatus GetJobStatus(long seq)
    {
        if (runs.LiveSeqs[seq])
        {
            return TargetStatus.Pending;
        }

        if (history.TryFindOutcome(seq, out var outcome))
        {
            return WaitRules.GetStatus(in outcome);
        }

        if (!history.IsIdReserved(seq))
        {
            return TargetStatus.None;
        }

        outcome = GetReservedOutcome(seq);
        return outcome.State.IsFinalFailure() ? TargetStatus.Gone : WaitRules.GetStatus(in outcome);
    }
}
