using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;
using Sched.Dashboard;
using Sched.Server.Auth;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Settings;

namespace Sched.Server.Http;

/// <summary>Serves the dashboard on the API port and the plain HTTP port.</summary>
internal static partial class DashboardHost
{
    private static readonly TimeSpan OidcRequestTimeout = TimeSpan.FromSeconds(10);

    [SuppressMessage("Reliability", "CA2000", Justification = "The dashboard lives as long as the process.")]
    public static void MapDashboard(IApplicationBuilder branch)
    {
        var services = branch.ApplicationServices;
        var (self, node) = (services.GetRequiredService<LocalNode>(), services.GetRequiredService<Replica>());
        var alerts = services.GetRequiredService<NodeAlerts>();
        var authenticator = new DashboardAuthenticator(
            node, services.GetRequiredService<TokenLookup>(), services.GetRequiredService<InProcessInvoker>());
        SchedDashboard? dashboard = null;
        var settingsStore = new DashboardSettingsStore(node);
        var login = new LoginPage(node.Settings.ClusterName, authenticator, settingsStore, () => dashboard!);
        var oidcLogin = new OidcLogin(
            self, alerts, authenticator, settingsStore, login, new HttpClient { Timeout = OidcRequestTimeout },
            new AuthFailureTracker(node.Time, self.Loggers.CreateLogger<OidcLogin>()));
        dashboard = new SchedDashboard(authenticator.FindViewer, node.Time, self.Loggers)
        {
            Admit = new PageLimiter(node, services.GetRequiredService<Authenticator>(), authenticator).RunAsync,
            LogIn = context => authenticator.MayHaveUnreadLogin(context.Request)
                ? LoginPage.SendUnavailableAsync(context)
                : LoginPage.RedirectToLoginAsync(context),
            TraceLink = node.Settings.TraceLink,
        };
        branch.Use(ApplyForwardedPrefix).UseRouting().UseEndpoints(routes =>
        {
            login.MapRoutes(routes);
            oidcLogin.MapRoutes(routes);
            dashboard.Map(routes);
        });
    }

    // Sets the request's path base from X-Forwarded-Prefix, so that links work behind a proxy that serves the dashboard
    // under a path such as /sched/.
    private static Task ApplyForwardedPrefix(HttpContext context, RequestDelegate next)
    {
        var path = context.Request.Headers["X-Forwarded-Prefix"].ToString().TrimEnd('/');
        if (ForwardedPrefixRegex().IsMatch(path))
        {
            context.Request.PathBase = path;
        }

        return next(context);
    }

    [GeneratedRegex(@"^(/[A-Za-z0-9_~-][A-Za-z0-9._~-]{0,50}){1,5}\z")]
    private static partial Regex ForwardedPrefixRegex();
}
