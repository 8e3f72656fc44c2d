namespace Sched.Engine;

/// <summary>The checks of dependents and children.</summary>
internal sealed partial class SubmitHandler
{
    private bool IsLeasedInNamespace(LeaseRef lease, NamespaceState ns) =>
        lookup.FindLeasedSlot(lease) is >= 0 and var slot && queues[runs[slot].QueueId].NamespaceNumber == ns.Number;

    // A new job can only wait for existing jobs, so every cycle would have to pass through its batch.
    private ResultCode ResolveParents(Parents? parents, BatchState? batch, out TargetView[] views)
    {
        if (parents is null)
        {
            views = [];
            return ResultCode.Done;
        }

        var code = lookup.ResolveTargets(parents.Targets, out views);
        if (code != ResultCode.Done || batch is null)
        {
            return code;
        }

        var ownBatch = new WaitTarget(batch.Number, IsBatch: true);
        return HasTarget(parents, ownBatch) || waits.IsAwaited(ownBatch)
            ? ResultCode.WaitCycle
            : ResultCode.Done;
    }

    // Whether the job would wait behind a job of its ordered key that is suspended until the job's batch has finished.
    private bool IsBehindWaiterOfBatch(NamespaceState ns, in NewJob request, string queueName, BatchState batch)
    {
        var target = new WaitTarget(batch.Number, IsBatch: true);
        if (request.Spec.Key.IsEmpty || !waits.IsAwaited(target)
            || !ns.QueueNumbersByName.TryGetValue(queueName, out var queue))
        {
            return false;
        }

        var first = ready.FindFirstInLine(queues[queue], RunOptions.ComputeKeyHash(request.Spec, queue, entry.HashKey));
        return waits.FindSuspension(first) is { HasEnded: false } wait
            && Array.Exists(wait.Targets, each => each.Target == target);
    }

    private long GetWaitQuotaBytes(in NewJob request, TargetView[] parents) =>
        (parents.Length > 0 ? waits.GetQuotaBytes(parents) : 0)
        + (request.ChildOf is null ? 0 : Limits.MaxResultBytes);

    private ResultCode CheckParentRules(uint ns, in NewJob request, in UniqueKeyClaim claim, TargetView[] parents) =>
        MayTakeKeyFromAncestor(in request, in claim) ? ResultCode.WaitCycle
        : !waits.HasCapacityFor(ns, parents, addsChild: request.ChildOf is not null)
            ? ResultCode.TooManyWaitReferences
        : request.ChildOf is { } lease ? savedStates.CheckChild(lease.Seq, ns)
        : ResultCode.Done;

    // A search for a dependent's ancestors would be unbounded, so any awaited job counts as one, unless it has released
    // its key.
    private bool MayTakeKeyFromAncestor(in NewJob request, in UniqueKeyClaim claim) =>
        IsParent(in request, claim.ReplacedJobSeq) || IsParent(in request, claim.LeasedHolderSeq)
        || (request.Parents is not null
            && (IsAwaited(claim.ReplacedJobSeq) || (claim.MustWaitForHolder && IsAwaited(claim.LeasedHolderSeq))));

    // Whether a job is the new job's parent, or belongs to one of its parent batches.
    private bool IsParent(in NewJob request, long seq) => seq > 0
        && (request.ChildOf?.Seq == seq
            || HasTarget(request.Parents, new WaitTarget(seq, IsBatch: false))
            || (batches.FindByJob(seq) is { } batch
                && HasTarget(request.Parents, new WaitTarget(batch.Number, IsBatch: true))));

    private bool IsAwaited(long seq) => seq > 0
        && (waits.IsAwaited(new WaitTarget(seq, IsBatch: false))
            || (batches.FindByJob(seq) is { } batch
                && waits.IsAwaited(new WaitTarget(batch.Number, IsBatch: true))));

    private static bool HasTarget(Parents? parents, WaitTarget target) =>
        parents is not null && Array.IndexOf(parents.Targets, target) >= 0;
}
