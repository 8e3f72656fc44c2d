using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Sched.Sdk.Internal;

/// <summary>A finished handler and its result.</summary>
internal readonly record struct FinishedRun(Lease Job, JobResult Result);

/// <summary>
/// Runs handlers and their cancellation callbacks on the handler scheduler, because user code may be slow. Only the
/// results are posted back to the worker's own scheduler.
/// </summary>
internal sealed partial class HandlerRunner(
    HandlerTable handlers,
    JobWorkerOptions options,
    Mailbox<FinishedRun> home)
{
    // The maximum number of handlers started by one task, so that the application's other tasks also get to run.
    private const int StartsPerTask = 32;

    private readonly ConcurrentQueue<Lease> _starting = new();
    private readonly WaitingHandlers _waitingHandlers = new(options);
    private int _isStartPlanned;

    public bool Knows(string type) => handlers.Find(type) is not null;

    public void Start(Lease job)
    {
        _starting.Enqueue(job);
        PlanStart();
    }

    public void Cancel(Lease job, StopReason reason)
    {
        if (job.Context.StopReason != StopReason.None)
        {
            return;
        }

        job.Context.StopReason = reason;
        Post(() =>
        {
            CancelNow(job);
            return Task.CompletedTask;
        });
    }

    private void PlanStart()
    {
        if (Interlocked.Exchange(ref _isStartPlanned, 1) == 0)
        {
            Post(StartSome);
        }
    }

    // Starts a batch of queued handlers on the current thread. Because a handler may block the thread, another task is
    // scheduled first to start the remaining handlers.
    private Task StartSome()
    {
        // A full fence, so that the queue is not read before the flag is cleared.
        Interlocked.Exchange(ref _isStartPlanned, 0);
        for (var i = 0; i < StartsPerTask && _starting.TryDequeue(out var job); i++)
        {
            if (!_starting.IsEmpty)
            {
                PlanStart();
            }

            _ = RunAsync(job);
        }

        return Task.CompletedTask;
    }

    private void Post(Func<Task> work) => Task.Factory.StartNew(
        work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, options.HandlerScheduler);

    private async Task RunAsync(Lease job)
    {
        if (job.Context.StopReason != StopReason.None)
        {
            home.Post(new FinishedRun(job, JobResult.Release("The job was stopped before its handler was called.")));
            return;
        }

        var start = job.CalledAt = options.TimeProvider.GetTimestamp();
        Activity? activity = null;
        Exception? thrown = null;
        JobResult? result = null;
        var hasCaughtInterruption = false;
        try
        {
            NotifyStart(job.Context);
            _waitingHandlers.EnterHandler(job.Context);
            activity = Telemetry.StartRun(job.Context, options.TimeProvider);
            if (options.HandlerScheduler == TaskScheduler.Default)
            {
                // The caller's context is restored when this method returns or awaits.
                SynchronizationContext.SetSynchronizationContext(
                    new AttemptSynchronizationContext(job.Context, options.Logger));
            }

            result = await CallHandlerAsync(job);
            await job.Context.CheckResultAsync(result);
        }
        catch (Exception error)
        {
            hasCaughtInterruption = job.Context.HasCaughtInterruption(result is null ? error : null);
            var cause = job.Context.End?.Error ?? error;
            var isStop = cause is OperationCanceledException && job.Stop.IsCancellationRequested;
            thrown = isStop ? null : cause;
            result = job.Context.End?.Result ?? (isStop ? ResultOfStop(job.Context) : ResultOfError(cause));
            if (hasCaughtInterruption && result.Kind == JobResultKind.UnsupportedType)
            {
                result = result.WithError(
                    $"{result.Error} The handler went on after this interruption.", result.ErrorSource);
            }
        }

        if (job.Context.StopReason == StopReason.RunTimeout && result.Kind == JobResultKind.Retry)
        {
            result = JobResult.TimedOut(job.Context.RunTimeout, result.Error);
        }

        if (job.Context.IsSuspended)
        {
            // The lease has ended, so the handler's outcome is neither acked nor reported as a failure.
            (result, thrown) = (JobResult.Release("The job is suspended."), null);
        }

        job.RunTime = options.TimeProvider.GetElapsedTime(start);

        // Flush the output first, because the cluster rejects output after the ack.
        await job.Context.WhenOutputIsKeptAsync();
        await (hasCaughtInterruption ? job.Context.ReportCaughtInterruptionAsync() : Task.CompletedTask);
        home.Post(new FinishedRun(job, options.Codec is null ? result : await EncodeErrorAsync(job.Context, result)));
        Telemetry.EndRun(activity, job.Context, result, job.RunTime);

        // Log only after the result has been posted, so that a logger that throws cannot prevent the ack.
        LogEnd(job.Context, thrown, hasCaughtInterruption);
    }

    private async ValueTask<JobResult> CallHandlerAsync(Lease job)
    {
        await (options.Codec is null ? Task.CompletedTask : job.Context.DecodeAsync());

        // Treat a null result as success.
        var result = await handlers.Find(job.Context.Type)!(job.Context, job.Stop.Token) ?? JobResult.Success();
        return options.Codec is null ? result : await job.Context.EncodeOutputAsync(result);
    }

    private async ValueTask<JobResult> EncodeErrorAsync(JobContext job, JobResult result) =>
        result.ErrorSource == ErrorSource.Client || (result.ErrorSource == ErrorSource.Handler && options.EncodeErrors)
            ? result.WithError(await job.Encoder.EncodeErrorAsync(result.Error, job.Key), result.ErrorSource)
            : result;

    private void LogEnd(JobContext job, Exception? thrown, bool hasCaughtInterruption)
    {
        if (thrown is not null)
        {
            Log.HandlerThrew(options.Logger, thrown, job.Id, job.Type, job.Attempt);
        }

        if (hasCaughtInterruption)
        {
            Log.InterruptionCaught(options.Logger, job.Id, job.Type);
        }
    }

    private static JobResult ResultOfStop(JobContext job) => job.StopReason switch
    {
        StopReason.WorkerStopping => JobResult.Release("The worker stopped."),
        StopReason.LeaseLost => JobResult.Release("The lease was lost."),
        StopReason.RunTimeout => JobResult.Retry(""),
        _ => JobResult.Retry("The handler was cancelled."),
    };

    // An exception in user code is a failed attempt. After a child's failure, a retry would get the same outcomes.
    private static JobResult ResultOfError(Exception error)
    {
        var text = ErrorText.TrimFrameworkFrames(error.ToString());
        return ChildFailedException.FindIn(error) is null ? JobResult.Retry(text) : JobResult.Fail(text);
    }

    private void NotifyStart(JobContext job)
    {
        try
        {
            options.Observer?.OnStart(job);
        }
        catch (Exception error)
        {
            Log.ObserverThrew(options.Logger, error);
        }
    }

    private void CancelNow(Lease job)
    {
        try
        {
            job.Stop.Cancel();
        }
        catch (AggregateException error)
        {
            Log.CancelThrew(options.Logger, error, job.Context.Id);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning,
            "The handler for job '{Id}' ('{Type}') threw an exception in attempt {Attempt}.")]
        public static partial void HandlerThrew(
            ILogger logger, Exception error, string id, string type, int attempt);

        [LoggerMessage(2, LogLevel.Warning, "The job observer threw an exception. Observers must not throw.")]
        public static partial void ObserverThrew(ILogger logger, Exception error);

        [LoggerMessage(3, LogLevel.Warning,
            "The handler for job '{Id}' registered a callback on its token, and the callback threw an exception.")]
        public static partial void CancelThrew(ILogger logger, Exception error, string id);

        [LoggerMessage(4, LogLevel.Warning,
            "The handler for job '{Id}' ('{Type}') caught a suspension or a stop, so its error handling may have run "
            + "although nothing had failed. Let OperationCanceledException propagate.")]
        public static partial void InterruptionCaught(ILogger logger, string id, string type);
    }
}
