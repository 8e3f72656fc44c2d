using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// Executes bulk operations. The engine stores each operation and its cursor, so a new leader resumes where the
/// previous leader stopped.
/// </summary>
internal sealed partial class BulkOperationRunner(
    EngineHost host, ProposalLanes lanes, Func<IReadOnlyCollection<ulong>> failedRequests, BackgroundTasks tasks,
    TimeProvider time, LeaderOptions options, ILogger logger) : ILeaderComponent
{
    private bool _isLeading;
    private bool _isLoopRunning;

    public void OnTermStarted(in TermStart start)
    {
        _isLeading = true;
        EnsureLoopRunning();
    }

    public void OnTermEnded() => _isLeading = false;

    public void OnApplied(AppliedEntry applied)
    {
        if (applied.Effects.HasStartedBulkOperation)
        {
            EnsureLoopRunning();
        }
    }

    private void EnsureLoopRunning()
    {
        if (_isLeading && !_isLoopRunning && options.BulkStepSource is { } steps)
        {
            _isLoopRunning = true;
            tasks.ObserveFailure(RunOperationsAsync(steps));
        }
    }

    private async Task RunOperationsAsync(IBulkStepSource steps)
    {
        for (var round = 0L; _isLeading && ListRunningOperations() is { Count: > 0 } running; round++)
        {
            // Namespaces take turns, and so do the operations of each, so that a small operation does not wait for a
            // large one to finish.
            foreach (var operation in running.GroupBy(static each => each.StartCommand.Namespace)
                .Select(WithoutWaitingUndos).Select(own => own[round % own.Length]).ToArray())
            {
                try
                {
                    // Propose the step in the bulk operation's name rather than the leader's. If the step cannot be
                    // applied, only this operation stops, whereas a failed leader command would halt the whole cluster.
                    Command next = HasFailedToApply(operation) ? CreateStopCommand(operation)
                        : operation.DeferredRuns.Length > 0 ? CreateDeferredStep(operation)
                        : await steps.NextAsync(operation);

                    // The step must not be queued behind a rewind that the following check cannot see yet.
                    while (!lanes.LastRewind.IsCompleted)
                    {
                        await Task.WhenAny(lanes.LastRewind);
                    }

                    if (IsRequeueFromTheFuture(operation))
                    {
                        Log.StoppedByRewind(logger, operation.StartCommand.Id);
                        next = CreateStopCommand(operation);
                    }

                    var code = (await lanes.ProposeAsync($"change {operation.StartCommand.Id}", next)).Result.Code;
                    if (code == ResultCode.StepRejected)
                    {
                        // The step was already applied, or the operation was stopped.
                        await Task.Delay(options.RetryDelay, time);
                    }
                    else if (code != ResultCode.Done)
                    {
                        throw new InvalidOperationException($"The engine rejected the step: {code}.");
                    }
                }
                catch (Exception error)
                {
                    // Retrying is safe: if the step was applied anyway, the engine rejects the duplicate.
                    Log.CannotStep(logger, operation.StartCommand.Id, error);
                    await Task.Delay(options.RetryDelay, time);
                }
            }
        }

        _isLoopRunning = false;
    }

    // An undo waits for its namespace's cancels and deletes, because it must restore no job that they select.
    private static BulkView[] WithoutWaitingUndos(IEnumerable<BulkView> own) =>
        own.Any(static each => each.StartCommand is { Change.IsRemoval: true, Scope.BatchNumber: 0 })
            ? [.. own.Where(static each => each.StartCommand.Change.Kind != BulkKind.Undo)]
            : [.. own];

    private bool HasFailedToApply(BulkView operation) =>
        failedRequests().Contains(RequestFingerprint.Compute(new BulkStep(operation.Number, 0, [], default)));

    // A requeue's due times count from its start, so after a rewind its jobs would wait until that time comes again.
    private bool IsRequeueFromTheFuture(BulkView operation) =>
        operation.StartCommand.Change.Kind is BulkKind.Requeue or BulkKind.StartOver
        && operation.StartedAtMs > host.Read(static engine => engine.Clock.NowMs);

    private static BulkStep CreateDeferredStep(BulkView operation) =>
        new(operation.Number, operation.AppliedStepCount + 1, operation.DeferredRuns, operation.SearchCursor);

    private static StopBulkOperation CreateStopCommand(BulkView operation) =>
        new(operation.StartCommand.Namespace, operation.StartCommand.Id);

    private IReadOnlyList<BulkView> ListRunningOperations() =>
        host.Read(static engine => engine.BulkOperations.ListRunning());

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "The next step of bulk operation '{Change}' failed. Retrying.")]
        public static partial void CannotStep(ILogger logger, string change, Exception error);

        [LoggerMessage(2, LogLevel.Warning,
            "Stopping bulk operation '{Change}', because cluster time was set back to before its start. Run it again.")]
        public static partial void StoppedByRewind(ILogger logger, string change);
    }
}
