using System.Collections.Frozen;
using System.Diagnostics;
using Grpc.Core;
using Sched.Server.Auth;
using Sched.Server.Telemetry;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// Records each API request in <see cref="RequestMetrics"/>. It runs before all checks, so that it also sees the
/// requests that they reject. Requests from other nodes have been recorded where they arrived.
/// </summary>
internal sealed class RequestRecorder(ConnectionRotator rotator)
{
    private static readonly FrozenDictionary<string, string> MethodNamesByPath = PublicCalls.All
        .Select(static method => $"{method.Service.FullName}/{method.Name}")
        .ToFrozenDictionary(static name => $"/{name}");

    public Task RecordIfApiRequestAsync(HttpContext context, RequestDelegate next) =>
        RequestClass.FromContext(context) is
        {
            Kind: RequestKind.Grpc or RequestKind.HttpApi or RequestKind.Ping, Listener: not ListenerKind.Peer,
        }
        && !MethodPermissions.IsHealthCheck(context.Request.Path.Value)
            ? RunAndRecordMetricsAsync(context, next)
            : next(context);

    /// <summary>Records one of a multicall's calls, which started at a <see cref="Stopwatch"/> timestamp.</summary>
    public void RecordCall(HttpContext context, string rpcPath, StatusCode code, long startedAt)
    {
        rotator.RecordRequestResult(context, code);
        RequestMetrics.RecordCall(
            MethodNamesByPath.GetValueOrDefault(rpcPath, RequestMetrics.UnknownMethodLabel), code,
            Stopwatch.GetElapsedTime(startedAt));
    }

    private async Task RunAndRecordMetricsAsync(HttpContext context, RequestDelegate next)
    {
        var startedAt = Stopwatch.GetTimestamp();
        var kind = RequestClass.FromContext(context).Kind;
        StatusCode? code = null;
        try
        {
            await next(context);
            code = kind == RequestKind.Grpc ? GrpcErrors.GetStatusCode(context) : HttpResponseWriter.MapStatus(context);
            rotator.RecordRequestResult(context, code);
        }
        finally
        {
            var method = kind switch
            {
                // Otherwise anyone could create time series, or make submissions appear to fail.
                _ when context.Features.Get<Principal>() is null => null,
                RequestKind.Grpc => MethodNamesByPath.GetValueOrDefault(context.Request.Path.Value ?? ""),
                RequestKind.HttpApi => MethodNamesByPath.GetValueOrDefault(JsonTranscoder.FindRpcPath(context)),
                _ => "ping",
            };
            code ??= context.RequestAborted.IsCancellationRequested ? StatusCode.Cancelled : StatusCode.Unknown;
            if (WaitScope.FromContext(context) is null)
            {
                RequestMetrics.RecordCall(
                    method ?? RequestMetrics.UnknownMethodLabel, code.Value, Stopwatch.GetElapsedTime(startedAt));
            }
            else
            {
                RequestMetrics.RecordEndedWaitRequest(method ?? RequestMetrics.UnknownMethodLabel, code.Value);
            }
        }
    }
}
