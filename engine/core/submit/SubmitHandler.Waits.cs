namespace Sched.Engine;

/// <summary>The checks of dependents.</summary>
internal sealed partial class SubmitHandler
{
    // A new job can only wait for existing jobs, so every cycle would have to pass through its batch.
    private ResultCode ResolveDependencies(Dependencies? dependencies, BatchState? batch, out TargetView[] views)
    {
        if (dependencies is null)
        {
            views = [];
            return ResultCode.Done;
        }

        var code = lookup.ResolveTargets(dependencies.Targets, out views);
        if (code != ResultCode.Done || batch is null)
        {
            return code;
        }

        var ownBatch = new WaitTarget(batch.Number, IsBatch: true);
        return HasTarget(dependencies, ownBatch) || waits.IsAwaited(ownBatch)
            ? ResultCode.WaitCycle
            : ResultCode.Done;
    }

    // Whether the job would wait behind a job of its ordered key that is suspended until the job's batch has finished.
    private bool IsBehindWaiterOfBatch(NamespaceState ns, in NewJob request, string queueName, BatchState batch)
    {
        var target = new WaitTarget(batch.Number, IsBatch: true);
        return waits.IsAwaited(target)
            && waits.FindSuspension(FindFirstInLine(ns, in request, queueName)) is { HasEnded: false } wait
            && Array.Exists(wait.Targets, each => each.Target == target);
    }

    // Whether a job can be waiting for a batch, directly or through others. The engine does not search for the path.
    private bool MayWaitFor(long seq, BatchState batch) =>
        entry.Rules.ProtectsBegunJobs && waits.IsAwaited(new WaitTarget(batch.Number, IsBatch: true))
        && (families.HasChildren(seq) || waits.FindSuspension(seq) is { HasEnded: false });

    // The job that is first in line for the new job's ordered key; 0 if there is none.
    private long FindFirstInLine(NamespaceState ns, in NewJob request, string queueName) =>
        !request.Spec.Key.IsEmpty && ns.QueueNumbersByName.TryGetValue(queueName, out var queue)
            ? ready.Lines.FindFirstInLine(queues[queue], RunOptions.ComputeKeyHash(request.Spec, queue, entry.HashKey))
            : 0;

    private ResultCode CheckDependencyRules(
        uint ns, in NewJob request, in UniqueKeyClaim claim, TargetView[] targets) =>
        MayTakeKeyFromDependency(in request, in claim) ? ResultCode.WaitCycle
        : (request.Child is { } child ? TryAdmitDependencies(child, targets) : waits.HasCapacityFor(ns, targets))
            ? ResultCode.Done
        : ResultCode.TooManyWaitReferences;

    // A search for indirect dependencies would be unbounded, so any awaited job counts as one, unless it has released
    // its key.
    private bool MayTakeKeyFromDependency(in NewJob request, in UniqueKeyClaim claim) =>
        IsDependency(in request, claim.ReplacedJobSeq) || IsDependency(in request, claim.LeasedHolderSeq)
        || IsAwaited(claim.ReplacedJobSeq) || (claim.MustWaitForHolder && IsAwaited(claim.LeasedHolderSeq));

    // Whether the new job depends on a job, or on its batch.
    private bool IsDependency(in NewJob request, long seq) => seq > 0
        && (HasTarget(request.Dependencies, new WaitTarget(seq, IsBatch: false))
            || (batches.FindByJob(seq) is { } batch
                && HasTarget(request.Dependencies, new WaitTarget(batch.Number, IsBatch: true))));

    private bool IsAwaited(long seq) => seq > 0
        && (waits.IsAwaited(new WaitTarget(seq, IsBatch: false))
            || (batches.FindByJob(seq) is { } batch
                && waits.IsAwaited(new WaitTarget(batch.Number, IsBatch: true))));

    private static bool HasTarget(Dependencies? dependencies, WaitTarget target) =>
        dependencies is not null && Array.IndexOf(dependencies.Targets, target) >= 0;
}
