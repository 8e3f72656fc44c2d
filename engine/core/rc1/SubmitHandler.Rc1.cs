namespace Sched.Engine;

/// <summary>
/// The children of 1.0.0-rc.1. Such a child is an ordinary job, whose ID stays reserved while its parent can run again.
/// </summary>
internal sealed partial class SubmitHandler
{
    private ItemResult SubmitUngroupedChild(
        NamespaceState ns, in NewJob child, string queueName, ResultCode earlierRejection)
    {
        var (parent, request) = (child.Child!.Lease, child with { Child = null });
        if (!CommandBounds.IsValid(in request) || request.Spec.Unique?.OnConflict == UniqueConflict.ReturnExisting
            || request is not
            { SourceFollowUp: null, TriggeredScheduleName.IsEmpty: true, Id.IsEmpty: false, BatchName.IsEmpty: true })
        {
            return new ItemResult(ResultCode.OutOfBounds);
        }

        var slot = lookup.FindLeasedSlot(parent);
        if (slot < 0 || queues[runs[slot].QueueId].NamespaceNumber != ns.Number)
        {
            return new ItemResult(ResultCode.LeaseLost);
        }

        var key = JobIds.ComputeIdKey(entry.HashKey, ns.Number, request.Id.Span);
        if (lookup.TryFindNameRecord(key, request.Id.Span, out var name)
            && lookup.TryGetReservedResult(name.JobSeq, out var existing))
        {
            return existing with { Code = ResultCode.Duplicate };
        }

        var isSuperseded = request.Spec.Unique is not null && keyVersions.IsSuperseded(GetVersionStamp(ns, in request));
        return isSuperseded ? new ItemResult(ResultCode.Superseded)
            : earlierRejection != ResultCode.Done ? new ItemResult(earlierRejection)
            : entry.ResolveDueMs(request.DueMs, request.DueIsDelay) > Limits.MaxDueMs
                ? new ItemResult(ResultCode.DueOutOfRange)
            : SubmitNewUngroupedChild(ns, in request, queueName, key, parent.Seq);
    }

    private ItemResult SubmitNewUngroupedChild(
        NamespaceState ns, in NewJob request, string queueName, NameKey key, long parent)
    {
        var conflict = uniqueKeys.CheckConflict(ns.Number, request.Spec.Unique, out var claim);
        var code = ResolveDependencies(request.Dependencies, batch: null, out var targets);
        code = code != ResultCode.Done ? code : CheckQuotas(
            ns, in request, GetVersionStamp(ns, in request), claim.ReplacedJobSeq, targets,
            Limits.MaxInlineResultBytes);
        if (code == ResultCode.Done && conflict is { } rejection)
        {
            return rejection;
        }

        var replaced = claim.IsKeyTakenByForce ? claim.LeasedHolderSeq : claim.ReplacedJobSeq;
        code = code != ResultCode.Done ? code
            : claim.ReplacedJobSeq == parent || claim.LeasedHolderSeq == parent
                || (targets.Length > 0 && MayTakeKeyFromDependency(in request, in claim)) ? ResultCode.WaitCycle
            : !Rc1Limits.AllowsReferences(waits, ns, WaitTable.CountReferences(targets) + 1)
                ? ResultCode.TooManyWaitReferences
            : savedStates.Find(parent)?.ChildCount >= Rc1Limits.MaxChildrenPerJob ? Rc1Limits.TooManyChildren
            : !Rc1Limits.AllowsRow(savedStates, parent, ns.Number) ? Rc1Limits.TooManySavedStates
            : replaced > 0 && IsBatchProtected(batches.FindByJob(replaced), null) ? ResultCode.CommandRoleRequired
            : ResultCode.Done;
        var result = code != ResultCode.Done
            ? new ItemResult(code)
            : AcceptJob(ns, in request, queueName, key, batch: null, occurrence: null, in claim, targets);
        if (result.Code == ResultCode.Done)
        {
            savedStates.AddUngroupedChild(parent, ns.Number, result.RunSeq);
        }

        return result;
    }
}
