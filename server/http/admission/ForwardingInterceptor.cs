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
internal sealed class ForwardingInterceptor(LeaderRouter route, TokenLookup tokens, SerialScheduler scheduler)
    : Interceptor
{
    // The request header that allows a stale read, and the response header with the state's age in milliseconds.
    private const string AllowStaleHeader = "sched-allow-stale";
    private const string StateAgeHeader = "sched-state-age-ms";

    private static readonly TimeSpan LeaderlessTimeBeforeStale = TimeSpan.FromSeconds(5);

    // The stream that forwards submissions to the leader. Accessed only on the serial scheduler.
    private SubmitForwarder? _submitForwarder;

    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        // Peer RPCs and health checks have no options, and are never forwarded.
        if (RpcOptions.Find(context.Method) is not { Forwarding.ServedLocally: false } rpc
            || route.IsServedWhileStalled(rpc))
        {
            return await continuation(request, context);
        }

        if (!route.IsLocalLeader && CallerHeaders.IsForwarded(context))
        {
            throw route.CreateNoLeaderError().ToException();
        }

        // Wait for a leader only during a normal election. If the outage has lasted longer, serve stale reads
        // immediately.
        if (!route.IsLocalLeader && route.ResolveRemoteLeader() is null
            && route.TimeWithoutLeader >= LeaderlessTimeBeforeStale && IsStaleReadAllowed(context))
        {
            return await ServeStaleAsync(request, context, continuation);
        }

        var leader = route.IsLocalLeader ? null : await route.WaitForLeaderAsync(context.CancellationToken);
        if (route.IsLocalLeader)
        {
            await ThrowIfCallerRevokedAsync(context);
            return await continuation(request, context);
        }

        return leader is var (link, leaderChanged)
            ? await ForwardAsync<TRequest, TResponse>(request, context, link, leaderChanged)
            : IsStaleReadAllowed(context) ? await ServeStaleAsync(request, context, continuation)
            : throw route.CreateNoLeaderError().ToException();
    }

    public override async Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation)
    {
        if (WaitInterceptor.IsWatchRequest(request) && !route.IsLocalLeader
            && !route.IsServedWhileStalled(GetRpcOptions(context)))
        {
            var leader =
                CallerHeaders.IsForwarded(context) ? null : await route.WaitForLeaderAsync(context.CancellationToken);
            if (!route.IsLocalLeader)
            {
                var (link, leaderChanged) = leader ?? throw route.CreateNoLeaderError().ToException();
                await ForwardWatchAsync(request, responseStream, context, link, leaderChanged);
                return;
            }
        }

        if (WaitInterceptor.IsWatchRequest(request) && !route.IsServedWhileStalled(GetRpcOptions(context)))
        {
            await ThrowIfCallerRevokedAsync(context);
        }

        await continuation(request, responseStream, context);
    }

    private static RpcOptions GetRpcOptions(ServerCallContext context) => RpcOptions.Find(context.Method)!;

    private ValueTask ThrowIfCallerRevokedAsync(ServerCallContext context) =>
        context.GetHttpContext().Features.Get<Caller>() is { } caller
            ? tokens.ThrowIfRevokedAsync(caller.Principal, context.CancellationToken)
            : default;

    private async Task ForwardWatchAsync<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responses,
        ServerCallContext context,
        PeerLink leader,
        CancellationToken leaderChanged)
        where TRequest : class
        where TResponse : class
    {
        using var linked =
            CancellationTokenSource.CreateLinkedTokenSource(WaitScope.GetCancellationToken(context), leaderChanged);
        route.BeginForward();
        try
        {
            using var call = leader.Invoker.AsyncServerStreamingCall(
                ProtobufMethod<TRequest, TResponse>.Create(context.Method, MethodType.ServerStreaming), host: null,
                new CallOptions(CallerHeaders.CreateForwardingHeaders(context), cancellationToken: linked.Token),
                request);

            // The leader checks job ownership and redacts the updates.
            ResponseRedaction.FromContext(context).IsEnabled = false;
            while (await call.ResponseStream.MoveNext(CancellationToken.None))
            {
                await responses.WriteAsync(call.ResponseStream.Current, CancellationToken.None);
            }
        }
        catch (RpcException e)
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            throw LeaderRouter.CopyLeaderError(e) ?? CreateLeaderLostError(context.Method).ToException();
        }
        finally
        {
            route.EndForward();
        }
    }

    // Whether this caller may read stale state. A node without a leader does not learn of token revocations, so after a
    // minute, callers with a token may only list alerts.
    private bool CanCallerReadStale(ServerCallContext context) =>
        route.TimeWithoutLeader < ClusterHealth.TokensTrustedFor || Caller.FromContext(context).Principal.Token.Id == 0
        || GetRpcOptions(context).Forwarding.StaleReads == StaleReads.Unlimited;

    // Whether a stale read is allowed. Never for a wait.
    private bool IsStaleReadAllowed(ServerCallContext context) =>
        context.RequestHeaders.GetValue(AllowStaleHeader) is not null && route.HasLoadedState
        && CanCallerReadStale(context) && WaitScope.FromContext(context.GetHttpContext()) is null
        && GetRpcOptions(context) is { IsReadOnly: true, Forwarding.StaleReads: not StaleReads.Never };

    /// <summary>
    /// Serves a stale read from local state, without payloads or results. The response includes the state's age.
    /// </summary>
    private async Task<TResponse> ServeStaleAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
        where TRequest : class
        where TResponse : class
    {
        StaleRead.IsAllowed = true;
        ResponseRedaction.FromContext(context).IsEnabled = true;
        context.GetHttpContext().Response.Headers[StateAgeHeader] =
            ((long)route.TimeWithoutLeader.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);
        return await continuation(request, context);
    }

    private async Task<TResponse> ForwardAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, PeerLink leader, CancellationToken leaderChanged)
        where TRequest : class
        where TResponse : class
    {
        using var span = NodeTracing.StartChildSpan("forward", ActivityKind.Client);
        route.BeginForward();
        try
        {
            var response = request is SubmitJobRequest submit && SubmitForwarder.CanForward(submit)
                ? (Task<TResponse>)(object)scheduler.RunAsync(() => GetSubmitForwarder(leader, leaderChanged)
                    .ForwardSubmitAsync(submit, Caller.FromContext(context), context.CancellationToken))
                : CallLeaderAsync<TRequest, TResponse>(request, context, leader, leaderChanged);
            await response;
            SetLeaderHeader(context, leader);

            // The leader has already checked job ownership and redacted the response.
            ResponseRedaction.FromContext(context).IsEnabled = false;
            return await response;
        }
        catch (RpcException e)
        {
            span?.MarkFailed(e);
            context.CancellationToken.ThrowIfCancellationRequested();

            // If the target is no longer the leader, delay a poll's error until this node sees the leader change. Other
            // requests fail immediately, because their callers find the new leader sooner by trying another node.
            if (request is PollJobsRequest
                && ErrorTrailer.Read(e)?.Reason == ApiErrors.GetReasonName(ErrorReason.NoLeader))
            {
                await route.WaitForLeaderChangeAsync(leaderChanged);
            }

            throw LeaderRouter.CopyLeaderError(e) ?? CreateLeaderLostError(context.Method).ToException();
        }
        finally
        {
            route.EndForward();
        }
    }

    private SubmitForwarder GetSubmitForwarder(PeerLink leader, CancellationToken leaderChanged) =>
        _submitForwarder is { IsStreamBroken: false } open && open.LeaderChangedToken == leaderChanged
            ? open
            : _submitForwarder = new SubmitForwarder(leader.Invoker, leaderChanged);

    private static async Task<TResponse> CallLeaderAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, PeerLink leader, CancellationToken leaderChanged)
        where TRequest : class
        where TResponse : class
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(
            WaitScope.GetCancellationToken(context),
            GetRpcOptions(context).Forwarding.ChangesLeader ? CancellationToken.None : leaderChanged);
        var headers = CallerHeaders.CreateForwardingHeaders(context);
        if (NodeTracing.CurrentTraceParent is { } traceParent)
        {
            headers.Add(TraceHeaders.TraceParent, traceParent);
        }

        var options = new CallOptions(headers, cancellationToken: linked.Token);
        using var call = leader.Invoker.AsyncUnaryCall(
            ProtobufMethod<TRequest, TResponse>.Create(context.Method), host: null, options, request);
        return await call.ResponseAsync;
    }

    /// <summary>Names the leader in a response header, so that the client can send its next request there.</summary>
    public static void SetLeaderHeader(ServerCallContext context, PeerLink leader)
    {
        if (leader.LastReport is { ApiAddress.Length: > 0 } report)
        {
            var headers = context.GetHttpContext().Response.Headers;
            (headers[NodeHeaders.Leader], headers[NodeHeaders.ClusterId]) = (report.ApiAddress, report.ClusterId);
        }
    }

    private static ApiError CreateLeaderLostError(string method) =>
        RpcOptions.Find(method)!.IsReadOnly ? ApiErrors.NoLeader() : ApiErrors.CommitUnknown();
}
