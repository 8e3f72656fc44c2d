namespace Sched.Engine;

/// <summary>
/// Cancellation. A waiting job is cancelled immediately. A running job is asked to stop, unless the cancel is forced.
/// </summary>
internal sealed partial class JobMutationHandler
{
    public Result Cancel(CancelJobs cancel)
    {
        if (!queues.TryFindNamespace(cancel.Namespace, out var space))
        {
            return Result.Of(ResultCode.NamespaceNotFound);
        }

        var answers = new ItemResult[cancel.Jobs.Length];
        for (var i = 0; i < answers.Length; i++)
        {
            // Cancelling a run that has opened a batch cancels the batch, which drops its follow-ups.
            answers[i] = !lookup.TryFindById(space.Number, cancel.Jobs[i].Id.Span, out var seq)
                ? new ItemResult(ResultCode.JobNotFound)
                : IsProtected(seq) && history.Batches.OfRun(seq) is null
                    ? new ItemResult(ResultCode.CommandRoleRequired)
                : Cancel(seq, cancel.Force);
        }

        return new Result(ResultCode.Done, answers, []);
    }

    public Result Cancel(CancelByKey cancel)
    {
        if (!queues.TryFindNamespace(cancel.Namespace, out var space))
        {
            return Result.Of(ResultCode.NamespaceNotFound);
        }

        if (!CommandBounds.Hold(cancel))
        {
            return Result.Of(ResultCode.OutOfBounds);
        }

        var version = queues.Versions.OfKey(space, cancel.Key.Span, cancel.Version, cancel.Owner);
        if (queues.Versions.IsSuperseded(in version))
        {
            return Result.Of(ResultCode.Superseded);
        }

        var isHeld = uniqueKeys.TryFindHolder(space.Number, cancel.Key.Span, out var holder, out var terms);
        if (isHeld && !terms.YieldsTo(cancel.Owner))
        {
            return Result.Of(ResultCode.NotYourKey);
        }

        if (isHeld && IsProtected(holder))
        {
            return Result.Of(ResultCode.CommandRoleRequired);
        }

        var capacity = isHeld
            ? queues.Versions.CapacityForRow(space, in version, isRemoval: true)
            : queues.Versions.CapacityFor(space, in version);
        if (capacity != ResultCode.Done)
        {
            return Result.Of(capacity);
        }

        // From here on the command cannot fail.
        queues.Versions.Record(space, in version, isSubmission: !isHeld);
        return new Result(ResultCode.Done, isHeld ? CancelWithPredecessors(holder, cancel.Owner) : [], []);
    }

    public ItemResult Cancel(long seq, bool isForced)
    {
        // Cancelling a run also cancels the jobs that it added to its batch.
        var batch = history.Batches.OfRun(seq);
        var hasMore = batch is { Live: > 0 };
        if (hasMore)
        {
            history.Cancel(batch!, isForced);
        }

        if (!runs.Live[seq])
        {
            if (history.TryFindEnd(seq, out var end) && !(hasMore && end.State == RunState.Succeeded))
            {
                return CancelEnded(in end);
            }

            return hasMore && lookup.TryShowTaken(seq, out var run) ? run : new ItemResult(ResultCode.JobNotFound);
        }

        if (!runs.TryGetSlot(seq, out var slot) || runs[slot].State != RunState.Leased)
        {
            EndWaiting(seq, isDeleted: false);
        }
        else if (isForced)
        {
            moves.CancelNow(slot);
        }
        else
        {
            moves.AskToStop(slot);
        }

        return lookup.Show(seq);
    }

    /// <summary>Cancels a waiting job that is replaced by a newer job with the same unique key.</summary>
    public void Replace(long seq, long newer) => EndWaiting(seq, isDeleted: false, replacedBy: newer);

    // Cancels the holder of a unique key and the caller's leased jobs that the key would otherwise revert to.
    private ItemResult[] CancelWithPredecessors(long holder, long owner)
    {
        List<long> seqs = [holder];
        for (var seq = holder; runs.Successions.TryFindOlder(seq, out var takeover); seq = takeover.Older)
        {
            if (takeover.Terms.YieldsTo(owner) && !IsProtected(takeover.Older))
            {
                seqs.Add(takeover.Older);
            }
        }

        return [.. seqs.Select(seq => Cancel(seq, isForced: false))];
    }

    private void EndWaiting(long seq, bool isDeleted, long replacedBy = 0)
    {
        if (runs.TryGetSlot(seq, out var slot))
        {
            moves.Finish(slot, RunState.Cancelled, default, isDeleted: isDeleted, replacedBy: replacedBy);
            return;
        }

        var job = lookup.JobOf(seq);
        var state = lookup.Look(in job).State;
        if (state == RunState.Scheduled)
        {
            runs.Wheel.Withdraw(job.Ticket);
        }

        moves.FinishWithoutRow(job.Ticket, state, RunState.Cancelled, isDeleted, replacedBy);
    }

    private ItemResult CancelEnded(in OutcomeRecord end)
    {
        if (end.State is RunState.Succeeded or RunState.Expired)
        {
            return new ItemResult(ResultCode.AlreadyFinished, end.Seq, end.State, end.Token);
        }

        if (end.State != RunState.Cancelled)
        {
            moves.ReplaceEnd(in end, RunState.Cancelled);
        }

        return new ItemResult(ResultCode.Done, end.Seq, RunState.Cancelled, end.Token);
    }
}
