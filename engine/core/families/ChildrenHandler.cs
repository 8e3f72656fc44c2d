namespace Sched.Engine;

/// <summary>
/// Handles <see cref="RunChildren"/>, and finishes groups after the commands of every log entry. It reads no records.
/// It is a timed part only so that the leader keeps proposing entries while work is left.
/// </summary>
internal sealed class ChildrenHandler(
    RunTable runs,
    QueueTable queues,
    SavedStateTable savedStates,
    FamilyTable families,
    ClaimTable claims,
    AdmissionHandler admission,
    RunTransitions transitions,
    RunLookup lookup) : ITimedPart
{
    // Leftover work would postpone a rewind, which does not affect this work.
    public bool HasLeftoverWork => false;

    public long NextDueMs => families.HasLeftoverWork ? 0 : long.MaxValue;

    public bool DoDueWork() => true;

    public Result Run(RunChildren request)
    {
        if (!CommandBounds.IsValid(request))
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        var slot = lookup.FindLeasedSlot(request.Lease);
        if (slot < 0)
        {
            var isRepeated = lookup.GetWaitAfterLease(request.Lease) != FamilyWait.None;
            return Result.FromCode(isRepeated ? ResultCode.Suspended : ResultCode.LeaseLost);
        }

        if (queues.GetRunPolicy(in runs[slot]).EffectiveMaxAttempts == 1)
        {
            return Result.FromCode(ResultCode.SingleAttempt);
        }

        var group = families.Find(request.Lease.Seq, request.Name);
        if (group is not null && (group.Count != request.Count || !group.Hash.Span.SequenceEqual(request.Hash.Span)))
        {
            return Result.FromCode(ResultCode.ChildrenChanged);
        }

        return (group, request.Action) switch
        {
            ({ IsFinished: true }, _) => ReportFinished(group, request.Action),
            (null, ChildrenAction.Resume or ChildrenAction.ReportUncaught) => Result.FromCode(ResultCode.GroupNotFound),
            (_, ChildrenAction.ReportUncaught) => Result.FromCode(ResultCode.InvalidState),
            _ => Continue(slot, request, group),
        };
    }

    /// <summary>Finishes the groups that have no live child, wakes their parents, and removes dropped rows.</summary>
    public void Settle()
    {
        for (var left = Limits.MaxFamilyUpdatesPerEntry; left > 0 && families.FirstCompleteGroup is { } group; left--)
        {
            Finish(group);
        }

        families.ContinueDropping();
    }

    private Result ReportFinished(ChildGroupView group, ChildrenAction action)
    {
        if (action == ChildrenAction.ReportUncaught)
        {
            savedStates.Put(savedStates.Find(group.ParentSeq)! with { UncaughtGroup = group.Number });
        }

        return Result.FromCode(ResultCode.Done, group.Count);
    }

    private Result Continue(int slot, RunChildren request, ChildGroupView? group)
    {
        var seq = request.Lease.Seq;
        if (families.IsBeingCancelled(seq))
        {
            transitions.FinishRun(slot, RunState.Cancelled, default);
            return Result.FromCode(ResultCode.Suspended, 1);
        }

        if (group is not null && group.CreatedCount == group.Count)
        {
            savedStates.Put(savedStates.Find(seq)! with { AwaitedGroup = group.Number });
            transitions.SuspendWithoutTimeout(slot);
            return Result.FromCode(ResultCode.Suspended);
        }

        if (request.Action == ChildrenAction.RetryLater)
        {
            transitions.SuspendForRetry(slot, claims.CountRetry(request.Lease));
            return Result.FromCode(ResultCode.Suspended);
        }

        var ns = queues.GetNamespaceOfQueue(runs[slot].QueueId);
        return group is null && FindExceededLimit(request, ns.Quotas) is not FamilyLimit.None and var limit
            ? Result.FromCode(ResultCode.FamilyTooLarge, (long)limit)
            : Admit(slot, ns.Number, request, group);
    }

    private Result Admit(int slot, uint ns, RunChildren request, ChildGroupView? group)
    {
        var missing = request.Count - (group?.CreatedCount ?? 0);
        var bytes = group is null ? request.QuotaBytes : Math.Max(0, group.QuotaBytes - group.UsedBytes);
        var children = new CapacityNeed(missing, bytes, missing * Limits.ReferencesPerChild);
        var need = children with { References = children.References + (group is null ? Limits.ReferencesPerGroup : 0) };
        var claim = new CapacityClaim(families.GetPath(request.Lease.Seq), ns, need, request.ResumeLimits);
        if (!admission.AdmitOrSuspend(slot, claim))
        {
            return Result.FromCode(ResultCode.Suspended);
        }

        group ??= families.Add(request, ns);
        if (group.Count == 0)
        {
            Finish(group);
            return Result.FromCode(ResultCode.Done);
        }

        claims.Put(claim with { Need = children, Group = group.Number });
        return Result.FromCode(ResultCode.ChildrenMissing, group.CreatedCount);
    }

    // Adds up what the parent and its ancestors would hold at the same time, with the new group.
    private FamilyLimit FindExceededLimit(RunChildren request, NamespaceLimits quotas)
    {
        var (path, own) = (families.GetPath(request.Lease.Seq), savedStates.Find(request.Lease.Seq));
        long jobs = request.Count, bytes = request.QuotaBytes;
        long references = Limits.ReferencesPerGroup + (request.Count * Limits.ReferencesPerChild);
        foreach (var row in path.Select(savedStates.Find).OfType<SavedStateView>())
        {
            bytes += row.QuotaBytes + ((long)row.ChildCount * Limits.MaxInlineResultBytes);
            references += row.GroupReferenceCount;
            foreach (var group in families.ListUnfinishedGroups(row.RunSeq))
            {
                jobs += group.Count;
                bytes += Math.Max(0, group.QuotaBytes - ((long)group.Count * Limits.MaxInlineResultBytes));
            }
        }

        return path.Length > Limits.MaxFamilyDepth ? FamilyLimit.Depth
            : own?.GroupCount >= Limits.MaxGroupsPerJob ? FamilyLimit.Groups
            : own?.ChildCount + request.Count > Limits.MaxChildrenPerJob ? FamilyLimit.Children
            : jobs > quotas.Jobs ? FamilyLimit.Jobs
            : bytes > quotas.PayloadBytes ? FamilyLimit.Bytes
            : admission.CanNeverHaveRows(path.Length, request.ResumeLimits) ? FamilyLimit.SavedStates
            : !SharedCapacity.Allows(request.ResumeLimits.WaitReferences, 0, 0, references) ? FamilyLimit.WaitReferences
            : FamilyLimit.None;
    }

    private void Finish(ChildGroupView group)
    {
        families.Finish(group);
        if (!runs.TryGetSlot(group.ParentSeq, out var slot))
        {
            // The parent died before it could wait for the group.
            return;
        }

        transitions.RecordProgress(slot);
        if (savedStates.Find(group.ParentSeq) is { } parent && parent.AwaitedGroup == group.Number)
        {
            savedStates.Put(parent with { AwaitedGroup = 0 });
            transitions.Resume(slot, group.RequeueDueMs);
        }
    }
}
