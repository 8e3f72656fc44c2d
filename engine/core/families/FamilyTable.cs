namespace Sched.Engine;

/// <summary>
/// The groups of children of all jobs that can run again. A job's change only updates rows here. The transitions that
/// follow from it are left to <see cref="ChildrenHandler"/> and <see cref="ChildStepHandler"/>, so none recurses.
/// </summary>
internal sealed partial class FamilyTable(
    ApplyContext entry,
    RunTable runs,
    PinTable pins,
    WaitTable waits,
    SavedStateTable savedStates,
    ClaimTable claims,
    PrecedenceTable precedence)
{
    /// <summary>Whether groups have yet to finish or to be dropped at the end of a log entry.</summary>
    public bool HasLeftoverWork => _completeGroups.Count + _droppingGroups.Count > 0;

    /// <summary>
    /// The oldest unfinished group whose children all exist and have finished; null if there is none.
    /// </summary>
    public ChildGroupView? FirstCompleteGroup => Find(_completeGroups.Min);

    /// <summary>A job's ancestors from the root, and then the job.</summary>
    public long[] GetPath(long seq) => savedStates.Find(seq) is { } row ? [.. row.Ancestors, seq]
        : FindGroupOf(seq) is { } group ? [.. GetPath(group.ParentSeq), seq]
        : [seq];

    /// <summary>Whether a job or an ancestor was asked to stop, or an ancestor's cancellation is on its way.</summary>
    public bool IsBeingCancelled(long seq) =>
        (runs.TryGetSlot(seq, out var slot) && runs[slot].IsCancelling)
        || (_childrenBySeq.TryGetValue(seq, out var child) && _groups[child.Group] is var group
            && (group.Stage == GroupStage.Cancelling || (group.IsAttached && IsBeingCancelled(group.ParentSeq))));

    /// <summary>Whether a step will cancel a job, because an ancestor has given it up.</summary>
    public bool AwaitsCancellation(long seq) =>
        _steppingGroups.Count > 0 && _childrenBySeq.TryGetValue(seq, out var child) && _groups[child.Group] is var group
        && (group.Stage == GroupStage.Cancelling || (group.IsAttached && AwaitsCancellation(group.ParentSeq)));

    /// <summary>
    /// Whether a failed child must not be requeued, because an ancestor has moved past it or given it up.
    /// </summary>
    public bool IsLeftBehind(long seq) => IsBeingCancelled(seq)
        || (FindGroupOf(seq) is { } group
            && (group.Stage == GroupStage.Passed || (!runs.IsLive(group.ParentSeq) && IsLeftBehind(group.ParentSeq))));

    public bool HasChildren(long seq) => savedStates.Find(seq) is { HasChildren: true };

    /// <summary>
    /// Adds a group of a parent that has a row of saved state. The parent moves past its other groups.
    /// </summary>
    public ChildGroupView Add(RunChildren request, uint ns)
    {
        var parent = savedStates.Find(request.Lease.Seq)!;
        MovePastFinishedGroups(parent.RunSeq);
        savedStates.Put(
            parent with { GroupCount = parent.GroupCount + 1, ChildCount = parent.ChildCount + request.Count });
        var group = new ChildGroupView(
            ++_lastNumber, parent.RunSeq, ns, request.Name, request.Count, request.Hash.ToArray())
        {
            QuotaBytes = request.QuotaBytes,
        };
        Replace(null, group);
        return group;
    }

    /// <summary>Fixes the outcomes of a group that has no live child.</summary>
    public void Finish(ChildGroupView group) => ChangeStage(
        group, GroupStage.Finished, group with { Fixed = group.Current, FinishCount = group.FinishCount + 1 });

    public void MovePastFinishedGroups(long parent)
    {
        foreach (var group in ListGroups(_unpassedGroups, parent).Where(static group => group.IsFinished))
        {
            ChangeStage(group, GroupStage.Passed);
        }
    }

    /// <summary>Records that a group's step has covered this many children.</summary>
    public void CompleteStep(long number, int childCount)
    {
        var group = _groups[number];
        Invariant.Holds(group.StepIndex + childCount <= group.CreatedCount);
        if (group.StepIndex + childCount < group.CreatedCount)
        {
            Replace(group, group with { StepNumber = group.StepNumber + 1, StepIndex = group.StepIndex + childCount });
        }
        else
        {
            ChangeStage(group, group.IsAttached ? GroupStage.Running : GroupStage.Dropping);
        }
    }

    /// <summary>
    /// Called with every outcome. Unless the job can be requeued, drops what it kept for its next attempt.
    /// </summary>
    public void OnOutcome(long seq, uint ns, RunState state, ReadOnlySpan<byte> detail)
    {
        if (savedStates.Count == 0 && _children.IsEmpty && claims.IsEmpty)
        {
            return;
        }

        if (precedence.HasHolder(ns))
        {
            precedence.RecordActivity(ns, GetPath(seq));
        }

        SetChildState(seq, state, detail);
        ReleaseCapacity(seq, ns);
        if (!state.IsFinalFailure())
        {
            savedStates.RememberSignals(seq);
            Forget(seq, cancelsChildren: state == RunState.Cancelled);
        }
    }

    /// <summary>Removes the saved state and the groups of a job that cannot run again.</summary>
    public void Forget(long seq, bool cancelsChildren)
    {
        DetachGroups(seq, cancelsChildren);
        savedStates.Remove(seq);
    }

    /// <summary>Called when a job is requeued, whether it was live or had failed.</summary>
    public void OnRequeued(long seq, uint ns, bool startsOver)
    {
        SetChildState(seq, RunState.None, default);
        if (startsOver)
        {
            ReleaseCapacity(seq, ns);
            DetachGroups(seq, cancelsChildren: true);
        }

        savedStates.OnRequeued(seq, startsOver);
    }

    /// <summary>The group that a requeue of a dead parent reopens; null for none.</summary>
    public ChildGroupView? FindGroupToReopen(long seq) => entry.Rules.ReopensUnreportedGroups
        ? Array.FindLast(ListGroups(_unpassedGroups, seq), static group => group.HasOpenFailure)
        : Find(savedStates.Find(seq)?.UncaughtGroup ?? 0) is { Stage: GroupStage.Finished } reported ? reported : null;

    /// <summary>Reopens a dead parent's failed group, if it has one, and makes the parent await it.</summary>
    /// <param name="seq">The parent.</param>
    /// <param name="dueMs">The due time of its requeue.</param>
    public bool TryReopen(long seq, long dueMs)
    {
        if (savedStates.Find(seq) is not { } parent || FindGroupToReopen(seq) is not { } group)
        {
            return false;
        }

        savedStates.Put(parent with { UncaughtGroup = 0, AwaitedGroup = group.Number });
        ChangeStage(group, GroupStage.Requeuing, group with
        {
            RequeueDueMs = dueMs > entry.RequestTimeMs ? dueMs : 0,
            LacksCommandRole = entry.CommandRestrictions.LacksCommandRole,
        });
        return true;
    }

    /// <summary>
    /// Removes the saved states of a namespace without live jobs, and drops its groups. Returns false if the entry's
    /// budget ran out first.
    /// </summary>
    public bool TryRemoveAllInNamespace(uint ns)
    {
        while (savedStates.FindFirstInNamespace(ns) is > 0 and var seq)
        {
            if (!entry.TrySpendWorkUnits(Limits.WorkUnitsPerOutcome))
            {
                return false;
            }

            Forget(seq, cancelsChildren: false);
        }

        while (Find(_steppingGroups.GetViewBetween((ns, 0), (ns, long.MaxValue)).Min.Number) is { } group)
        {
            if (!entry.TrySpendWorkUnits(1))
            {
                return false;
            }

            ChangeStage(group, GroupStage.Dropping);
        }

        return true;
    }

    /// <summary>
    /// Removes up to <see cref="Limits.MaxUnpinsPerEntry"/> rows of dropped groups, oldest group first.
    /// </summary>
    public void ContinueDropping()
    {
        for (var left = Limits.MaxUnpinsPerEntry; left > 0 && Find(_droppingGroups.Min) is { } group; left--)
        {
            if (group.CreatedCount == 0)
            {
                Replace(group, null);
                continue;
            }

            var child = _children[(group.Number, group.CreatedCount - 1)];
            Replace(group, child, null);
            Replace(group, group with { Current = group.Current.Add(child.State, -1) });
        }
    }

    private void ReleaseCapacity(long seq, uint ns)
    {
        claims.Remove(seq);
        claims.ResetRetries(seq);
        precedence.Remove(ns, seq);
    }

    private void DetachGroups(long parent, bool cancelsChildren)
    {
        if (savedStates.Find(parent) is not { GroupCount: > 0 })
        {
            return;
        }

        foreach (var group in ListGroups(parent))
        {
            var isCancelled = cancelsChildren && group.Current.Live + group.Current.Dead + group.Current.Unknown > 0;
            ChangeStage(group, isCancelled ? GroupStage.Cancelling : GroupStage.Dropping);
        }
    }

    private void ChangeStage(ChildGroupView old, GroupStage stage, ChildGroupView? changed = null)
    {
        Replace(old, (changed ?? old) with { Stage = stage, StepNumber = old.StepNumber + 1, StepIndex = 0 });
        entry.Effects.HasChildSteps |= stage is GroupStage.Cancelling or GroupStage.Requeuing;
    }
}
