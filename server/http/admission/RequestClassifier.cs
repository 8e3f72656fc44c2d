using Sched.Server.Auth;
using Sched.Wire.Api;

namespace Sched.Server.Http;

/// <summary>Determines a request's listener and kind. Paths are compared as in routing, which ignores case.</summary>
internal static class RequestClassifier
{
    public static RequestClass Classify(HttpContext context)
    {
        var listener = context.Features switch
        {
            var tags when tags.Get<PeerConnectionTag>() is not null => ListenerKind.Peer,
            var tags when tags.Get<AdminSocket.ConnectionTag>() is not null => ListenerKind.AdminSocket,
            var tags when tags.Get<PlainListener.ConnectionTag>() is not null => ListenerKind.PlainHttp,
            _ => ListenerKind.Api,
        };
        return new RequestClass(listener, GetRequestKind(context.Request, listener));
    }

    // Grpc includes every request that the gRPC library would serve. It also includes those with the wrong HTTP method,
    // HTTP version or content type suffix, such as gRPC-Web, which routing or the library then rejects.
    private static RequestKind GetRequestKind(HttpRequest request, ListenerKind listener) => request.Path switch
    {
        _ when request.ContentType?.StartsWith(GrpcErrors.ContentType, StringComparison.OrdinalIgnoreCase) == true =>
            RequestKind.Grpc,
        var path when path.StartsWithSegments("/health") || path == NodeTrust.Path => RequestKind.Health,
        var path when path.StartsWithSegments("/metrics") => RequestKind.Metrics,
        _ when listener == ListenerKind.Peer => RequestKind.Unknown,

        // The HTTP API does its own routing, which is case-sensitive.
        { Value: { } path } when path.StartsWith(PingQueue.Path, StringComparison.Ordinal) => RequestKind.Ping,
        var path when path.StartsWithSegments("/v1") => RequestKind.HttpApi,
        _ => listener == ListenerKind.AdminSocket ? RequestKind.Unknown : RequestKind.Dashboard,
    };
}
