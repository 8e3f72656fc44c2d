using System.Text.RegularExpressions;
using Google.Protobuf.Reflection;
using Sched.Server.Http;
using Sched.Server.Requests;
using Sched.V1;

namespace Sched.Tests.Docs;

/// <summary>Generates docs/reference/http-routes.md.</summary>
internal static partial class RouteReference
{
    public static ReferencePage Generate()
    {
        var page = new ReferencePage(
            "RPCs, HTTP routes and required roles",
            "the services and their options in wire/api/schedapi/v1/",
            "This page lists every public RPC with its HTTP route and the role that it requires. The "
            + "[HTTP API](http-api.md) page explains the JSON format.");
        page.Paragraph("A role applies in the request's namespace. *Cluster* marks requests that name no namespace. "
            + "An *owner* role is enough for a job submitted under the same token name, or for a schedule in the "
            + "caller's own schedule set.");
        page.Heading(2, "Roles");
        page.Table(
            ["Role", "Permissions"],
            AccessReflection.Descriptor.FindTypeByName<EnumDescriptor>(nameof(Role)).Values.Skip(1)
                .Select(static role => new[] { NameOf((Role)role.Number), ProtoComments.Of(role) }));
        foreach (var service in PublicCalls.All.GroupBy(static method => method.Service))
        {
            page.Heading(2, service.Key.Name);
            page.Table(["RPC", "Route", "Role", "Effect", "Description"], service.Select(RowOf));
        }

        return page;
    }

    private static string[] RowOf(MethodDescriptor method)
    {
        var route = HttpRoute.AllRoutes.SingleOrDefault(route => route.RpcMethod == method);
        var rpc = RpcOptions.Find(RpcOptions.PathOf(method))!;
        var access = rpc.Access;
        return
        [
            $"`{method.Name}`",
            route is null ? "gRPC only" : $"`{route.HttpVerb} {route.PathTemplate}`",
            NameOf(access.RequiredRole) + (access.ClusterScoped ? " (cluster)" : "")
                + (access.OwnerRole == Role.Unspecified ? "" : $"; owner: {NameOf(access.OwnerRole)}"),
            rpc.IsReadOnly ? "read-only" : rpc.IsIdempotent ? "idempotent" : "non-idempotent",
            ReferencePage.Escape(DescriptionOf(method)),
        ];
    }

    // The comment's first sentence, and any sentence that refines the required role.
    private static string DescriptionOf(MethodDescriptor method) => string.Join(
        ' ',
        ProtoComments.Of(method).Split(". ")
            .Where(static (sentence, index) => index == 0 || RoleName().IsMatch(sentence))
            .Select(static sentence => $"{sentence.TrimEnd('.')}."));

    private static string NameOf(Role role) =>
        role == Role.Unspecified ? "any token" : $"`{AuthErrors.GetRoleName(role)}`";

    [GeneratedRegex(@"\b(role|ADMIN|OPERATE)\b")]
    private static partial Regex RoleName();
}
