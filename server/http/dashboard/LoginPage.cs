using Sched.Dashboard;
using Sched.Sdk;
using Sched.Server.Auth;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// Dashboard login and logout: with an API token, the link that <c>schedctl dashboard</c> prints, or single sign-on.
/// </summary>
internal sealed class LoginPage(
    string cluster, DashboardAuthenticator authenticator, DashboardSettingsStore rules, Func<SchedDashboard> page)
{
    private const string Address = "/login";

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet(Address, ShowAsync);
        routes.MapPost(Address, LogInAsync);
        routes.MapPost("/logout", LogOutAsync);
    }

    /// <summary>Redirects an unauthenticated request to the login page, with a return URL.</summary>
    public static Task AskAsync(HttpContext context)
    {
        // Return 401 instead of a redirect for a page's background refresh, which cannot show the login form.
        if (context.Request.Headers.ContainsKey(SchedDashboard.RefreshHeader))
        {
            context.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return Task.CompletedTask;
        }

        var to = $"{context.Request.Path}{context.Request.QueryString}";
        Go(context, to == "/" ? Address : $"{Address}?to={Uri.EscapeDataString(to)}");
        return Task.CompletedTask;
    }

    /// <summary>Sanitizes the return URL so that it never points to another host.</summary>
    public static string ReturnPath(string? to) =>
        to is ['/', ..] and not ['/', '/' or '\\', ..] && !to.AsSpan().ContainsAnyExceptInRange(' ', '~') ? to : "/";

    public static void Go(HttpContext context, string to)
    {
        context.Response.StatusCode = StatusCodes.Status303SeeOther;
        context.Response.Headers.Location = to[0] == '/' ? context.Request.PathBase + to : to;
    }

    /// <summary>Renders the login page.</summary>
    /// <param name="context">The request.</param>
    /// <param name="error">The error from the last login attempt, if any.</param>
    public Task SendAsync(HttpContext context, string? error = null)
    {
        var to = ReturnPath(context.Request.Query["to"]);
        return page().SendLogInAsync(context, new LogInView(cluster, to)
        {
            Root = context.Request.PathBase,
            Error = error,
            Link = error is null ? context.Request.Query["link"].ToString() : "",
            Issuer = rules.Find().Oidc is { } issuer ? new Uri(issuer.IssuerUrl).Host : null,
        });
    }

    // Opening a login link only shows a confirmation button. This prevents login CSRF and stops chat previews from
    // consuming the link.
    private Task ShowAsync(HttpContext context) =>
        authenticator.Find(context) is { HasLogin: false } ? LeadBackAsync(context)
        : SendAsync(context);

    private async Task LogInAsync(HttpContext context)
    {
        if (await Forms.ReadOwnAsync(context) is not { } form)
        {
            return;
        }

        var (secret, rejected) = form["link"].ToString() is { Length: > 0 } link
            ? (link, "This link was already used or is over a minute old. Create a new one with: schedctl dashboard")
            : (form["token"].ToString().Trim(), null);
        using var client = authenticator.ClientFor(context, secret);
        try
        {
            var login = await IssuedToken.CreateAsync(hash => new AccessService.AccessServiceClient(client.Invoker)
                .CreateLoginAsync(new() { Hash = hash }, cancellationToken: context.RequestAborted));
            if (login.IsNeeded)
            {
                authenticator.Keep(context, login);
            }

            await LeadBackAsync(context);
        }
        catch (SchedException e)
        {
            await SendAsync(context, e.Code == ErrorCode.Unauthenticated ? rejected ?? e.Message : e.Message);
        }
    }

    private static Task LeadBackAsync(HttpContext context)
    {
        Go(context, ReturnPath(context.Request.Query["to"]));
        return Task.CompletedTask;
    }

    private async Task LogOutAsync(HttpContext context)
    {
        if (await Forms.ReadOwnAsync(context) is null)
        {
            return;
        }

        try
        {
            if (authenticator.Find(context) is { } viewer)
            {
                await new AccessService.AccessServiceClient(viewer.Client.Invoker).LogoutAsync(
                    new(), cancellationToken: context.RequestAborted);
            }
        }
        catch (SchedException)
        {
            // Logout is best effort, because the login expires anyway. Delete the cookie regardless.
        }

        authenticator.Forget(context);
        Go(context, Address);
    }
}
