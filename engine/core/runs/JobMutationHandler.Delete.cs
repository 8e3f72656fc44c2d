namespace Sched.Engine;

/// <summary>
/// Deletion. A deleted job does not run, and its payload, errors and output are no longer visible. Its ID stays
/// reserved for at least an hour, so that a late duplicate submission does not run it again.
/// </summary>
internal sealed partial class JobMutationHandler
{
    public Result Delete(DeleteJobs delete) => MutateAll(delete.Namespace, delete.Jobs, (_, seq) => Delete(seq));

    public ResultCode Delete(long seq)
    {
        if (!runs.Live[seq])
        {
            var isFinished = history.TryFindOutcome(seq, out var outcome);
            Invariant.Holds(isFinished);
            DeleteFinished(in outcome);
            return ResultCode.Done;
        }

        if (IsLeased(seq))
        {
            return ResultCode.InvalidState;
        }

        CancelWaiting(seq, isDeleted: true);
        return ResultCode.Done;
    }

    private void DeleteFinished(in OutcomeRecord outcome)
    {
        if (outcome.State.IsFinalFailure())
        {
            transitions.ReplaceOutcome(outcome with { IsDeleted = true, Detail = default }, RunState.Cancelled);
        }
        else
        {
            history.Delete(in outcome);
        }
    }
}
