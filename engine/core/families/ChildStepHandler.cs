namespace Sched.Engine;

/// <summary>
/// Handles <see cref="ChildStep"/>. A child that has groups of its own only marks them for later steps, so a step's
/// work does not depend on the size of the tree below it.
/// </summary>
internal sealed class ChildStepHandler(ApplyContext entry, FamilyTable families, JobMutationHandler mutations)
{
    public Result Apply(ChildStep step)
    {
        if (families.Find(step.Group) is not { Stage: GroupStage.Cancelling or GroupStage.Requeuing } group
            || group.Stage != step.Stage || group.StepNumber != step.Step)
        {
            return Result.FromCode(ResultCode.StepRejected);
        }

        var count = Math.Min(step.Runs.Length, Limits.MaxChildrenPerStep);
        ChildRow[] children = [.. families.ListChildren(group, group.StepIndex).Take(count)];
        if (children.Length < step.Runs.Length || children.Where((child, i) => IsOther(step.Runs[i], child)).Any())
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        // From here on the command cannot fail. The groups that it reopens inherit the restriction.
        entry.CommandRestrictions = new Restrictions { LacksCommandRole = group.LacksCommandRole };
        entry.SpendWorkUnits(children.Length);
        foreach (var child in children.Where((child, i) => step.Runs[i] != 0 && child.IsChangedBy(group.Stage)))
        {
            Change(group, child);
        }

        families.CompleteStep(group.Number, children.Length);
        return Result.FromCode(ResultCode.Done, children.Length);
    }

    private static bool IsOther(long listed, ChildRow child) => listed != 0 && listed != child.Seq;

    private void Change(ChildGroupView group, ChildRow child)
    {
        if (group.Stage == GroupStage.Cancelling)
        {
            mutations.Cancel(child.Seq, isForced: false);
        }
        else if (!(child.HasCommand && group.LacksCommandRole))
        {
            mutations.RequeueChild(child.Seq, group.RequeueDueMs);
        }
    }
}
