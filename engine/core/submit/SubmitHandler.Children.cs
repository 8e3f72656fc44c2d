namespace Sched.Engine;

/// <summary>The checks of children, in the order that <see cref="ChildRef"/> gives.</summary>
internal sealed partial class SubmitHandler
{
    // Returns null if the job is the next child of an admitted group.
    private ItemResult? CheckPlaceInGroup(NamespaceState ns, in NewJob request, ChildRef child)
    {
        var slot = lookup.FindLeasedSlot(child.Lease);
        if (slot < 0 || queues[runs[slot].QueueId].NamespaceNumber != ns.Number)
        {
            return new ItemResult(ResultCode.LeaseLost);
        }

        if (families.Find(child.Lease.Seq, child.Group) is not { } group)
        {
            return new ItemResult(ResultCode.GroupNotFound);
        }

        if (child.Index < group.CreatedCount)
        {
            return new ItemResult(ResultCode.Duplicate, families.ListChildren(group, child.Index).First().Seq);
        }

        if (child.Index > group.CreatedCount || claims.Find(group.ParentSeq)?.Group != group.Number
            || families.IsBeingCancelled(group.ParentSeq))
        {
            return new ItemResult(ResultCode.InvalidState);
        }

        // The margin allows for options that differ between attempts, which the group's hash does not cover.
        return group.UsedBytes + request.ChildQuotaBytes > 2 * group.QuotaBytes
            ? new ItemResult(ResultCode.OutOfBounds)
            : null;
    }

    // Whether an ancestor holds the child's unique key or ordered key, or is one of its dependencies. So may a job that
    // waits for an ancestor's unique key.
    private bool IsHeldUpByAncestor(
        NamespaceState ns, in NewJob request, string queueName, ReadOnlySpan<long> keyHolders)
    {
        var firstInLine = FindFirstInLine(ns, in request, queueName);
        foreach (var ancestor in families.GetPath(request.Child!.Lease.Seq))
        {
            if (keyHolders.Contains(ancestor) || ancestor == firstInLine || IsDependency(in request, ancestor)
                || (entry.Rules.ProtectsBegunJobs && runs.KeyTakeovers.FindWaitingRun(ancestor) is > 0 and var newer
                    && (IsDependency(in request, newer) || IsInLineOf(newer, firstInLine))))
            {
                return true;
            }
        }

        return false;
    }

    private bool IsInLineOf(long seq, long firstInLine) =>
        firstInLine != 0 && ready.Lines.FindFirstInLine(seq) == firstInLine
        && !(runs.TryGetSlot(seq, out var slot) && ReadyRuns.IsParked(in runs[slot]));

    // The group's reservation does not cover a child's own wait, so the parent must be admitted for it.
    private bool TryAdmitDependencies(ChildRef child, TargetView[] dependencies) =>
        admission.TryAdmit(claims.Find(child.Lease.Seq)! with
        {
            Need = new CapacityNeed(0, 0, WaitTable.CountReferences(dependencies)),
        });
}
