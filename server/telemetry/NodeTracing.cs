using System.Diagnostics;
using Grpc.Core;
using Sched.Wire.Api;

namespace Sched.Server.Telemetry;

/// <summary>
/// Creates the node's spans. A node continues its caller's trace and never starts one, because polls and status
/// requests would outnumber the useful traces. Spans contain no request data or error messages, which may quote secrets
/// and payloads.
/// </summary>
internal static class NodeTracing
{
    public const string ActivitySourceName = "Sched.Server";

    // The OpenTelemetry SDK's default limit on a span's links.
    private const int MaxSpanLinks = 128;

    private static readonly ActivitySource Source = new(ActivitySourceName);

    /// <summary>False unless traces are exported. Check it before doing any work for a span.</summary>
    public static bool IsEnabled => Source.HasListeners();

    /// <summary>The <c>traceparent</c> of the node's current span; null if there is none.</summary>
    public static string? CurrentTraceParent => CurrentSpan?.Id;

    private static Activity? CurrentSpan => IsEnabled && Activity.Current is { } span && span.Source == Source
        ? span
        : null;

    /// <summary>Starts the span of an RPC. Returns null if neither the request nor its jobs are in a trace.</summary>
    /// <param name="method">The method path: <c>/package.Service/Method</c>.</param>
    /// <param name="request">The request message.</param>
    /// <param name="caller">The trace context that was sent with the request, if any.</param>
    /// <param name="isForwarded">Whether the caller is a follower, whose span is then the parent.</param>
    public static Activity? StartRequestSpan(string method, object request, ActivityContext caller, bool isForwarded)
    {
        // The SDK combines the submissions of several traces in one request, so the jobs' own contexts take precedence.
        // A span has only one parent. The other traces become links.
        ActivityContext[] traces =
        [
            .. TraceHeaders.GetSubmittedJobs(request).Select(TraceHeaders.ReadContext)
                .Where(static job => job != default)
                .OrderByDescending(static job => job.TraceFlags & ActivityTraceFlags.Recorded)
                .DistinctBy(static job => job.TraceId).Take(1 + MaxSpanLinks),
        ];
        var parent = traces is [var first, ..] && !(isForwarded && first.TraceId == caller.TraceId) ? first : caller;
        if (parent == default)
        {
            return null;
        }

        var name = method[1..];
        return Source.StartActivity(
            name, ActivityKind.Server, parent, [new("rpc.system.name", "grpc"), new("rpc.method", name)],
            [.. traces.Skip(1).Select(static job => new ActivityLink(job))]);
    }

    /// <summary>Starts a child of the current request's span. Returns null if the request is not traced.</summary>
    public static Activity? StartChildSpan(string name, ActivityKind kind = ActivityKind.Internal) =>
        CurrentSpan is null ? null : Source.StartActivity(name, kind);

    /// <summary>Marks a span as failed, with the error's reason but not its message.</summary>
    public static void MarkFailed(this Activity span, Exception error)
    {
        var reason = error is RpcException rejection
            ? ErrorTrailer.Read(rejection)?.Reason ?? $"{rejection.StatusCode}"
            : ErrorTranslator.ToApiError(error)?.ToItemError().Reason ?? error.GetType().FullName;
        span.SetTag("error.type", reason).SetStatus(ActivityStatusCode.Error);
    }
}
