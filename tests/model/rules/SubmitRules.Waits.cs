using Sched.Engine;

namespace Sched.Tests.Model;

/// <content>Dependents and children.</content>
internal sealed partial class SubmitRules
{
    private bool HasLostParentLease(ModelNamespace space, NewJob spec) =>
        spec.ChildOf is { } lease && state.FindLeased(lease)?.Queue.Namespace != space.Name;

    // A dependent cannot join a batch that it or any other job waits for.
    private ResultCode CheckParents(NewJob spec, ModelBatch? batch) =>
        spec.Parents is not { Targets: var targets } ? ResultCode.Done
        : state.CheckTargets(targets) is not ResultCode.Done and var unknown ? unknown
        : batch is not null && (targets.Any(each => each == batch.AsTarget) || state.Waits.IsAwaited(batch.AsTarget))
            ? ResultCode.WaitCycle
        : ResultCode.Done;

    // A job cannot join a batch if the job that holds its ordered key is suspended until that batch has finished.
    private bool IsBehindWaiterOfBatch(ModelNamespace space, NewJob spec, string queueName, ModelBatch? batch) =>
        batch is not null && state.Waits.IsAwaited(batch.AsTarget) && state.Runs.Values.Any(run =>
            run.IsLive && run.Suspension is { HasEnded: false } wait && wait.Targets.Contains(batch.AsTarget)
            && run.Queue == space.Queues.GetValueOrDefault(queueName)
            && run.Key == System.Text.Encoding.UTF8.GetString(spec.Spec.Key.Span)
            && (run.Queue.Order.HasStarted(run) || run.Queue.Order.IsPassing(run)));

    private long WaitBytesOf(NewJob spec) =>
        state.BytesFor(spec.Parents?.Targets ?? []) + (spec.ChildOf is null ? 0 : Limits.MaxResultBytes);

    // A job cannot take a unique key from its parent. A job that replaces another also inherits that job's predecessor.
    private ResultCode CheckKeyAndChildLimits(ModelNamespace space, NewJob spec, ModelRun? last)
    {
        var takesKeyFromAncestor = last is not null && state.Keys.JobsOf(space.Name, spec.Spec.Unique!.Key)
            .Take(last.IsWaiting ? 2 : 1).Any(other => IsParentOf(spec, other) || MayBeAncestorOf(spec, other));
        return takesKeyFromAncestor ? ResultCode.WaitCycle
            : spec.ChildOf is not { Seq: var parent } ? ResultCode.Done
            : state.Runs[parent].Saved?.Children.Count >= Limits.MaxChildrenPerJob ? ResultCode.TooManyChildren
            : state.Waits.HasCapacityForSavedState(state.Runs[parent]) ? ResultCode.Done
            : ResultCode.TooManySavedStates;
    }

    private bool MayBeAncestorOf(NewJob spec, ModelRun run) => spec.Parents is not null
        && (run.IsWaiting || run.Spec.Spec.Unique!.Scope != UniqueScope.WhilePending)
        && (state.Waits.IsAwaited(run.AsTarget) || (run.Batch is { } batch && state.Waits.IsAwaited(batch.AsTarget)));

    private static bool IsParentOf(NewJob spec, ModelRun run) => spec.ChildOf?.Seq == run.Seq
        || (spec.Parents?.Targets ?? []).Any(target => target == run.AsTarget || target == run.Batch?.AsTarget);

    private void LinkToParents(ModelRun run)
    {
        if (run.Spec.Parents is { } parents)
        {
            state.AddWait(state.CreateWait(run, parents.Kind, parents.Targets));
        }

        if (run.Spec.ChildOf is { } lease)
        {
            state.Waits.AddChild(state.Runs[lease.Seq], run);
        }
    }
}
