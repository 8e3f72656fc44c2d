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
    private static readonly TimeSpan IssuerTimeout = TimeSpan.FromSeconds(10);

    [SuppressMessage("Reliability", "CA2000", Justification = "The dashboard lives as long as the process.")]
    public static void Use(IApplicationBuilder branch)
    {
        var services = branch.ApplicationServices;
        var (self, node) = (services.GetRequiredService<LocalNode>(), services.GetRequiredService<Replica>());
        var alerts = services.GetRequiredService<NodeAlerts>();
        var authenticator = new DashboardAuthenticator(
            node, services.GetRequiredService<TokenLookup>(), services.GetRequiredService<InProcessInvoker>());
        SchedDashboard? page = null;
        var rules = new DashboardSettingsStore(node);
        var login = new LoginPage(node.Settings.Cluster, authenticator, rules, () => page!);
        var issuer = new OidcLogin(
            self, alerts, authenticator, rules, login, new HttpClient { Timeout = IssuerTimeout },
            new AuthFailureTracker(node.Time, self.Loggers.CreateLogger<OidcLogin>()));
        page = new SchedDashboard(authenticator.Find, node.Time, self.Loggers)
        {
            LogIn = LoginPage.AskAsync,
            TraceLink = node.Settings.TraceLink,
        };
        branch.Use(StandUnderPath).UseRouting().UseEndpoints(routes =>
        {
            login.Map(routes);
            issuer.Map(routes);
            page.Map(routes);
        });
    }

    // Sets the request's path base from X-Forwarded-Prefix, so that links work behind a proxy that serves the dashboard
    // under a path such as /sched/.
    private static Task StandUnderPath(HttpContext context, RequestDelegate next)
    {
        var path = context.Request.Headers["X-Forwarded-Prefix"].ToString().TrimEnd('/');
        if (ProxyPath().IsMatch(path))
        {
            context.Request.PathBase = path;
        }

        return next(context);
    }

    [GeneratedRegex(@"^(/[A-Za-z0-9_~-][A-Za-z0-9._~-]{0,50}){1,5}\z")]
    private static partial Regex ProxyPath();
}
