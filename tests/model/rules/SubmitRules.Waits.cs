using Sched.Engine;

namespace Sched.Tests.Model;

/// <content>Dependents.</content>
internal sealed partial class SubmitRules
{
    // A dependent cannot join a batch that it or any other job waits for.
    private ResultCode CheckDependencies(NewJob spec, ModelBatch? batch) =>
        spec.Dependencies is not { Targets: var targets } ? ResultCode.Done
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

    // Nor can it join an awaited batch if it must wait for the holder of its unique key, and that job waits too.
    private bool WaitsForWaiterOfBatch(ModelNamespace space, NewJob spec, ModelBatch? batch) =>
        batch is not null && state.FeatureLevel >= 3 && state.Waits.IsAwaited(batch.AsTarget)
        && state.Keys.HolderOf(space.Name, spec.Spec.Unique) is { } last
        && RejectionOf(spec.Spec.Unique!, last) is null
        && (last.HasBegun ? last : state.Keys.AwaitedBy(last)) is { } holder
        && holder.Spec.Spec.Unique!.Scope == UniqueScope.WhileActive
        && (holder.HasChildren || holder.Suspension is { HasEnded: false });

    // A dependent cannot take a unique key from a job that it may depend on, even indirectly.
    private bool TakesKeyFromDependency(ModelNamespace space, NewJob spec) => spec.Dependencies is not null
        && KeyHoldersFor(space, spec).Any(other => IsDependencyOf(spec, other) || IsAwaitedWithKey(other));

    // The jobs whose unique key a new job asks for. A job that replaces another also inherits that job's predecessor.
    private IEnumerable<ModelRun> KeyHoldersFor(ModelNamespace space, NewJob spec) =>
        state.Keys.HolderOf(space.Name, spec.Spec.Unique) is { } last
        && RejectionOf(spec.Spec.Unique!, last) is var rejection and not ResultCode.NotYourKey
            ? state.Keys.JobsOf(space.Name, spec.Spec.Unique!.Key).Take(!last.HasBegun && rejection is null ? 2 : 1)
            : [];

    private bool IsAwaitedWithKey(ModelRun run) =>
        (!run.HasBegun || run.Spec.Spec.Unique!.Scope != UniqueScope.WhilePending)
        && (state.Waits.IsAwaited(run.AsTarget) || (run.Batch is { } batch && state.Waits.IsAwaited(batch.AsTarget)));

    private static bool IsDependencyOf(NewJob spec, ModelRun run) =>
        (spec.Dependencies?.Targets ?? []).Any(target => target == run.AsTarget || target == run.Batch?.AsTarget);
}
