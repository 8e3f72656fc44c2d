using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>Runs a handler in its own dependency injection scope, as ASP.NET Core does for a web request.</summary>
internal sealed partial class HandlerScope(
    IServiceScopeFactory scopes,
    SchedOptions settings,
    JobFactory factory,
    OutboxVersionCheck versions,
    JobOutputLogger jobOutputLogger,
    TimeProvider time,
    ILogger<HandlerScope> log)
{
    // An error quotes its payload, so submitters can cause any number of different errors.
    private const int MaxLoggedErrors = 1_000;

    private const string SeeLog = "The details can quote a value, so only the worker's log has them.";

    // Deserialization errors already logged. Each is logged once, because it may affect thousands of jobs.
    private readonly ConcurrentDictionary<(string Type, string Why), bool> _unreadable = [];

    public JobFactory Factory => factory;

    // A serializer's error would reveal what the codec protects, unless the worker encodes it.
    private bool HidesValues => settings.Codec is not null && !settings.EncodeErrors;

    public async ValueTask<JobResult> RunAsync(JobEntry entry, JobContext job, CancellationToken cancellationToken)
    {
        if (await versions.CheckAsync(job, cancellationToken) is { } skipped)
        {
            return skipped;
        }

        jobOutputLogger.Begin(job, entry.Handler);
        var scope = scopes.CreateAsyncScope();
        try
        {
            var services = scope.ServiceProvider;
            ConnectExtensions(job, services);
            var unsaved = UnsavedOperations.BeginTracking();
            job.AddSaveCheck(unsaved.ThrowIfAny);
            var handling = await RunMiddlewareAsync(entry, job, services, cancellationToken);

            // Middleware that swallows an exception must not turn a failed or interrupted attempt into a success.
            await handling;
            unsaved.ThrowIfAny();
            if (cancellationToken.IsCancellationRequested && job.StopReason != StopReason.Suspended)
            {
                Log.MayBeHalfDone(log, job.Id, job.Type, job.StopReason);
            }

            return entry.HasResult && handling is Task<byte[]> result
                ? JobResult.Success(await result)
                : JobResult.Success();
        }
        catch (Exception error) when (ChildFailedException.FindIn(error) is not null)
        {
            // The worker must see the failure, even inside the exceptions below, so that a requeue reopens the group.
            throw;
        }
        catch (JobFailedException failure) when (failure.Summary is not null && HidesValues)
        {
            Log.Failed(log, job.Id, failure.Message);
            return JobResult.Fail($"{failure.Summary}. {SeeLog}");
        }
        catch (JobFailedException failure)
        {
            return JobResult.Fail(failure.Message);
        }
        catch (JobSnoozeException snoozed)
        {
            return JobResult.Snooze(snoozed.Delay, snoozed.Message);
        }
        catch (JobRateLimitedException limited)
        {
            return limited.ToResult(time.GetUtcNow());
        }
        catch (UnreadableMessageException error)
        {
            if (_unreadable.Count < MaxLoggedErrors && _unreadable.TryAdd((job.Type, error.Message), true))
            {
                Log.Unreadable(log, job.Type, job.Id, error.Message);
            }

            return JobResult.Unsupported(HidesValues ? $"This build cannot read the message. {SeeLog}" : error.Message);
        }
        finally
        {
            await EndAsync(scope, job);
        }
    }

    // Gives the context's extension methods what they need from the application.
    private void ConnectExtensions(JobContext job, IServiceProvider services)
    {
        if (job.BatchName.Length > 0)
        {
            JobContextBatchExtensions.Give(
                job, services.GetRequiredService<JobClient>().BatchOf(job.BatchName, writer: job.Id));
        }

        AmbientJobFactory.Use(factory);
        if (!job.PredecessorResult.IsEmpty)
        {
            AmbientJobFactory.Give(job, factory);
        }
    }

    // Returns the handler's own task.
    private async Task<Task> RunMiddlewareAsync(
        JobEntry entry, JobContext job, IServiceProvider services, CancellationToken cancellationToken)
    {
        Task? handling = null;
        await settings.RunAsync(job, services, () =>
        {
            try
            {
                return handling = entry.RunAsync(services, settings.Json, job, cancellationToken);
            }
            catch (Exception error)
            {
                return handling = Task.FromException(error);
            }
        });
        return handling ?? throw new InvalidOperationException(
            "OnRun has not called next(), so the handler did not run. To fail the job without running it, throw a "
            + "JobFailedException.");
    }

    private async Task EndAsync(AsyncServiceScope scope, JobContext job)
    {
        try
        {
            await scope.DisposeAsync();
        }
        catch (Exception error)
        {
            // The handler has already finished, so only log the disposal error. Failing the attempt would repeat work
            // that is already done.
            Log.DisposeThrew(log, error, job.Id);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning,
            "The handler for job '{Id}' finished, but one of its services threw an exception when it was disposed.")]
        public static partial void DisposeThrew(ILogger logger, Exception error, string id);

        [LoggerMessage(2, LogLevel.Error,
            "Jobs of type '{Type}' are waiting, such as '{Id}': {Why} Restore the message's property or give it a "
            + "default.")]
        public static partial void Unreadable(ILogger logger, string type, string id, string why);

        [LoggerMessage(3, LogLevel.Warning,
            "The handler for job '{Id}' ({Type}) was asked to stop ({Reason}) but returned normally, so the job "
            + "succeeded, unless a step was interrupted. To have incomplete work run again, call "
            + "cancellationToken.ThrowIfCancellationRequested().")]
        public static partial void MayBeHalfDone(ILogger logger, string id, string type, StopReason reason);

        [LoggerMessage(4, LogLevel.Error, "Job '{Id}' has failed permanently. {Why}")]
        public static partial void Failed(ILogger logger, string id, string why);
    }
}
