using System.Net;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sched.Dashboard;
using Sched.Sdk;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Hosts the Sched dashboard in an application.</summary>
public static class SchedDashboardEndpoints
{
    /// <summary>
    /// Maps the dashboard. Without an authorization policy, only browsers on the same machine have access.
    /// </summary>
    /// <param name="routes">The application's route builder.</param>
    /// <param name="at">The dashboard's base path, such as <c>/jobs</c>.</param>
    /// <param name="client">
    /// The client that the dashboard uses. Default: the <see cref="SchedClient"/> from dependency injection.
    /// </param>
    /// <param name="options">The dashboard's options.</param>
    /// <returns>A builder whose conventions apply to all of the dashboard's endpoints.</returns>
    /// <exception cref="InvalidOperationException">
    /// <paramref name="client"/> is null, and no <see cref="SchedClient"/> is registered.
    /// </exception>
    /// <exception cref="ArgumentException"><see cref="SchedDashboardOptions.TraceLink"/> is invalid.</exception>
    /// <example>
    /// <code>
    /// builder.Services.AddAuthorizationBuilder().AddPolicy("ops", policy =&gt; policy.RequireRole("operator"));
    ///
    /// var app = builder.Build();
    /// app.MapSched("/jobs").RequireAuthorization("ops");
    /// app.Run();
    /// </code>
    /// </example>
    public static IEndpointConventionBuilder MapSched(
        this IEndpointRouteBuilder routes, string at, SchedClient? client = null, SchedDashboardOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(routes);
        ArgumentNullException.ThrowIfNull(at);
        var services = routes.ServiceProvider;
        client ??= services.GetRequiredService<SchedClient>();
        var page = new SchedDashboard(
            context =>
                new Viewer(client.OnBehalfOf(context.User.Identity?.Name ?? "dashboard", allowStaleReads: true), ""),
            services.GetService<TimeProvider>() ?? TimeProvider.System,
            services.GetRequiredService<ILoggerFactory>())
        {
            TraceLink = options?.TraceLink is { Length: > 0 } link
                ? TraceLinkTemplate.Parse(link) ?? throw new ArgumentException(
                    $"TraceLink: '{link}' is not {TraceLinkTemplate.Form}.", nameof(options))
                : null,
        };
        IEndpointConventionBuilder all = page.Map(routes, at.TrimEnd('/'));
        all.Add(static endpoint =>
        {
            var answer = endpoint.RequestDelegate!;
            endpoint.RequestDelegate = context => IsLetIn(context) ? answer(context) : RejectAsync(context);
        });
        return all;
    }

    // Allows a request if the application has configured authorization or the request is local. The Host and forwarding
    // headers are checked too, because proxies and DNS rebinding can make a remote request come from a loopback
    // address.
    private static bool IsLetIn(HttpContext context) =>
        context.GetEndpoint()!.Metadata.GetMetadata<IAuthorizeData>() is not null
        || (context.Connection.RemoteIpAddress is { } address && IPAddress.IsLoopback(address)
            && new UriBuilder { Host = context.Request.Host.Host }.Uri.IsLoopback
            && !context.Request.Headers.ContainsKey("Forwarded")
            && !context.Request.Headers.ContainsKey("X-Forwarded-For"));

    private static Task RejectAsync(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status403Forbidden;
        return context.Response.WriteAsync(
            "This dashboard only accepts local requests, because the application has not configured authorization: "
            + "app.MapSched(...).RequireAuthorization(...)\n");
    }
}
