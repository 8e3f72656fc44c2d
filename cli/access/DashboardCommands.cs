using System.CommandLine;
using System.Text.Json.Nodes;
using Sched.V1;

namespace Sched.Cli.Access;

/// <summary><c>dashboard</c> and <c>dashboard settings</c>.</summary>
internal sealed class DashboardCommands(GlobalOptions globals, CliEnvironment environment)
{
    private readonly EmptyAllowedOption _address = new("--address")
    {
        Description = "The public URL of the dashboard, such as https://sched.example.org.",
        HelpName = "URL",
    };

    private readonly EmptyAllowedOption _issuer = new("--issuer")
    {
        Description = "The issuer URL of the OpenID Connect provider, such as "
            + "https://login.example.org/realms/shop. Leave empty to disable.",
        HelpName = "URL",
    };

    private readonly Option<string?> _client = new("--client-id")
    {
        Description = "The OIDC client ID of this cluster.",
        HelpName = "ID",
    };

    private readonly Option<FileInfo?> _secret = new("--client-secret-file")
    {
        Description = "A file containing the OIDC client secret, if the identity provider requires one.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _claim = new("--claim")
    {
        Description = "The claim that determines a user's roles. Default: groups.",
        HelpName = "NAME",
    };

    private readonly Option<string[]> _scopes = new("--scope")
    {
        Description =
            "A scope to request in addition to openid, profile and email. Some providers only report groups with the "
            + "'groups' scope. Can be repeated.",
        HelpName = "NAME",
    };

    private readonly Option<string[]> _allow = new("--allow")
    {
        Description =
            "Grants a role to all users with this claim value: 'ops=admin', or in one namespace "
            + "'shop-team=operate:shop'. Can be repeated. Replaces all previous rules.",
        HelpName = "VALUE=ROLE[:NAMESPACE]",
    };

    public static Command New(GlobalOptions globals, CliEnvironment environment) =>
        new DashboardCommands(globals, environment).New();

    private Command New()
    {
        var page = new Command(
            "dashboard",
            "Prints a single-use dashboard login link, valid for one minute, with the roles of your API token.")
        {
            NewSettings(),
        };
        page.SetAction(globals, environment, async (context, _, stop) =>
        {
            var cluster = await context.CallAsync(context.Cluster.GetClusterAsync(new(), cancellationToken: stop));
            if (cluster.DashboardUrl.Length == 0)
            {
                throw new UsageException(
                    "This node does not serve the dashboard, because another process is using its HTTP port. Use "
                    + "another node (--endpoint), or restart this node with another port (--http).");
            }

            var login = await context.CallAsync(_ => IssuedToken.CreateAsync(hash => context.Tokens.CreateLoginAsync(
                new() { Hash = hash, IsLink = true }, cancellationToken: stop)));
            var url = UrlOf(cluster, context.Endpoints);
            var link = login.IsNeeded ? $"{url}/login?link={login.Secret}" : url;
            context.Printer.Result(new JsonObject { ["link"] = link }, link);
        });
        return page;
    }

    // Without a configured URL, a node reports its own address. A user who connects through a load balancer or a
    // forwarded port may be unable to reach it, but the same port also serves the dashboard.
    private static string UrlOf(V1.Cluster cluster, string[] endpoints) =>
        endpoints is [var only] && only.StartsWith("https://", StringComparison.Ordinal)
        && cluster.Members.Any(member => cluster.DashboardUrl == $"https://{member.ApiAddress}")
            ? only.TrimEnd('/')
            : cluster.DashboardUrl;

    private Command NewSettings()
    {
        var settings = new Command(
            "settings",
            "Shows or changes the dashboard URL and single sign-on settings. In the identity provider, allow the "
            + "dashboard URL plus /login/callback as a redirect URL.")
        {
            _address, _issuer, _client, _secret, _claim, _scopes, _allow,
        };
        settings.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var now = await context.CallAsync(context.Tokens.GetDashboardSettingsAsync(new(), cancellationToken: stop));
            Option[] options = [_address, _issuer, _client, _secret, _claim, _scopes, _allow];
            if (options.Any(option => parsed.GetResult(option) is not null))
            {
                var request = new PutDashboardSettingsRequest { Settings = Change(parsed, now) };
                now = await context.CallAsync(
                    context.Tokens.PutDashboardSettingsAsync(request, cancellationToken: stop));
            }

            Print(context, now);
        });
        return settings;
    }

    private DashboardSettings Change(ParseResult parsed, DashboardSettings now)
    {
        var address = parsed.GetValue(_address)?.TrimEnd('/') ?? now.Url;
        var at = parsed.GetValue(_issuer)?.TrimEnd('/') ?? now.Oidc?.IssuerUrl ?? "";
        if (at.Length == 0)
        {
            return new DashboardSettings { Url = address };
        }

        var issuer = now.Oidc?.Clone() ?? new OidcProvider { Claim = "groups" };
        issuer.IssuerUrl = at;
        issuer.ClientId = parsed.GetValue(_client) ?? issuer.ClientId;
        issuer.ClientSecret = parsed.GetValue(_secret) is { } file
            ? InputFile.ReadSecret(environment, file, _secret)
            : "";
        issuer.Claim = parsed.GetValue(_claim) ?? issuer.Claim;
        if (parsed.GetValue(_scopes) is { Length: > 0 } scopes)
        {
            issuer.Scopes.Clear();
            issuer.Scopes.AddRange(scopes);
        }

        if (parsed.GetValue(_allow) is { Length: > 0 } rules)
        {
            issuer.Rules.Clear();
            issuer.Rules.AddRange(RulesOf(rules));
        }

        return new DashboardSettings { Url = address, Oidc = issuer };
    }

    private static IEnumerable<LoginRule> RulesOf(string[] rules) => rules
        .Select(static rule =>
        {
            var cut = rule.LastIndexOf('=');
            var (right, space) = rule[(cut + 1)..].Split(':', 2) is [var word, var name] ? (word, name)
                : (rule[(cut + 1)..], "");
            var known = TokenText.Roles.FirstOrDefault(each => each.Word == right).Role;
            return cut > 0 && known != Role.Unspecified
                ? (Value: rule[..cut], Grant: new RoleBinding { Role = known, Namespace = space })
                : throw new UsageException($"--allow: '{rule}' must be VALUE=ROLE or VALUE=ROLE:NAMESPACE. The roles "
                    + $"are {string.Join(", ", TokenText.Roles.Select(static each => each.Word))}.");
        })
        .GroupBy(static rule => rule.Value, static rule => rule.Grant)
        .Select(static rule => new LoginRule { Value = rule.Key, Grants = { rule } });

    private static void Print(CommandContext context, DashboardSettings settings)
    {
        var issuer = settings.Oidc;
        if (context.Printer.IsJson)
        {
            context.Printer.Json(settings);
            return;
        }

        context.Printer.Facts(
        [
            ("url", settings.Url.Length == 0 ? "each node serves the dashboard" : settings.Url),
            ("issuer", issuer is null
                ? "none: users log in with a token, or with 'schedctl dashboard'"
                : issuer.IssuerUrl),
            .. issuer is null ? ((string, string)[])[] :
            [
                ("client", issuer.ClientId),
                ("redirect url", $"{settings.Url}/login/callback"),
                .. issuer.Rules.Select(rule => (
                    $"{issuer.Claim} {rule.Value}", string.Join(", ", rule.Grants.Select(TokenText.Of)))),
            ],
        ]);
    }
}
