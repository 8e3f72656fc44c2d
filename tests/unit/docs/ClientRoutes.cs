using System.Text.RegularExpressions;
using Sched.Server.Http;
using Sched.V1;

namespace Sched.Tests.Docs;

/// <summary>Generates the lists of non-idempotent routes for the clients that have no protobuf descriptors.</summary>
internal static partial class ClientRoutes
{
    private const string Source = "Generated from the option idempotency_level in wire/api/schedapi/v1/.";

    private const string Instruction =
        "Do not edit. To regenerate, run ReferenceTests (tests/unit/docs) with UPDATE_GOLDEN=1.";

    private static IEnumerable<string> Patterns => HttpRoute.AllRoutes
        .Where(static route => !RpcOptions.Find(RpcOptions.PathOf(route.RpcMethod))!.IsIdempotent)
        .Select(static route => $"{route.HttpVerb} {PathField().Replace(route.PathTemplate, "[^/]+")}")
        .Order(StringComparer.Ordinal);

    public static string GeneratePython() =>
        $"# {Source}\n# {Instruction}\n\nNON_IDEMPOTENT_ROUTES = (\n"
        + string.Concat(Patterns.Select(static pattern => $"    \"{pattern}\",\n"))
        + ")\n";

    public static string GenerateTypeScript() =>
        $"// {Source}\n// {Instruction}\n\n// biome-ignore format: Generated.\nexport const NON_IDEMPOTENT_ROUTES = [\n"
        + string.Concat(Patterns.Select(static pattern => $"  \"{pattern}\",\n"))
        + "];\n";

    [GeneratedRegex(@"\{[^}]+\}")]
    private static partial Regex PathField();
}
