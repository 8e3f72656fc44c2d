namespace Sched.Engine;

/// <summary>
/// Deletion. A deleted job does not run, and its payload, errors and output are no longer visible. Its ID stays
/// reserved for at least an hour, so that a late duplicate submission does not run it again.
/// </summary>
internal sealed partial class JobMutationHandler
{
    public Result Delete(DeleteJobs delete) =>
        MutateEachJob(delete.Namespace, delete.Jobs, (_, seq) => Delete(seq), includesPinned: true);

    public ResultCode Delete(long seq)
    {
        if (families.IsResultNeeded(seq))
        {
            return ResultCode.InvalidState;
        }

        if (!runs.LiveSeqs[seq])
        {
            if (history.TryFindOutcome(seq, out var outcome))
            {
                DeleteFinishedJob(in outcome);
            }
            else if (undo.IsRetained(seq))
            {
                history.DeleteUndoableJob(lookup.GetReservedOutcome(seq));
            }
            else
            {
                history.DeleteReservedJob(lookup.GetReservedOutcome(seq));
            }

            undo.Withdraw(seq, UndoSkipReason.Deleted);
            return ResultCode.Done;
        }

        if (IsLeased(seq))
        {
            return ResultCode.InvalidState;
        }

        CancelWaitingJob(seq, isDeleted: true);
        return ResultCode.Done;
    }

    /// <summary>
    /// Deletes a job even if it is leased, with its pending follow-up and the error that its parent's group keeps.
    /// Returns <see cref="ResultCode.Duplicate"/> if it was already deleted.
    /// </summary>
    public ResultCode Erase(long seq)
    {
        var code = ResultCode.Done;
        if (runs.TryGetSlot(seq, out var slot) && runs[slot].State == RunState.Leased)
        {
            transitions.CancelNow(slot, isDeleted: true);
        }
        else
        {
            code = !runs.LiveSeqs[seq] && lookup.GetReservedOutcome(seq).IsDeleted ? ResultCode.Duplicate : Delete(seq);
        }

        if (code != ResultCode.InvalidState)
        {
            history.DropPendingFollowUps(seq);
            scheduleRuns.RecordFinishedBatches();
            families.EraseError(seq);
        }

        return code;
    }

    private void DeleteFinishedJob(in OutcomeRecord outcome)
    {
        if (outcome.State.IsFinalFailure())
        {
            transitions.ReplaceOutcome(outcome with { IsDeleted = true, ResultOrError = default }, RunState.Cancelled);
        }
        else
        {
            history.DeleteFinishedJob(in outcome);
        }
    }
}
