using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>Rules for groups: their admission and end, and the steps that cancel or requeue them.</summary>
internal sealed class ChildrenRules(
    ModelState state, AdmissionRules admission, ChangeRules changes, CancelRules cancels)
{
    private readonly ReturnTransitions _moves = new(state);

    public void Check(RunChildren request, Result result)
    {
        var (code, value) = Run(request, isAdmittedByEngine: result.Code != ResultCode.Suspended);
        Expect.Code(result, code);
        Expect.Number(result.ReturnValue, value, $"The value of {code}");
    }

    /// <summary>The engine chooses where its read budget ends a step, but covers at least one child.</summary>
    public void Check(ChildStep step, Result result, EffectsReader effects)
    {
        var group = state.Groups.Find(each => each.Number == step.Group);
        if (group is not { NeedsSteps: true } || (group.Stage, group.StepNumber) != (step.Stage, step.Step))
        {
            Expect.Code(result, ResultCode.StepRejected);
            return;
        }

        var children = group.Children.Skip(group.StepIndex).Take(256).Zip(step.Runs).ToList();
        if (children.Count < step.Runs.Length
            || children.Exists(each => each.Second != 0 && each.Second != each.First.Seq))
        {
            Expect.Code(result, ResultCode.OutOfBounds);
            return;
        }

        Expect.Code(result, ResultCode.Done);
        var count = (int)Math.Clamp(result.ReturnValue, Math.Min(1, children.Count), children.Count);
        Expect.Number(result.ReturnValue, count, "The number of covered children");
        state.LacksCommandRole = group.Reopening.LacksCommandRole;
        foreach (var (child, _) in children.Take(count).Where(each => each.Second != 0 && state.Exists(each.First)))
        {
            Change(group, child, effects);
        }

        group.CompleteStep(count);
    }

    /// <summary>Ends a log entry: groups without a live child finish, and those without a parent are dropped.</summary>
    public void Settle(Func<long, ChildGroupView?> findGroup)
    {
        state.Groups.FindAll(static group => group is { Stage: GroupStage.Running, MissingCount: 0 }
            && !group.Children.Exists(static child => child.IsLive)).ForEach(Finish);

        // The engine may skip the steps of a group that has nothing to cancel.
        var dropped = state.Groups.FindAll(group => group.Stage == GroupStage.Dropping
            || (group.Stage == GroupStage.Cancelling && findGroup(group.Number) is null
                && !group.Children.Exists(static child => child.IsLive || child.KeepsPayload)));
        foreach (var group in dropped)
        {
            state.Groups.Remove(group);
            group.Children.ForEach(static child => child.Group = null);
            group.Children.ForEach(state.Waits.Unpin);
        }
    }

    private static bool IsInBounds(RunChildren request) => request is
    {
        Name.Length: >= 1 and <= 128,
        Count: >= 0 and <= 10_000,
        Hash.Length: <= 417,
        QuotaBytes: >= 0 and <= 1L << 46,
    };

    // Adds up what the family would hold in an otherwise empty namespace, which gets half of each cluster-wide limit.
    private FamilyLimit FindExceededLimit(RunChildren request, ModelRun parent)
    {
        var (quotas, shared) = (parent.Queue.Space.Limits, request.ResumeLimits);
        var own = parent.Saved?.Groups ?? [];
        ModelGroup[] groups = [.. parent.Path.SelectMany(static run => run.Saved?.Groups ?? [])];
        var jobs = request.Count + groups.Sum(static group => group.IsFinished ? 0 : group.Request.Count);
        var bytes = request.QuotaBytes + parent.Path.Sum(static run => run.Saved?.QuotaBytes ?? 0) + groups.Sum(
            static group => Math.Max(4_096 * group.Request.Count, group.IsFinished ? 0 : group.Request.QuotaBytes));
        var references = groups.Select(static group => group.Request).Append(request)
            .Sum(static each => ModelGroup.ReferencesOf(each.Count));
        return parent.Path.Length > 8 ? FamilyLimit.Depth
            : own.Count >= 1_000 ? FamilyLimit.Groups
            : own.Sum(static group => group.Request.Count) + request.Count > 100_000 ? FamilyLimit.Children
            : jobs > quotas.Jobs ? FamilyLimit.Jobs
            : bytes > quotas.PayloadBytes ? FamilyLimit.Bytes
            : state.FeatureLevel < 3 && parent.Path.Length > (shared.SavedStates + 1) / 2 ? FamilyLimit.SavedStates
            : references > (shared.WaitReferences + 1) / 2 ? FamilyLimit.WaitReferences
            : FamilyLimit.None;
    }

    private (ResultCode Code, long Value) Run(RunChildren request, bool isAdmittedByEngine)
    {
        var parent = state.FindLeased(request.Lease);
        var group = parent?.FindGroup(request.Name);
        var isChanged = group is { Request: var first }
            && (first.Count != request.Count || !first.Hash.Span.SequenceEqual(request.Hash.Span));
        var rejection = !IsInBounds(request) ? ResultCode.OutOfBounds
            : state.FamilyWaitAfter(request.Lease) != FamilyWait.None ? ResultCode.Suspended
            : parent is null ? ResultCode.LeaseLost
            : parent.IsAtMostOnce || parent.Policy.MaxAttempts == 1 ? ResultCode.SingleAttempt
            : isChanged ? ResultCode.ChildrenChanged
            : group is null && request.Action is ChildrenAction.Resume or ChildrenAction.ReportUncaught
                ? ResultCode.GroupNotFound
            : group is { IsFinished: false } && request.Action == ChildrenAction.ReportUncaught
                ? ResultCode.InvalidState
            : ResultCode.None;
        if (rejection != ResultCode.None)
        {
            return (rejection, 0);
        }

        if (group is not { IsFinished: true })
        {
            return Continue(request, parent!, group, isAdmittedByEngine);
        }

        if (request.Action == ChildrenAction.ReportUncaught)
        {
            parent!.Saved!.UncaughtGroup = group;
        }

        return (ResultCode.Done, request.Count);
    }

    private (ResultCode Code, long Value) Continue(
        RunChildren request, ModelRun parent, ModelGroup? group, bool isAdmittedByEngine)
    {
        if (parent.IsBeingCancelled)
        {
            state.Finish(parent, RunState.Cancelled);
            return (ResultCode.Suspended, 1);
        }

        if (group is { MissingCount: 0 })
        {
            parent.Saved!.AwaitedGroup = group;
            _moves.Park(parent);
            return (ResultCode.Suspended, 0);
        }

        if (request.Action == ChildrenAction.RetryLater)
        {
            _moves.RetryLater(parent);
            return (ResultCode.Suspended, 0);
        }

        return group is null && FindExceededLimit(request, parent) is not FamilyLimit.None and var limit
            ? (ResultCode.FamilyTooLarge, (long)limit)
            : Admit(request, parent, group, isAdmittedByEngine);
    }

    private (ResultCode Code, long Value) Admit(
        RunChildren request, ModelRun parent, ModelGroup? group, bool isAdmittedByEngine)
    {
        var need = group is null
            ? new CapacityNeed(request.Count, request.QuotaBytes, ModelGroup.ReferencesOf(request.Count))
            : new CapacityNeed(
                group.MissingCount, Math.Max(0, group.Request.QuotaBytes - group.UsedBytes), 2 * group.MissingCount);
        var claim = new ModelClaim(parent.Path, need, request.ResumeLimits);
        if (!admission.AdmitOrSuspend(claim, isAdmittedByEngine))
        {
            return (ResultCode.Suspended, 0);
        }

        group ??= state.AddGroup(parent, request);
        if (request.Count == 0)
        {
            Finish(group);
            return (ResultCode.Done, 0);
        }

        state.Reserve(claim with { Need = need with { References = 2 * need.Jobs }, Group = group });
        return (ResultCode.ChildrenMissing, group.Children.Count);
    }

    private void Finish(ModelGroup group)
    {
        group.Enter(GroupStage.Finished);
        if (!group.Parent.IsLive)
        {
            return;
        }

        ModelState.NoteProgress(group.Parent);
        if (group.Parent.Saved!.AwaitedGroup == group)
        {
            group.Parent.Saved.AwaitedGroup = null;
            _moves.Resume(group.Parent, group.Reopening.DueMs);
        }
    }

    private void Change(ModelGroup group, ModelRun child, EffectsReader effects)
    {
        if (group.Stage == GroupStage.Cancelling)
        {
            cancels.Cancel(child, isForced: false, effects);
        }
        else if (child.State == RunState.Dead && !(child.Spec.Child!.HasCommand && group.Reopening.LacksCommandRole))
        {
            changes.RequeueWithParent(child, group.Reopening.DueMs);
        }
    }
}
