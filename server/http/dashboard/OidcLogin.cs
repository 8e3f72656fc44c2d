using Sched.Sdk;
using Sched.Server.Auth;
using Sched.Server.Health;
using Sched.Server.Settings;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>The single sign-on endpoints: the redirect to the identity provider, and the callback.</summary>
internal sealed partial class OidcLogin(
    LocalNode node, NodeAlerts alerts, DashboardAuthenticator authenticator, DashboardSettingsStore rules,
    LoginPage login, HttpClient http, AuthFailureTracker rejected)
{
    private const string CookieName = "sched-oidc-state";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(15);

    private readonly ILogger _logger = node.Loggers.CreateLogger<OidcLogin>();
    private OidcClient? _oidcClient;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/login/issuer", context => TryAsync(context, LeaveAsync));
        routes.MapGet("/login/callback", context => TryAsync(context, ComeBackAsync));
    }

    private async Task LeaveAsync(HttpContext context, OidcClient oidcClient)
    {
        var state = OidcFlowState.New(LoginPage.ReturnPath(context.Request.Query["to"]));
        var address = await oidcClient.AddressForAsync(state, context.RequestAborted);
        var options = DashboardAuthenticator.OptionsFor(context.Request, node.Time.GetUtcNow() + Timeout);
        context.Response.Cookies.Append(
            DashboardAuthenticator.NameOf(context.Request, CookieName), state.ToString(), options);
        LoginPage.Go(context, address);
    }

    private async Task ComeBackAsync(HttpContext context, OidcClient oidcClient)
    {
        var (query, cookie) = (context.Request.Query, DashboardAuthenticator.NameOf(context.Request, CookieName));
        var state = OidcFlowState.Read(context.Request.Cookies[cookie]);
        context.Response.Cookies.Delete(cookie, DashboardAuthenticator.OptionsFor(context.Request, ends: null));
        if (state is null || query["state"] != state.State)
        {
            throw OidcClient.Rejected("The login took too long, or started in another browser. Try again.");
        }

        if (query["code"].ToString() is not { Length: > 0 } code)
        {
            throw OidcClient.Rejected($"It returned: {query["error_description"].FirstOrDefault() ?? query["error"]}.");
        }

        // Rate-limit failed callbacks. Each one sends a request to the identity provider, and too many could get the
        // cluster blocked.
        var address = CallerHeaders.NetOf(context.Connection.RemoteIpAddress);
        if (!rejected.MayAsk(address))
        {
            throw OidcClient.Rejected("Too many logins from your address have failed. Try again in a minute.");
        }

        var (name, grants) = await CountAsync(oidcClient.FindAsync(code, state, context.RequestAborted), address);
        using var client = authenticator.Administrator(context);
        var provider = DashboardSettingsStore.HashOf(oidcClient.Settings);
        var made = await IssuedToken.CreateAsync(hash => new AccessService.AccessServiceClient(client.Invoker)
            .CreateLoginAsync(
                new() { Hash = hash, Name = name, Grants = { grants }, ProviderHash = provider },
                cancellationToken: context.RequestAborted));
        authenticator.Keep(context, made);
        LoginPage.Go(context, LoginPage.ReturnPath(state.To));
    }

    private async Task<T> CountAsync<T>(Task<T> answer, string address)
    {
        try
        {
            var person = await answer;
            alerts.End(NodeAlerts.OidcSecretRejected);
            return person;
        }
        catch (SchedException e)
        {
            rejected.Count(address);
            if (e.Reason == OidcClient.SecretRejected)
            {
                alerts.Set(
                    NodeAlerts.OidcSecretRejected,
                    "The identity provider rejects this cluster's client secret, so single sign-on fails. "
                    + $"{e.Message} If the secret has expired, "
                    + "set the new one: schedctl dashboard settings --client-secret-file FILE.");
            }

            throw;
        }
    }

    private async Task TryAsync(HttpContext context, Func<HttpContext, OidcClient, Task> step)
    {
        if (Find() is not { } client)
        {
            await login.SendAsync(context, "This cluster has no identity provider configured.");
            return;
        }

        try
        {
            await step(context, client);
        }
        catch (SchedException e)
        {
            await login.SendAsync(
                context, $"{new Uri(client.Settings.IssuerUrl).Host} could not log you in. {e.Message}");
        }
        catch (Exception e) when (!context.RequestAborted.IsCancellationRequested)
        {
            Log.Unreachable(_logger, client.Settings.IssuerUrl, e);
            await login.SendAsync(
                context, $"{client.Settings.IssuerUrl} is unavailable. See this node's log for details.");
        }
    }

    // Reuses the client, and its cached signing keys, until the settings change.
    private OidcClient? Find()
    {
        var settings = rules.Find();
        var back = $"{settings.Url}/login/callback";
        return _oidcClient = settings.Oidc is null ? null
            : _oidcClient?.Settings.Equals(settings.Oidc) == true && _oidcClient.Back == back ? _oidcClient
            : new OidcClient(settings.Oidc, back, http);
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "The request to identity provider {Address} failed.")]
        public static partial void Unreachable(ILogger logger, string address, Exception why);
    }
}
