using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;

namespace Sched.Server.Requests;

/// <summary>Converts an exception from an RPC into a status with an ErrorInfo, and logs unexpected ones.</summary>
/// <param name="reportFailure">Receives the name of an RPC that threw an unexpected exception.</param>
internal sealed partial class ErrorTranslator(
    Action<CorruptRecordException> reportCorruption, Action<string> reportFailure, TimeProvider time,
    ILogger<ErrorTranslator> logger)
{
    // Throttles error logging, so that a caller that triggers a bug cannot fill the disk.
    private static readonly TimeSpan MinLogInterval = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, long> _lastLoggedAtByMethod = new(StringComparer.Ordinal);

    internal static ApiError? ToApiError(Exception error) => error switch
    {
        NotLeaderException => ApiErrors.NoLeader(),
        CommitUnknownException => ApiErrors.CommitUnknown(),
        OverloadedException or ThrottledException => ApiErrors.Throttled(error.Message),
        FeatureNotEnabledException feature => ApiErrors.FeatureNotEnabled(feature.Message, feature.RequiredLevel),
        CommandTooLargeException => ApiErrors.InvalidField("request", error.Message),
        RequestSkippedException => ApiErrors.RequestSkipped(""),
        CorruptStateException => ApiErrors.NodeStopping(),
        CorruptRecordException corrupt => ApiErrors.RecordCorrupt(corrupt.Message),
        InvalidProtocolBufferException => ApiErrors.MalformedRequest(),
        _ => null,
    };

    /// <summary>Whether an exception is a bug, rather than a rejection, a timeout or a lost connection.</summary>
    public static bool IsBug(Exception error) => ToApiError(error) is null
        && error is not (RpcException or OperationCanceledException or TimeoutException or IOException);

    public RpcException Translate(Exception error, ServerCallContext context)
    {
        if (error is CorruptRecordException corrupt)
        {
            reportCorruption(corrupt);
        }

        if (ToApiError(error) is { } apiError)
        {
            return apiError.ToException();
        }

        if (context.CancellationToken.IsCancellationRequested || error is OperationCanceledException
            || IsCallerDisconnect(error))
        {
            return new RpcException(new Status(StatusCode.Cancelled, "The caller has closed the connection."));
        }

        if (IsBug(error))
        {
            reportFailure(context.Method[(context.Method.LastIndexOf('/') + 1)..]);
        }

        var now = time.GetTimestamp();
        if (!_lastLoggedAtByMethod.TryGetValue(context.Method, out var last)
            || time.GetElapsedTime(last, now) >= MinLogInterval)
        {
            _lastLoggedAtByMethod[context.Method] = now;
            Log.Failed(logger, context.Method, error);
        }

        return ApiErrors.Internal("The request failed with an internal error. See the node's log.").ToException();
    }

    // Detects a disconnected caller, whose stream may break before the cancellation token fires.
    private static bool IsCallerDisconnect(Exception error) =>
        error is ConnectionResetException or IOException { InnerException: ConnectionAbortedException };

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "{Method} failed.")]
        public static partial void Failed(ILogger logger, string method, Exception error);
    }
}
