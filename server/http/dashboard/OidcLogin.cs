using Sched.Sdk;
using Sched.Server.Auth;
using Sched.Server.Health;
using Sched.Server.Settings;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>The single sign-on endpoints: the redirect to the identity provider, and the callback.</summary>
internal sealed partial class OidcLogin(
    LocalNode node, NodeAlerts alerts, DashboardAuthenticator authenticator, DashboardSettingsStore settingsStore,
    LoginPage login, HttpClient http, AuthFailureTracker failures)
{
    private const string StateCookieName = "sched-oidc-state";

    private static readonly TimeSpan StateCookieLifetime = TimeSpan.FromMinutes(15);

    private readonly ILogger _logger = node.Loggers.CreateLogger<OidcLogin>();
    private OidcClient? _oidcClient;

    public void MapRoutes(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/login/issuer", context => RunStepOrShowErrorAsync(context, RedirectToProviderAsync));
        routes.MapGet("/login/callback", context => RunStepOrShowErrorAsync(context, HandleCallbackAsync));
    }

    private async Task RedirectToProviderAsync(HttpContext context, OidcClient oidcClient)
    {
        var state = OidcFlowState.Create(LoginPage.SanitizeReturnPath(context.Request.Query["to"]));
        var address = await oidcClient.GetAuthorizationUrlAsync(state, context.RequestAborted);
        var options =
            DashboardAuthenticator.CreateCookieOptions(context.Request, node.Time.GetUtcNow() + StateCookieLifetime);
        context.Response.Cookies.Append(
            DashboardAuthenticator.PrefixCookieName(context.Request, StateCookieName), state.ToString(), options);
        LoginPage.Redirect(context, address);
    }

    private async Task HandleCallbackAsync(HttpContext context, OidcClient oidcClient)
    {
        var (query, cookie) =
            (context.Request.Query, DashboardAuthenticator.PrefixCookieName(context.Request, StateCookieName));
        var state = OidcFlowState.Parse(context.Request.Cookies[cookie]);
        context.Response.Cookies.Delete(
            cookie, DashboardAuthenticator.CreateCookieOptions(context.Request, expires: null));
        if (state is null || query["state"] != state.State)
        {
            throw OidcClient.CreateLoginException("The login took too long, or started in another browser. Try again.");
        }

        if (query["code"].ToString() is not { Length: > 0 } code)
        {
            throw OidcClient.CreateLoginException(
                $"It returned: {query["error_description"].FirstOrDefault() ?? query["error"]}.");
        }

        // Rate-limit failed callbacks. Each one sends a request to the identity provider, and too many could get the
        // cluster blocked.
        var address = CallerHeaders.GetNetworkKey(context.Connection.RemoteIpAddress);
        if (!failures.IsBelowFailureLimit(address))
        {
            throw OidcClient.CreateLoginException(
                "Too many logins from your address have failed. Try again in a minute.");
        }

        var user =
            await TrackLoginFailureAsync(oidcClient.RedeemCodeAsync(code, state, context.RequestAborted), address);
        authenticator.SetLoginCookie(context, await CreateLoginAsync(context, oidcClient.ProviderSettings, user));
        LoginPage.Redirect(context, LoginPage.SanitizeReturnPath(state.ReturnUrl));
    }

    private async Task<IssuedToken> CreateLoginAsync(HttpContext context, OidcProvider provider, OidcUser user)
    {
        using var client = authenticator.CreateAdminClient(context);
        try
        {
            return await SendAsync(user.Subject);
        }
        catch (SchedException e) when (e.Reason == ErrorReasons.UnknownField)
        {
            // During an upgrade, the leader may be of a version that identifies users only by name.
            return await SendAsync(subject: "");
        }

        Task<IssuedToken> SendAsync(string subject) => IssuedToken.CreateAsync(
            hash => new AccessService.AccessServiceClient(client.Invoker).CreateLoginAsync(
                new()
                {
                    Hash = hash,
                    Name = user.Name,
                    Subject = subject,
                    Grants = { user.Grants },
                    ProviderHash = DashboardSettingsStore.HashOidcProvider(provider),
                },
                cancellationToken: context.RequestAborted));
    }

    private async Task<T> TrackLoginFailureAsync<T>(Task<T> loginTask, string address)
    {
        try
        {
            var user = await loginTask;
            alerts.Resolve(NodeAlerts.OidcSecretRejected);
            return user;
        }
        catch (SchedException e)
        {
            failures.RecordFailure(address);
            Log.LoginFailed(_logger, e.Message.ReplaceLineEndings(" "));
            if (e.Reason == OidcClient.SecretRejectedReason)
            {
                alerts.RaiseOrResolve(
                    NodeAlerts.OidcSecretRejected,
                    "The identity provider rejects this cluster's client secret, so single sign-on fails. "
                    + $"{e.Message} If the secret has expired, "
                    + "set the new one: schedctl dashboard settings --client-secret-file FILE.");
            }

            throw;
        }
    }

    private async Task RunStepOrShowErrorAsync(HttpContext context, Func<HttpContext, OidcClient, Task> step)
    {
        if (GetOidcClient() is not { } client)
        {
            await login.RenderAsync(context, "This cluster has no identity provider configured.");
            return;
        }

        try
        {
            await step(context, client);
        }
        catch (SchedException e)
        {
            await login.RenderAsync(
                context, $"{new Uri(client.ProviderSettings.IssuerUrl).Host} could not log you in. {e.Message}");
        }
        catch (Exception e) when (!context.RequestAborted.IsCancellationRequested)
        {
            Log.Unreachable(_logger, client.ProviderSettings.IssuerUrl, e);
            await login.RenderAsync(
                context, $"{client.ProviderSettings.IssuerUrl} is unavailable. See this node's log for details.");
        }
    }

    // Reuses the client, and its cached signing keys, until the settings change.
    private OidcClient? GetOidcClient()
    {
        var settings = settingsStore.GetSettings();
        var redirectUri = $"{settings.Url}/login/callback";
        return _oidcClient = settings.Oidc is null ? null
            : _oidcClient?.ProviderSettings.Equals(settings.Oidc) == true && _oidcClient.RedirectUri == redirectUri
                ? _oidcClient
            : new OidcClient(settings.Oidc, redirectUri, http);
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "The request to identity provider {Address} failed.")]
        public static partial void Unreachable(ILogger logger, string address, Exception why);

        [LoggerMessage(2, LogLevel.Warning, "The identity provider did not log a user in. {Why}")]
        public static partial void LoginFailed(ILogger logger, string why);
    }
}
