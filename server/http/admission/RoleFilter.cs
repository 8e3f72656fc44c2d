using Grpc.Core;
using Sched.Server.Auth;
using Sched.Server.Workers;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// Rejects a request before it is parsed if its caller holds the method's role in no namespace. The namespace is in the
/// body, so <see cref="AccessInterceptor"/> makes the exact check afterwards.
/// </summary>
internal sealed class RoleFilter(Authenticator authenticator)
{
    /// <summary>Checks a client's gRPC request. A worker stream is authorized before it is read anyway.</summary>
    public async Task CheckCallerRoleAsync(HttpContext context, RequestDelegate next)
    {
        var method = context.Request.Path.Value!;
        try
        {
            if (RequestClass.FromContext(context).Listener != ListenerKind.Peer
                && !MethodPermissions.IsHealthCheck(method) && method != StreamingWorkerService.WorkRpcPath)
            {
                ThrowIfDenied(method, await authenticator.AuthenticateAsync(context));
            }
        }
        catch (RpcException rejected)
        {
            GrpcErrors.WriteErrorResponse(context, rejected);
            return;
        }

        await next(context);
    }

    /// <param name="method">The path of the RPC. Other paths pass.</param>
    /// <param name="principal">The caller.</param>
    /// <exception cref="RpcException">No request for the method can be authorized.</exception>
    public static void ThrowIfDenied(string method, Principal principal)
    {
        if (MethodPermissions.IsClientCallable(method)
            && MethodPermissions.GetRequiredAccess(method) is { RequiredRole: not Role.Unspecified } access
            && !principal.HasRoleAnywhere(access.RequiredRole)
            && (access.OwnerRole == Role.Unspecified || !principal.HasRoleAnywhere(access.OwnerRole)))
        {
            var ns = !access.ClusterScoped && principal.Namespaces.ToArray() is [var only] ? only : "";
            throw AuthErrors.PermissionDenied(principal, access.RequiredRole, ns).ToException();
        }
    }
}
