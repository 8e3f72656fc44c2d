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
    TimeProvider time, LeaderOptions options, ILogger logger) : ILeaderPart
{
    private bool _isActive;
    private bool _isRunning;

    public void Begin(in TermStart start)
    {
        _isActive = true;
        Wake();
    }

    public void End() => _isActive = false;

    public void OnApplied(AppliedEntry applied)
    {
        if (applied.Effects.HasBulkOperation)
        {
            Wake();
        }
    }

    private void Wake()
    {
        if (_isActive && !_isRunning && options.BulkSteps is { } steps)
        {
            _isRunning = true;
            tasks.Watch(RunAsync(steps));
        }
    }

    private async Task RunAsync(IBulkStepSource steps)
    {
        while (_isActive && ListRunning() is { Count: > 0 } running)
        {
            // Run one step of each operation in turn, so that a small operation does not wait for a large one to
            // finish.
            foreach (var operation in running)
            {
                try
                {
                    // Propose the step in the bulk operation's name rather than the leader's. If the step cannot be
                    // applied, only this operation stops, whereas a failed leader command would halt the whole cluster.
                    Command next = HasFailed(operation) ? Stop(operation) : await steps.NextAsync(operation);

                    var code = (await lanes.ProposeAsync($"change {operation.Command.Id}", next)).Result.Code;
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
                    Log.CannotStep(logger, operation.Command.Id, error);
                    await Task.Delay(options.RetryDelay, time);
                }
            }
        }

        _isRunning = false;
    }

    private bool HasFailed(BulkView operation) =>
        failedRequests().Contains(RequestFingerprint.Of(new BulkStep(operation.Number, 0, [], default)));

    private static StopBulkOperation Stop(BulkView operation) => new(operation.Command.Namespace, operation.Command.Id);

    private IReadOnlyList<BulkView> ListRunning() => host.Read(static engine => engine.BulkOperations.ListRunning());

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "The next step of bulk operation '{Change}' failed. Retrying.")]
        public static partial void CannotStep(ILogger logger, string change, Exception error);
    }
}
