using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;

namespace Sched.Dashboard;

/// <summary>Serves the embedded style sheets, script and icon.</summary>
internal static class DashboardAssets
{
    public const string Pattern = "/files/{name}";

    private static readonly Dictionary<string, string> Types = new()
    {
        ["tokens.css"] = "text/css; charset=utf-8",
        ["page.css"] = "text/css; charset=utf-8",
        ["schedules.css"] = "text/css; charset=utf-8",
        ["page.js"] = "text/javascript; charset=utf-8",
        ["icon.svg"] = "image/svg+xml",
    };

    private static readonly ConcurrentDictionary<string, SharedBytes> Files = new();

    // A version string appended to asset URLs. It changes with every build, so browsers can cache the files
    // indefinitely.
    private static readonly string Version =
        typeof(DashboardAssets).Assembly.ManifestModule.ModuleVersionId.ToString("N")[..8];

    public static string AddressOf(string name) => $"/files/{name}?{Version}";

    public static async Task SendAsync(HttpContext context)
    {
        var name = (string)context.Request.RouteValues["name"]!;
        if (!Types.TryGetValue(name, out var type))
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        var file = Files.GetOrAdd(name, Read);
        context.Response.ContentType = type;
        context.Response.Headers.CacheControl = "max-age=31536000, immutable";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        await file.SendAsync(context);
    }

    private static SharedBytes Read(string name)
    {
        using var file = typeof(DashboardAssets).Assembly.GetManifestResourceStream(name)!;
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return new SharedBytes(bytes);
    }
}
