using Sched.Dashboard;
using Sched.Sdk;
using Sched.Server.Auth;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// Dashboard login and logout: with an API token, the link that <c>schedctl dashboard</c> prints, or single sign-on.
/// </summary>
internal sealed class LoginPage(
    string cluster, DashboardAuthenticator authenticator, DashboardSettingsStore settingsStore,
    Func<SchedDashboard> getDashboard)
{
    private const string LoginPath = "/login";

    public void MapRoutes(IEndpointRouteBuilder routes)
    {
        routes.MapGet(LoginPath, context => getDashboard().Admit(context, () => HandleGetAsync(context)));
        routes.MapPost(LoginPath, context => HandleFormAsync(context, form => LogInAsync(context, form)));
        routes.MapPost("/logout", context => HandleFormAsync(context, _ => LogOutAsync(context)));
    }

    /// <summary>Redirects an unauthenticated request to the login page, with a return URL.</summary>
    public static Task RedirectToLoginAsync(HttpContext context)
    {
        // Return 401 instead of a redirect for a page's background refresh, which cannot show the login form.
        if (context.Request.Headers.ContainsKey(SchedDashboard.RefreshHeader))
        {
            context.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return Task.CompletedTask;
        }

        var to = $"{context.Request.Path}{context.Request.QueryString}";
        Redirect(context, to == "/" ? LoginPath : $"{LoginPath}?to={Uri.EscapeDataString(to)}");
        return Task.CompletedTask;
    }

    /// <summary>Answers a request whose login this node cannot check yet.</summary>
    public static Task SendUnavailableAsync(HttpContext context)
    {
        (context.Response.StatusCode, context.Response.ContentType) =
            (StatusCodes.Status503ServiceUnavailable, "text/plain; charset=utf-8");
        return context.Response.WriteAsync(
            "This node has not loaded a cluster's state yet. Reload this page in a moment.", context.RequestAborted);
    }

    /// <summary>Sanitizes the return URL so that it never points to another host.</summary>
    public static string SanitizeReturnPath(string? returnPath) =>
        returnPath is ['/', ..] and not ['/', '/' or '\\', ..]
        && !returnPath.AsSpan().ContainsAnyExceptInRange(' ', '~')
            ? returnPath
            : "/";

    public static void Redirect(HttpContext context, string to)
    {
        context.Response.StatusCode = StatusCodes.Status303SeeOther;
        context.Response.Headers.Location = to[0] == '/' ? context.Request.PathBase + to : to;
    }

    /// <summary>Renders the login page.</summary>
    /// <param name="context">The request.</param>
    /// <param name="error">The error from the last login attempt, if any.</param>
    public Task RenderAsync(HttpContext context, string? error = null)
    {
        var to = SanitizeReturnPath(context.Request.Query["to"]);
        return getDashboard().SendLogInAsync(context, new LogInView(cluster, to)
        {
            Root = context.Request.PathBase,
            Error = error,
            Link = error is null ? context.Request.Query["link"].ToString() : "",
            Issuer = settingsStore.GetSettings().Oidc is { } issuer ? new Uri(issuer.IssuerUrl).Host : null,
        });
    }

    // Opening a login link only shows a confirmation button. This prevents login CSRF and stops chat previews from
    // consuming the link.
    private Task HandleGetAsync(HttpContext context) =>
        authenticator.FindViewer(context) is { HasLogin: false } ? RedirectToReturnPathAsync(context)
        : RenderAsync(context);

    private async Task HandleFormAsync(HttpContext context, Func<IFormCollection, Task> handle)
    {
        if (await Forms.ReadOwnAsync(context) is { } form)
        {
            await getDashboard().Admit(context, () => handle(form));
        }
    }

    private async Task LogInAsync(HttpContext context, IFormCollection form)
    {
        var (secret, rejected) = form["link"].ToString() is { Length: > 0 } link
            ? (link, "This link was already used or is over a minute old. Create a new one with: schedctl dashboard")
            : (form["token"].ToString().Trim(), null);
        using var client = authenticator.CreateClient(context, secret);
        try
        {
            var login = await IssuedToken.CreateAsync(hash => new AccessService.AccessServiceClient(client.Invoker)
                .CreateLoginAsync(new() { Hash = hash }, cancellationToken: context.RequestAborted));
            if (login.IsNeeded)
            {
                authenticator.SetLoginCookie(context, login);
            }

            await RedirectToReturnPathAsync(context);
        }
        catch (SchedException e)
        {
            await RenderAsync(context, e.Code == ErrorCode.Unauthenticated ? rejected ?? e.Message : e.Message);
        }
    }

    private static Task RedirectToReturnPathAsync(HttpContext context)
    {
        Redirect(context, SanitizeReturnPath(context.Request.Query["to"]));
        return Task.CompletedTask;
    }

    private async Task LogOutAsync(HttpContext context)
    {
        try
        {
            if (authenticator.FindViewer(context) is { } viewer)
            {
                await new AccessService.AccessServiceClient(viewer.Client.Invoker).LogoutAsync(
                    new(), cancellationToken: context.RequestAborted);
            }
        }
        catch (SchedException)
        {
            // Logout is best effort, because the login expires anyway. Delete the cookie regardless.
        }

        authenticator.DeleteLoginCookie(context);
        Redirect(context, LoginPath);
    }
}
