using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// Cancels the children of cancelled parents, and requeues the dead children of reopened groups. The engine stores each
/// group's position, so a new leader resumes where the previous leader stopped.
/// </summary>
internal sealed partial class ChildStepRunner(
    EngineHost host, ProposalLanes lanes, IPayloadReader reader, Func<IReadOnlyCollection<ulong>> failedRequests,
    BackgroundTasks tasks, TimeProvider time, LeaderOptions options, ILogger logger) : ILeaderComponent
{
    // Steps are not proposed in the leader's name, because a failed leader command would halt the whole cluster.
    private const string CallerName = "children";

    private bool _isLeading;
    private bool _isLoopRunning;
    private uint _lastNamespace;

    public void OnTermStarted(in TermStart start)
    {
        _isLeading = true;
        EnsureLoopRunning();
    }

    public void OnTermEnded() => _isLeading = false;

    public void OnApplied(AppliedEntry applied)
    {
        if (applied.Effects.HasChildSteps)
        {
            EnsureLoopRunning();
        }
    }

    private void EnsureLoopRunning()
    {
        if (_isLeading && !_isLoopRunning)
        {
            _isLoopRunning = true;
            tasks.ObserveFailure(RunStepsAsync());
        }
    }

    private async Task RunStepsAsync()
    {
        while (_isLeading && host.Read(engine => engine.Families.ListSteps(ref _lastNamespace)) is [_, ..] steps)
        {
            try
            {
                var unreadable = await FindUnreadableAsync([.. steps.SelectMany(static step => step.Runs)]);
                var applied = await Task.WhenAll(steps.Select(step => ProposeAsync(step, unreadable)));
                if (Array.Exists(applied, static each => each.Result.Code != ResultCode.Done))
                {
                    // A step was already applied, or its group has changed its stage.
                    await Task.Delay(options.RetryDelay, time);
                }
            }
            catch (Exception error)
            {
                // Retrying is safe: if a step was applied anyway, the engine rejects the duplicate.
                Log.CannotStep(logger, error);
                await Task.Delay(options.RetryDelay, time);
            }
        }

        _isLoopRunning = false;
    }

    // Applying a step that reads a corrupt record would stop the node.
    private async Task<HashSet<long>> FindUnreadableAsync(long[] runs)
    {
        var unreadable = new HashSet<long>();
        foreach (var (seq, hasRecord) in
            await reader.SelectJobsAsync(runs.Where(static seq => seq > 0), static job => job.Seq > 0))
        {
            if (!hasRecord || !await IsOutcomeReadableAsync(seq))
            {
                unreadable.Add(seq);
            }
        }

        return unreadable;
    }

    private async Task<bool> IsOutcomeReadableAsync(long seq)
    {
        try
        {
            return host.Read(engine => engine.Runs.IsLive(seq)) || (await reader.ReadOutcomeAsync(seq)).Seq > 0;
        }
        catch (CorruptRecordException error)
        {
            Log.SkippedChild(logger, seq, error);
            return false;
        }
    }

    // Leaves out the unreadable children, or all children if the cluster has failed to apply this step before.
    private async Task<AppliedCommand> ProposeAsync(ChildStep step, HashSet<long> unreadable)
    {
        step = step with { Runs = Array.ConvertAll(step.Runs, seq => unreadable.Contains(seq) ? 0 : seq) };
        var hasFailed = failedRequests() is { Count: > 0 } failed && failed.Contains(RequestFingerprint.Compute(step));
        return await lanes.ProposeAsync(CallerName, hasFailed ? step with { Runs = new long[step.Runs.Length] } : step);
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "A step that cancels or requeues children failed. Retrying.")]
        public static partial void CannotStep(ILogger logger, Exception error);

        [LoggerMessage(2, LogLevel.Warning,
            "The child with sequence number {Seq} has a corrupt record, so it was not changed with its parent.")]
        public static partial void SkippedChild(ILogger logger, long seq, Exception error);
    }
}
