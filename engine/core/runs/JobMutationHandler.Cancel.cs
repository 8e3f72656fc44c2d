namespace Sched.Engine;

/// <summary>
/// Cancellation. A waiting job is cancelled immediately. A running job is asked to stop, unless the cancel is forced.
/// </summary>
internal sealed partial class JobMutationHandler
{
    public Result Cancel(CancelJobs cancel)
    {
        if (!queues.TryFindNamespace(cancel.Namespace, out var ns))
        {
            return Result.FromCode(ResultCode.NamespaceNotFound);
        }

        var results = new ItemResult[cancel.Jobs.Length];
        for (var i = 0; i < results.Length; i++)
        {
            // Cancelling a run that has opened a batch cancels the batch, which drops its follow-ups.
            results[i] = !lookup.TryFindById(ns.Number, cancel.Jobs[i].Id.Span, out var seq)
                ? new ItemResult(ResultCode.JobNotFound)
                : IsForbiddenToChangeJob(seq) && batches.FindByScheduleRun(seq) is null
                    ? new ItemResult(ResultCode.CommandRoleRequired)
                : Cancel(seq, cancel.Force, isById: true);
        }

        return new Result(ResultCode.Done, results, []);
    }

    public Result Cancel(CancelByKey cancel)
    {
        if (!queues.TryFindNamespace(cancel.Namespace, out var ns))
        {
            return Result.FromCode(ResultCode.NamespaceNotFound);
        }

        if (!CommandBounds.IsValid(cancel))
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        var version = keyVersions.CreateKeyStamp(ns, cancel.Key.Span, cancel.Version, cancel.Owner);
        if (keyVersions.IsSuperseded(in version))
        {
            return Result.FromCode(ResultCode.Superseded);
        }

        var isHeld = uniqueKeys.TryFindHolder(ns.Number, cancel.Key.Span, out var holder, out var terms);
        if (isHeld && !terms.CanBeChangedBy(cancel.Owner))
        {
            return Result.FromCode(ResultCode.NotYourKey);
        }

        if (isHeld && IsForbiddenToChangeJob(holder))
        {
            return Result.FromCode(ResultCode.CommandRoleRequired);
        }

        var capacity = isHeld
            ? keyVersions.CheckRowQuota(ns, in version, isRemoval: true)
            : keyVersions.CheckQuotas(ns, in version);
        if (capacity != ResultCode.Done)
        {
            return Result.FromCode(capacity);
        }

        // From here on the command cannot fail.
        keyVersions.RecordVersion(ns, in version, isSubmission: !isHeld);
        if (!isHeld && terms.CanBeChangedBy(cancel.Owner))
        {
            undo.Withdraw(holder, UndoSkipReason.UniqueKeyUsed);
        }

        return new Result(ResultCode.Done, isHeld ? CancelWithPredecessors(holder, cancel.Owner) : [], []);
    }

    public ItemResult Cancel(long seq, bool isForced, bool isById = false)
    {
        // Cancelling a run also cancels the jobs that it added to its batch.
        var batch = batches.FindByScheduleRun(seq);
        var hasLiveBatchJobs = batch is { LiveJobCount: > 0 };
        if (hasLiveBatchJobs)
        {
            history.CancelBatch(batch!, isForced);
        }

        if (!runs.LiveSeqs[seq])
        {
            var result = history.TryFindOutcome(seq, out var outcome)
                && !(hasLiveBatchJobs && outcome.State == RunState.Succeeded) ? CancelFinishedJob(in outcome, isById)
                : (hasLiveBatchJobs || undo.IsRetained(seq)) && lookup.TryGetReservedResult(seq, out var run) ? run
                : new ItemResult(ResultCode.JobNotFound);

            // The caller relies on this cancel, so the undo of an earlier bulk cancellation must not reverse it.
            undo.Withdraw(seq, UndoSkipReason.CancelledAgain);
            return result;
        }

        if (!runs.TryGetSlot(seq, out var slot) || runs[slot].State != RunState.Leased)
        {
            CancelWaitingJob(seq, isDeleted: false);
        }
        else if (isForced)
        {
            transitions.CancelNow(slot);
        }
        else
        {
            transitions.RequestCancel(slot);
        }

        return lookup.GetResult(seq);
    }

    /// <summary>Cancels a waiting job that is replaced by a newer job with the same unique key.</summary>
    public void CancelReplacedJob(long seq, long newer) => CancelWaitingJob(seq, isDeleted: false, replacedBy: newer);

    // Cancels the holder of a unique key and the caller's leased jobs that the key would otherwise revert to.
    private ItemResult[] CancelWithPredecessors(long holder, long owner)
    {
        List<long> seqs = [holder];
        for (var seq = holder; runs.KeyTakeovers.TryFindByNewerRun(seq, out var takeover); seq = takeover.OlderRunSeq)
        {
            if (takeover.OlderRunTerms.CanBeChangedBy(owner) && !IsForbiddenToChangeJob(takeover.OlderRunSeq))
            {
                seqs.Add(takeover.OlderRunSeq);
            }
        }

        return [.. seqs.Select(seq => Cancel(seq, isForced: false))];
    }

    private void CancelWaitingJob(long seq, bool isDeleted, long replacedBy = 0)
    {
        if (runs.TryGetSlot(seq, out var slot))
        {
            transitions.FinishRun(slot, RunState.Cancelled, default, isDeleted: isDeleted, replacedBy: replacedBy);
            return;
        }

        var job = lookup.GetJobRecord(seq);
        var state = lookup.GetView(in job).State;
        if (state == RunState.Scheduled)
        {
            runs.TimingWheel.Withdraw(job.InitialTicket);
        }

        transitions.FinishWithoutRow(job.InitialTicket, state, RunState.Cancelled, isDeleted, replacedBy);
    }

    private ItemResult CancelFinishedJob(in OutcomeRecord outcome, bool isById)
    {
        if (outcome.State is RunState.Succeeded or RunState.Expired)
        {
            return new ItemResult(ResultCode.AlreadyFinished, outcome.Seq, outcome.State, outcome.FencingToken);
        }

        if (outcome.State != RunState.Cancelled)
        {
            transitions.ReplaceOutcome(in outcome, RunState.Cancelled, isById);
        }

        return new ItemResult(ResultCode.Done, outcome.Seq, RunState.Cancelled, outcome.FencingToken);
    }
}
