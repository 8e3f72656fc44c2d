using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Sched.Server.Auth;
using Sched.Server.Workers;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// Authenticates and authorizes each RPC. A forwarded RPC is checked again on the leader, because the forwarding node
/// may not have applied a token revocation yet.
/// </summary>
internal sealed class AccessInterceptor(Authenticator authenticator, StreamTokenMonitor streams) : Interceptor
{
    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        if (MethodPermissions.GetRequiredAccess(context.Method) is not { } access)
        {
            return await continuation(request, context);
        }

        var (caller, redaction) = await AuthorizeAsync(access, (IMessage)request, context);

        // A poll can block for a minute, so abort it if its token is revoked.
        using var waiting = request is PollJobsRequest
            ? streams.RegisterStream(caller.Principal, () => Streams.Abort(context))
            : null;
        var response = await continuation(request, context);
        if (redaction.IsEnabled)
        {
            Redactor.RedactMessage((IMessage)response);
        }

        return response;
    }

    public override async Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation)
    {
        if (WaitInterceptor.IsWatchRequest(request))
        {
            await continuation(request, await AuthorizeWatchAsync((IMessage)request, responseStream, context), context);
            return;
        }

        // If the token is revoked, abort the stream but still wait for the handler, so that the web server does not
        // reuse the stream object while the handler is writing.
        using var stream = await AuthorizeStreamAsync(context, () => Streams.Abort(context));
        await continuation(request, responseStream, context);
    }

    /// <summary>
    /// Authenticates a duplex stream. The namespace arrives only in the first message, so the service itself checks the
    /// caller's roles in that namespace.
    /// </summary>
    public override async Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation)
    {
        var revoked = new TaskCompletionSource();
        using var stream = await AuthorizeStreamAsync(context, () => revoked.TrySetResult());
        var served = continuation(requestStream, responseStream, context);
        if (await Task.WhenAny(served, revoked.Task) == revoked.Task)
        {
            // ErrorInterceptor closes the stream, which also stops the service's handler.
            throw AuthErrors.UnknownToken().ToException();
        }

        await served;
    }

    private async Task<(Caller Caller, ResponseRedaction Redaction)> AuthorizeAsync(
        V1.Access access, IMessage request, ServerCallContext context)
    {
        var caller = await authenticator.AuthenticateRpcAsync(context);
        var ns = access.ClusterScoped ? null : MethodPermissions.ResolveNamespace(request, caller.Principal);
        ApiErrors.ThrowIf(MethodPermissions.Authorize(access, caller.Principal, ns));
        if (ns is null)
        {
            return (caller, new ResponseRedaction());
        }

        var isLimited = !caller.Principal.HasRole(access.RequiredRole, ns);
        caller = caller with { Namespace = ns, IsLimitedToOwnJobs = isLimited };
        var redaction = new ResponseRedaction { IsEnabled = !caller.HasOperateRole(ns) };
        context.GetHttpContext().Features.Set(caller);
        context.GetHttpContext().Features.Set(redaction);
        return (caller, redaction);
    }

    // Authorizes a watch like a unary request, and returns a stream that redacts. WaitInterceptor handles revocation.
    private async Task<IServerStreamWriter<T>> AuthorizeWatchAsync<T>(
        IMessage request, IServerStreamWriter<T> responses, ServerCallContext context)
    {
        var (_, redaction) =
            await AuthorizeAsync(MethodPermissions.GetRequiredAccess(context.Method)!, request, context);
        return new MessageStream<T>(update =>
        {
            if (redaction.IsEnabled)
            {
                Redactor.RedactMessage(update);
            }

            return responses.WriteAsync((T)update);
        });
    }

    private async Task<IDisposable?> AuthorizeStreamAsync(ServerCallContext context, Action onRevoked)
    {
        if (MethodPermissions.GetRequiredAccess(context.Method) is not { } access)
        {
            return null;
        }

        var caller = await authenticator.AuthenticateRpcAsync(context);
        ApiErrors.ThrowIf(MethodPermissions.Authorize(access, caller.Principal, ns: null));
        return streams.RegisterStream(caller.Principal, onRevoked);
    }
}
