using System.Diagnostics;
using System.Globalization;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Server.Auth;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Telemetry;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Server.Http;

/// <summary>
/// Lets every node accept all unary RPCs and watches: a follower forwards them to the leader's peer listener. To
/// prevent loops, a request is forwarded only once and fails if the second node is not the leader either. Single-job
/// submissions are forwarded over one shared stream.
/// </summary>
internal sealed class ForwardingInterceptor(LeaderRoute route, TokenLookup tokens, SerialScheduler scheduler)
    : Interceptor
{
    // The request header that allows a stale read, and the response header with the state's age in milliseconds.
    private const string OldStateHeader = "sched-allow-stale";
    private const string StateAgeHeader = "sched-state-age-ms";

    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(5);

    // The stream that forwards submissions to the leader. Accessed only on the serial scheduler.
    private SubmitForwarder? _submits;

    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        // Peer RPCs and health checks have no options, and are never forwarded.
        if (RpcOptions.Find(context.Method) is not { Forwarding.ServedLocally: false } rpc
            || route.IsServedWhileStalled(rpc))
        {
            return await continuation(request, context);
        }

        if (!route.IsLocal && CallerHeaders.IsForwarded(context))
        {
            throw route.NoLeader().ToException();
        }

        // Wait for a leader only during a normal election. If the outage has lasted longer, serve stale reads
        // immediately.
        if (!route.IsLocal && route.Resolve() is null && route.StateAge >= ElectionTimeout && IsOldStateEnough(context))
        {
            return await ServeStaleAsync(request, context, continuation);
        }

        var leader = route.IsLocal ? null : await route.WaitAsync(context.CancellationToken);
        if (route.IsLocal)
        {
            await ConfirmCallerAsync(context);
            return await continuation(request, context);
        }

        return leader is var (link, left) ? await ForwardAsync<TRequest, TResponse>(request, context, link, left)
            : IsOldStateEnough(context) ? await ServeStaleAsync(request, context, continuation)
            : throw route.NoLeader().ToException();
    }

    public override async Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation)
    {
        if (WaitInterceptor.IsWatch(request) && !route.IsLocal && !route.IsServedWhileStalled(OptionsOf(context)))
        {
            var leader = CallerHeaders.IsForwarded(context) ? null : await route.WaitAsync(context.CancellationToken);
            if (!route.IsLocal)
            {
                var (link, left) = leader ?? throw route.NoLeader().ToException();
                await ForwardWatchAsync(request, responseStream, context, link, left);
                return;
            }
        }

        if (WaitInterceptor.IsWatch(request) && !route.IsServedWhileStalled(OptionsOf(context)))
        {
            await ConfirmCallerAsync(context);
        }

        await continuation(request, responseStream, context);
    }

    private static RpcOptions OptionsOf(ServerCallContext context) => RpcOptions.Find(context.Method)!;

    private ValueTask ConfirmCallerAsync(ServerCallContext context) =>
        context.GetHttpContext().Features.Get<Caller>() is { } caller
            ? tokens.ConfirmAsync(caller.Principal, context.CancellationToken)
            : default;

    private async Task ForwardWatchAsync<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responses,
        ServerCallContext context,
        PeerLink leader,
        CancellationToken left)
        where TRequest : class
        where TResponse : class
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(WaitScope.TokenOf(context), left);
        route.BeginForward();
        try
        {
            using var call = leader.Invoker.AsyncServerStreamingCall(
                ProtobufMethod<TRequest, TResponse>.Of(context.Method, MethodType.ServerStreaming), host: null,
                new CallOptions(CallerHeaders.Forward(context), cancellationToken: either.Token), request);

            // The leader checks job ownership and redacts the updates.
            ResponseRedaction.Of(context).IsEnabled = false;
            while (await call.ResponseStream.MoveNext(CancellationToken.None))
            {
                await responses.WriteAsync(call.ResponseStream.Current, CancellationToken.None);
            }
        }
        catch (RpcException e)
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            throw LeaderRoute.ErrorFromLeader(e) ?? LostOnTheWay(context.Method).ToException();
        }
        finally
        {
            route.EndForward();
        }
    }

    // Whether this caller may read stale state. A node without a leader does not learn of token revocations, so after a
    // minute, callers with a token may only list alerts.
    private bool MayReadOld(ServerCallContext context) =>
        route.StateAge < ClusterHealth.TokensTrustedFor || Caller.Of(context).Principal.Token.Id == 0
        || OptionsOf(context).Forwarding.StaleReads == StaleReads.Unlimited;

    // Whether a stale read is allowed. Never for a wait.
    private bool IsOldStateEnough(ServerCallContext context) =>
        context.RequestHeaders.GetValue(OldStateHeader) is not null && route.HasState && MayReadOld(context)
        && WaitScope.Of(context.GetHttpContext()) is null
        && OptionsOf(context) is { IsReadOnly: true, Forwarding.StaleReads: not StaleReads.Never };

    /// <summary>
    /// Serves a stale read from local state, without payloads or results. The response includes the state's age.
    /// </summary>
    private async Task<TResponse> ServeStaleAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
        where TRequest : class
        where TResponse : class
    {
        StaleRead.IsAllowed = true;
        ResponseRedaction.Of(context).IsEnabled = true;
        context.GetHttpContext().Response.Headers[StateAgeHeader] =
            ((long)route.StateAge.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);
        return await continuation(request, context);
    }

    private async Task<TResponse> ForwardAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, PeerLink leader, CancellationToken left)
        where TRequest : class
        where TResponse : class
    {
        using var span = NodeTracing.StartStep("forward", ActivityKind.Client);
        route.BeginForward();
        try
        {
            var response = request is SubmitJobRequest submit
                && submit.CalculateSize() <= SubmitForwarder.SubmitBytesMax
                ? (Task<TResponse>)(object)scheduler.RunAsync(() => SubmitsTo(leader, left)
                    .SubmitAsync(submit, Caller.Of(context), context.CancellationToken))
                : CallAsync<TRequest, TResponse>(request, context, leader, left);
            await response;
            NameLeader(context, leader);

            // The leader has already checked job ownership and redacted the response.
            ResponseRedaction.Of(context).IsEnabled = false;
            return await response;
        }
        catch (RpcException e)
        {
            span?.Fail(e);
            context.CancellationToken.ThrowIfCancellationRequested();

            // If the target is no longer the leader, delay a poll's error until this node sees the leader change. Other
            // requests fail immediately, because their callers find the new leader sooner by trying another node.
            if (request is PollJobsRequest && ErrorTrailer.Read(e)?.Reason == ApiErrors.NameOf(ErrorReason.NoLeader))
            {
                await route.WaitForChangeAsync(left);
            }

            throw LeaderRoute.ErrorFromLeader(e) ?? LostOnTheWay(context.Method).ToException();
        }
        finally
        {
            route.EndForward();
        }
    }

    private SubmitForwarder SubmitsTo(PeerLink leader, CancellationToken left) =>
        _submits is { HasEnded: false } open && open.Left == left
            ? open
            : _submits = new SubmitForwarder(leader.Invoker, left);

    private static async Task<TResponse> CallAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, PeerLink leader, CancellationToken left)
        where TRequest : class
        where TResponse : class
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(
            WaitScope.TokenOf(context), OptionsOf(context).Forwarding.ChangesLeader ? CancellationToken.None : left);
        var headers = CallerHeaders.Forward(context);
        if (NodeTracing.CurrentTraceParent is { } traceParent)
        {
            headers.Add(TraceHeaders.TraceParent, traceParent);
        }

        var options = new CallOptions(headers, cancellationToken: either.Token);
        using var call = leader.Invoker.AsyncUnaryCall(
            ProtobufMethod<TRequest, TResponse>.Of(context.Method), host: null, options, request);
        return await call.ResponseAsync;
    }

    // Puts the leader's address in a response header, so that the client can send its next request there directly.
    private static void NameLeader(ServerCallContext context, PeerLink leader)
    {
        if (leader.Report is { ApiAddress.Length: > 0 } report)
        {
            context.GetHttpContext().Response.Headers[NodeHeaders.Leader] = report.ApiAddress;
        }
    }

    private static ApiError LostOnTheWay(string method) =>
        RpcOptions.Find(method)!.IsReadOnly ? ApiErrors.NoLeader() : ApiErrors.CommitUnknown();
}
