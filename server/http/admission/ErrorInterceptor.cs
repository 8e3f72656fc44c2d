using Grpc.Core;
using Grpc.Core.Interceptors;
using Sched.Server.Auth;
using Sched.Server.Membership;

namespace Sched.Server.Http;

/// <summary>Rejects client RPCs during shutdown, and translates every exception from an RPC.</summary>
internal sealed class ErrorInterceptor(NodeStatus status, ErrorTranslator errors) : Interceptor
{
    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        try
        {
            ThrowIfStopping(context);
            return await continuation(request, context);
        }
        catch (Exception e) when (e is not RpcException)
        {
            throw errors.Translate(e, context);
        }
    }

    public override async Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation)
    {
        try
        {
            ThrowIfStopping(context);
            await continuation(request, responseStream, context);
        }
        catch (Exception e) when (e is not RpcException)
        {
            throw errors.Translate(e, context);
        }
    }

    public override async Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation)
    {
        var stream = new BoundedStream<TRequest, TResponse>(requestStream, responseStream, context);
        try
        {
            ThrowIfStopping(context);
            await continuation(stream, stream, context);
        }
        catch (Exception e) when (e is not RpcException)
        {
            throw errors.Translate(e, context);
        }
        finally
        {
            await stream.CloseAsync();
        }
    }

    private void ThrowIfStopping(ServerCallContext context)
    {
        if (status.IsStopping && !RequestClass.IsFromPeer(context) && !MethodPermissions.IsHealthCheck(context.Method))
        {
            throw ApiErrors.NodeStopping().ToException();
        }
    }
}
