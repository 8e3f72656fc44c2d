using Google.Protobuf;
using Grpc.Core;
using Sched.V1;

namespace Sched.Server.Auth;

/// <summary>The role that each RPC requires, as declared in the proto files.</summary>
internal static class MethodPermissions
{
    private static readonly V1.Access ReflectionAccess = new() { RequiredRole = Role.Read, ClusterScoped = true };

    private static readonly string PeerServicePrefix = $"/{PeerService.Descriptor.FullName}/";

    public static V1.Access SubmitJobAccess { get; } =
        GetRequiredAccess($"/{JobService.Descriptor.FullName}/SubmitJob")!;

    public static V1.Access WorkerStreamAccess { get; } =
        GetRequiredAccess($"/{WorkerService.Descriptor.FullName}/Work")!;

    /// <summary>Whether the path is exactly that of a method that clients may call.</summary>
    public static bool IsClientCallable(string method) =>
        RpcOptions.Find(method) is not null || IsHealthCheck(method) || IsReflection(method);

    /// <summary>Whether the method belongs to the standard health service, which requires no token.</summary>
    public static bool IsHealthCheck(string? method) =>
        method is "/grpc.health.v1.Health/Check" or "/grpc.health.v1.Health/Watch";

    /// <summary>Whether the method is a version of the standard reflection stream.</summary>
    public static bool IsReflection(string? method) =>
        method is "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo"
            or "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo";

    /// <summary>
    /// Returns the access that a method requires, or null for health checks and for peer RPCs, which are authenticated
    /// by node certificates. Unknown paths throw, because the web server ignores case and a lowercase path could
    /// otherwise bypass authorization.
    /// </summary>
    /// <exception cref="RpcException">The method does not exist.</exception>
    public static V1.Access? GetRequiredAccess(string method) => RpcOptions.Find(method)?.Access
        ?? (method.StartsWith(PeerServicePrefix, StringComparison.Ordinal) || IsHealthCheck(method) ? null
            : IsReflection(method) ? ReflectionAccess
            : throw ApiErrors.NotSupported(method).ToException());

    /// <summary>
    /// Returns the request's namespace. If it is empty, sets it to the default namespace of the caller's token.
    /// </summary>
    public static string ResolveNamespace(IMessage request, Principal principal)
    {
        var field = request.Descriptor.FindFieldByName("namespace").Accessor;
        if (field.GetValue(request) is string { Length: > 0 } named)
        {
            return named;
        }

        field.SetValue(request, principal.DefaultNamespace);
        return principal.DefaultNamespace;
    }

    /// <summary>Authorizes a request.</summary>
    /// <param name="access">The method's requirements.</param>
    /// <param name="principal">The caller's token.</param>
    /// <param name="ns">The request's namespace; null for a cluster-scoped request.</param>
    public static ApiError? Authorize(V1.Access access, Principal principal, string? ns)
    {
        if (ns is null)
        {
            return access.RequiredRole == Role.Unspecified || principal.HasRoleAnywhere(access.RequiredRole)
                ? null
                : AuthErrors.PermissionDenied(principal, access.RequiredRole, "");
        }

        if (!principal.CanSeeNamespace(ns))
        {
            return AuthErrors.UnknownNamespace(principal, ns);
        }

        return principal.HasRole(access.RequiredRole, ns)
            || (access.OwnerRole != Role.Unspecified && principal.HasRole(access.OwnerRole, ns))
            ? null
            : AuthErrors.PermissionDenied(principal, access.RequiredRole, ns);
    }
}
