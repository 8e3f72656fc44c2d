using System.Diagnostics.CodeAnalysis;
using Sched.Dashboard;
using Sched.Sdk;
using Sched.Server.Auth;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// Authenticates dashboard users by the login secret in their cookie. The dashboard calls the services in-process, with
/// that login's roles.
/// </summary>
[SuppressMessage("Reliability", "CA2000", Justification = "These clients have no connections to close.")]
internal sealed class DashboardAuthenticator(Replica node, TokenLookup tokens, InProcessInvoker calls)
{
    // Long enough to cover an election. After this timeout the dashboard shows the last known state.
    private static readonly TimeSpan RpcTimeout = TimeSpan.FromSeconds(5);

    // The cookie name includes the cluster ID, because cookies are not scoped by port and other clusters may run on the
    // same host.
    private string GetLoginCookieName(HttpRequest request) =>
        PrefixCookieName(request, $"sched-{node.Host.Read(static engine => engine.ClusterId):N}"[..14]);

    /// <summary>
    /// Whether the request may have a login that this node cannot find yet, because it does not know the cluster's ID.
    /// </summary>
    public bool MayHaveUnreadLogin(HttpRequest request) =>
        request.Cookies.Any(static cookie => ApiTokenSecret.ParseAndHash($"Bearer {cookie.Value}", out _) is null)
        && !node.Host.Read(static engine => engine.IsBootstrapped);

    /// <summary>Returns null if the user must log in.</summary>
    public Viewer? FindViewer(HttpContext context)
    {
        if (!tokens.IsAuthRequired)
        {
            return new Viewer(CreateClient(context, secret: null), "");
        }

        return ReadLoginCookie(context.Request) is var (secret, hash)
            ? new Viewer(CreateClient(context, secret), GetPageCacheKey(secret, hash)) { HasLogin = true }
            : null;
    }

    /// <summary>Returns null if the request has no login that this node knows.</summary>
    public Principal? FindPrincipal(HttpContext context) =>
        !tokens.IsAuthRequired ? Principal.Administrator
        : ReadLoginCookie(context.Request) is var (_, hash) ? tokens.FindPrincipal(hash)
        : null;

    /// <summary>Creates a client that uses an API token, or none if the cluster does not require one.</summary>
    public SchedClient CreateClient(HttpContext context, string? secret) => new(new SchedClientOptions
    {
        Connect = _ => calls.CreateCallInvoker(context.Connection.RemoteIpAddress),

        // Never null, which would give a visitor the API token in this process's environment.
        Token = secret ?? "",
        Namespace = "",
        ClientName = "dashboard",
        AllowStaleReads = true,
        Timeout = RpcTimeout,
        TimeProvider = node.Time,
    });

    /// <summary>Creates an administrator client, used after the identity provider has authenticated a user.</summary>
    public SchedClient CreateAdminClient(HttpContext context) =>
        calls.CreateAdminClient("issuer", context.Connection.RemoteIpAddress);

    /// <summary>Stores a login in a cookie until it expires.</summary>
    public void SetLoginCookie(HttpContext context, IssuedToken login) => context.Response.Cookies.Append(
        GetLoginCookieName(context.Request),
        login.Secret,
        CreateCookieOptions(context.Request, login.Token.ExpiresAt?.ToDateTimeOffset()));

    public void DeleteLoginCookie(HttpContext context) =>
        context.Response.Cookies.Delete(
            GetLoginCookieName(context.Request), CreateCookieOptions(context.Request, expires: null));

    /// <summary>Browsers accept a cookie with the __Host- prefix only from this host, and only over TLS.</summary>
    public static string PrefixCookieName(HttpRequest request, string name) =>
        request.IsHttps ? $"__Host-{name}" : name;

    // Uses SameSite=Lax. With Strict, identity provider redirects and notification links would not carry the cookie.
    public static CookieOptions CreateCookieOptions(HttpRequest request, DateTimeOffset? expires) => new()
    {
        HttpOnly = true,
        SameSite = SameSiteMode.Lax,
        Secure = IsHttpsRequest(request),
        Expires = expires,
    };

    /// <summary>Also checks X-Forwarded-Proto, because a proxy may have terminated TLS.</summary>
    public static bool IsHttpsRequest(HttpRequest request) =>
        request.IsHttps || request.Headers["X-Forwarded-Proto"] == Uri.UriSchemeHttps;

    private (string Secret, byte[] Hash)? ReadLoginCookie(HttpRequest request) =>
        request.Cookies[GetLoginCookieName(request)] is { } secret
        && ApiTokenSecret.ParseAndHash($"Bearer {secret}", out var hash) is null
            ? (secret, hash)
            : null;

    // Returns the cache key for rendered pages. Logins with the same user name and roles see the same content, so they
    // share a key. For an unknown secret, the key is the secret itself; it contains no spaces, so it cannot collide
    // with a user's key.
    private string GetPageCacheKey(string secret, byte[] hash) =>
        tokens.FindPrincipal(hash) is { Token.IsLink: false } principal
            ? $"{principal.Name} {principal.Token.Grants}"
            : secret;
}
