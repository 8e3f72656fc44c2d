using System.Runtime.ExceptionServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;
using Microsoft.Extensions.Logging;

namespace Sched.Sdk;

/// <content>
/// The events that end an attempt even if the handler catches their exceptions. Otherwise a catch block for the
/// application's own errors could let a job succeed without some of its steps.
/// </content>
public sealed partial class JobContext
{
    private AttemptEnd? _end;

    /// <summary>The first event that ended the attempt; null if there is none.</summary>
    internal AttemptEnd? End => Volatile.Read(ref _end);

    /// <summary>Whether a step has returned although a stopping worker had cancelled its token.</summary>
    internal bool HasStepReturnedAfterStop { get; set; }

    /// <summary>The end of a sentence that tells an operator how to start this job over.</summary>
    internal string StartOverHint => $"run `schedctl job requeue {Id} --start-over`";

    /// <summary>Ends the attempt, unless it has ended already. Returns the exception for the caller to throw.</summary>
    internal Exception EndWith(Exception error, JobResult? result = null)
    {
        Interlocked.CompareExchange(ref _end, new AttemptEnd(error, result), null);
        return error;
    }

    /// <summary>Fails the job permanently. Returns the exception for the caller to throw.</summary>
    internal Exception Fail(string message, Exception? cause = null) =>
        EndWith(new InvalidOperationException(message, cause), JobResult.Fail(message).From(ErrorSource.Client));

    /// <summary>Leaves the job to another build, without using an attempt. Returns the exception to throw.</summary>
    internal Exception Unreadable(string subject, Exception? cause)
    {
        var message = $"This build cannot read {subject}. Deploy a build that can, or {StartOverHint}. {cause?.Message}"
            .TrimEnd();
        return EndWith(
            new JobSuspendedException(message, cause), JobResult.Unsupported(message).From(ErrorSource.Client));
    }

    /// <summary>Deserializes a stored value, or ends the attempt with <see cref="Unreadable"/>.</summary>
    internal T Read<T>(ByteString value, JsonTypeInfo type, string subject) =>
        Read<T>(() => SavedSteps.Parse(value.Span), type, subject);

    /// <inheritdoc cref="Read{T}(ByteString, JsonTypeInfo, string)"/>
    internal T Read<T>(JsonElement value, JsonTypeInfo type, string subject) => Read<T>(() => value, type, subject);

    private T Read<T>(Func<JsonElement> parse, JsonTypeInfo type, string subject)
    {
        try
        {
            return (T)CheckedJson.Read(parse(), type)!;
        }
        catch (Exception error) when (CheckedJson.IsSerializerError(error))
        {
            throw Unreadable($"{subject} as a {typeof(T).Name}", error);
        }
    }

    internal void ThrowIfEnded()
    {
        if (End is { } end)
        {
            ExceptionDispatchInfo.Throw(end.Error);
        }
    }

    /// <summary>Like <see cref="ThrowIfEnded"/>, but a request to stop ends the attempt too.</summary>
    internal async Task ThrowIfEndedOrStoppedAsync()
    {
        ThrowIfEnded();
        if (StopReason != StopReason.None)
        {
            throw EndWith(await WhenStoppedAsync());
        }
    }

    /// <summary>Stops the handler if its worker is shutting down, or if a test resumes the job here.</summary>
    /// <param name="resumePoint">Identifies the progress that the job has just made; null if it has made none.</param>
    internal async Task ReleaseIfRequestedAsync(string? resumePoint)
    {
        if (Lease is { Holder.Worker: { } worker } lease && worker.TryStopForRelease(lease, resumePoint))
        {
            throw EndWith(await WhenStoppedAsync());
        }
    }

    /// <summary>Whether a call has thrown to interrupt the handler, which has then ended in another way.</summary>
    /// <param name="error">What the handler has thrown; null if it has returned.</param>
    internal bool HasCaughtInterruption(Exception? error) =>
        HasStepReturnedAfterStop || (End?.Error is OperationCanceledException && !IsInterruption(error));

    /// <summary>Records a caught suspension or stop in the job's history, if the cluster can. Never throws.</summary>
    internal Task ReportCaughtInterruptionAsync() =>
        Lease is { Holder.Worker: { } worker }
        && (IsSuspended || (StopReason == StopReason.WorkerStopping && End?.Result is null))
            ? worker.ReportCaughtInterruptionAsync(LeaseHandle)
            : Task.CompletedTask;

    /// <summary>Throws if the handler's result must not be acked.</summary>
    internal Task CheckResultAsync(JobResult result)
    {
        ThrowIfEnded();
        if (result.Output.Length > JobResult.MaxResultBytes)
        {
            Log.ResultTruncated(Logger, Id, Type, JobResult.MaxResultBytes);
        }

        return _steps is null || result.Kind != JobResultKind.Success
            ? Task.CompletedTask
            : _steps.Sequence.ThrowIfRunningAsync();
    }

    private static bool IsInterruption(Exception? error) => error is OperationCanceledException
        || (error is AggregateException all && all.InnerExceptions.Any(IsInterruption));

    // The token is cancelled by another task. Waiting for it lets the handler's catch blocks rely on it.
    private async Task<OperationCanceledException> WhenStoppedAsync()
    {
        var token = Lease?.Stop.Token ?? new CancellationToken(canceled: true);
        await Task.Delay(Timeout.Infinite, token).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return IsSuspended ? new JobSuspendedException(Id) : new OperationCanceledException(token);
    }

    /// <summary>What has ended an attempt.</summary>
    /// <param name="Error">The exception that every further step and call throws.</param>
    /// <param name="Result">The result to ack; null to treat the exception as if the handler had thrown it.</param>
    internal sealed record AttemptEnd(Exception Error, JobResult? Result);

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning,
            "The result of job '{Id}' ('{Type}') exceeds {Limit} bytes, so only its first 4 KiB are stored. Store "
            + "large results elsewhere and return a reference.")]
        public static partial void ResultTruncated(ILogger logger, string id, string type, int limit);
    }
}
