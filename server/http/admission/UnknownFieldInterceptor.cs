using System.Collections.Frozen;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// Rejects public requests with unknown fields, including forwarded ones. Peer RPCs tolerate them, so that nodes of
/// different versions can work together. A worker's stream is checked by the node that serves it, not by a relay.
/// </summary>
internal sealed class UnknownFieldInterceptor : Interceptor
{
    private static readonly FrozenSet<string> PublicMethods =
        PublicCalls.All.Select(static method => $"/{method.Service.FullName}/{method.Name}").ToFrozenSet();

    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        ThrowIfUnknown(request, context);
        return continuation(request, context);
    }

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation)
    {
        ThrowIfUnknown(request, context);
        return continuation(request, responseStream, context);
    }

    // This is the last step that visits the whole request before it is forwarded or admitted.
    private static void ThrowIfUnknown(object request, ServerCallContext context)
    {
        var error = PublicMethods.Contains(context.Method) ? UnknownFieldValidator.Validate((IMessage)request) : null;
        ParseLimiter.ReleaseSeats(context.GetHttpContext());
        ApiErrors.ThrowIf(error);
    }
}
