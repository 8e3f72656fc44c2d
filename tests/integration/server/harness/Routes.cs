using System.Text.RegularExpressions;
using Google.Api;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging.Abstractions;
using Sched.Dashboard;
using Sched.V1;

namespace Sched.Tests.Integration.Server;

/// <summary>Every HTTP route, as <c>METHOD /path</c>. The lists are generated, so that none can be left out.</summary>
internal static partial class Routes
{
    /// <summary>The routes of the HTTP API, from the protocol files.</summary>
    public static IReadOnlyList<(MethodDescriptor Call, string Route)> Api { get; } =
    [
        .. from call in PublicCalls.All
           let rule = call.GetOptions().GetExtension(AnnotationsExtensions.Http)
           where rule is not null
           let method = rule.PatternCase.ToString().ToUpperInvariant()
           select (call, $"{method} {rule.Get}{rule.Put}{rule.Post}{rule.Delete}"),
    ];

    /// <summary>The routes of the dashboard's pages and forms, without its static files.</summary>
    public static IReadOnlyList<string> Dashboard { get; } = ListDashboard();

    /// <summary>Every route that only reads: the API's and the dashboard's, and the metrics.</summary>
    public static IEnumerable<string> Reads => Api.Select(static each => each.Route).Concat(Dashboard)
        .Where(static route => route.StartsWith("GET ", StringComparison.Ordinal)).Append("GET /metrics");

    /// <summary>Puts a name in place of a route's parameters, and selects a namespace if the route has one.</summary>
    public static string Fill(string route, string name, string space) =>
        $"{Parameter().Replace(route, _ => Uri.EscapeDataString(name))}?"
        + (Api.Any(each => each.Route == route && each.Call.InputType.FindFieldByName("namespace") is null)
            ? ""
            : $"namespace={space}");

    private static string[] ListDashboard()
    {
        using var web = WebApplication.CreateSlimBuilder().Build();
        new SchedDashboard(static _ => null, TimeProvider.System, NullLoggerFactory.Instance).Map(web);
        return
        [
            .. from endpoint in ((IEndpointRouteBuilder)web).DataSources.SelectMany(static source => source.Endpoints)
               let path = ((RouteEndpoint)endpoint).RoutePattern.RawText!
               where !path.StartsWith("/files", StringComparison.Ordinal)
               from method in endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? []
               select $"{method} {path}",
        ];
    }

    [GeneratedRegex(@"\{[^}]*\}")]
    private static partial Regex Parameter();
}
