using Grpc.Core;
using Grpc.Core.Interceptors;
using Sched.Server.Auth;
using Sched.Server.Telemetry;

namespace Sched.Server.Http;

/// <summary>
/// Records a span for each unary RPC that is part of a trace. It runs after authentication, so that anonymous clients
/// cannot flood the collector.
/// </summary>
internal sealed class TracingInterceptor : Interceptor
{
    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation) =>
        NodeTracing.IsEnabled && MethodPermissions.GetRequiredAccess(context.Method) is not null
            ? TraceAsync(request, context, continuation)
            : continuation(request, context);

    private static async Task<TResponse> TraceAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
        where TRequest : class
        where TResponse : class
    {
        using var span = NodeTracing.StartRequestSpan(
            context.Method, request, TraceHeaders.ReadContext(context.GetHttpContext().Request),
            CallerHeaders.IsForwarded(context));
        try
        {
            return await continuation(request, context);
        }
        catch (Exception e) when (span is not null)
        {
            span.MarkFailed(e);
            throw;
        }
    }
}
