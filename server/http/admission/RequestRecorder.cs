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
    private static readonly FrozenDictionary<string, string> MethodsByPath = PublicCalls.All
        .Select(static method => $"{method.Service.FullName}/{method.Name}")
        .ToFrozenDictionary(static name => $"/{name}");

    public Task RecordAsync(HttpContext context, RequestDelegate next) =>
        RequestClass.Of(context) is
        {
            Kind: RequestKind.Grpc or RequestKind.HttpApi or RequestKind.Ping, Listener: not ListenerKind.Peer,
        }
        && !MethodPermissions.IsHealthCheck(context.Request.Path.Value)
            ? MeasureAsync(context, next)
            : next(context);

    private async Task MeasureAsync(HttpContext context, RequestDelegate next)
    {
        var startedAt = Stopwatch.GetTimestamp();
        var kind = RequestClass.Of(context).Kind;
        StatusCode? code = null;
        try
        {
            await next(context);
            code = kind == RequestKind.Grpc ? GrpcErrors.StatusOf(context) : HttpResponseWriter.StatusOf(context);
            rotator.Observe(context, code);
        }
        finally
        {
            var method = kind switch
            {
                // Otherwise anyone could create time series, or make submissions appear to fail.
                _ when context.Features.Get<Principal>() is null => null,
                RequestKind.Grpc => MethodsByPath.GetValueOrDefault(context.Request.Path.Value ?? ""),
                RequestKind.HttpApi => MethodsByPath.GetValueOrDefault(JsonTranscoder.MethodOf(context)),
                _ => "ping",
            };
            code ??= context.RequestAborted.IsCancellationRequested ? StatusCode.Cancelled : StatusCode.Unknown;
            if (WaitScope.Of(context) is null)
            {
                RequestMetrics.RecordCall(
                    method ?? RequestMetrics.UnknownMethod, code.Value, Stopwatch.GetElapsedTime(startedAt));
            }
            else
            {
                RequestMetrics.CountWait(method ?? RequestMetrics.UnknownMethod, code.Value);
            }
        }
    }
}
