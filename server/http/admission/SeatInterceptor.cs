using System.Collections.Frozen;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// Runs each RPC with seats of its class. It is the last step, so a follower takes no seat for a request that it
/// forwards. A worker stream takes seats for each message itself. Peer RPCs and health checks have no class.
/// </summary>
internal sealed class SeatInterceptor(Replica node) : Interceptor
{
    // Built here, so that a node whose RPC has no class does not start.
    private readonly FrozenDictionary<string, AdmissionClass> _classesByPath = PublicCalls.All
        .Select(RpcOptions.PathOf)
        .ToFrozenDictionary(static path => path, static path => RpcOptions.Find(path)!.AdmissionClass);

    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation) =>
        RunAsync(request, context, () => continuation(request, context));

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation) =>
        RunAsync(request, context, async () =>
        {
            await continuation(request, responseStream, context);
            return true;
        });

    /// <summary>
    /// The middleware that holds back the rejection of a throttled request. Parsing and rejecting take no seat, so a
    /// client that retries at once would otherwise occupy the node with them. The request's memory is free by then.
    /// </summary>
    public async Task DelayRejectionAsync(HttpContext context, RequestDelegate next)
    {
        await next(context);
        await DelayIfThrottledAsync(context);
    }

    /// <summary>Like <see cref="DelayRejectionAsync"/>, for a call that has ended.</summary>
    public async Task DelayIfThrottledAsync(HttpContext context)
    {
        if (context.Features.Get<Caller>() is { Seat.IsThrottled: true })
        {
            await DelayAsync(context);
        }
    }

    /// <summary>Holds back a rejection, unless the client has left.</summary>
    public async Task DelayAsync(HttpContext context) =>
        await Task.Delay(ApiErrors.ThrottleDelay, node.WaitTimeProvider, context.RequestAborted)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private Task<T> RunAsync<T>(object request, ServerCallContext context, Func<Task<T>> handler)
    {
        if (!_classesByPath.TryGetValue(context.Method, out var admissionClass))
        {
            return handler();
        }

        // Waits have their own limit, and thousands resume at once after an election.
        var wait = WaitScope.FromContext(context.GetHttpContext());
        var seats = new SeatRequest(admissionClass, SeatRequest.CountItems((IMessage)request))
        {
            MayReject = wait is null,
        };
        return node.Admission.RunAsync(
            Caller.FromContext(context), seats, handler, wait?.Token ?? context.CancellationToken);
    }
}
