using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace Sched.Server.Requests;

/// <summary>The listener that received a request.</summary>
internal enum ListenerKind
{
    Api,
    PlainHttp,
    AdminSocket,
    Peer,
}

/// <summary>The handler that a request is for. No other handler can receive it.</summary>
internal enum RequestKind
{
    /// <summary>The listener has no handler for the request.</summary>
    Unknown,
    Grpc,
    HttpApi,

    /// <summary>An HTTP API request whose path contains its secret.</summary>
    Ping,

    /// <summary>A health check or the CA certificate. Neither requires authentication.</summary>
    Health,
    Metrics,
    Dashboard,
}

/// <summary>The request feature that the first admission step sets and all later steps read.</summary>
internal sealed record RequestClass(ListenerKind Listener, RequestKind Kind)
{
    /// <exception cref="InvalidOperationException">The request has not been classified.</exception>
    public static RequestClass FromContext(HttpContext context) => context.Features.GetRequiredFeature<RequestClass>();

    public static bool IsFromPeer(ServerCallContext context) =>
        FromContext(context.GetHttpContext()).Listener == ListenerKind.Peer;
}
