using System.Net;
using Sched.Sdk;
using Sched.Tests.Integration.Access;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>OIDC login, including callbacks that reach a different node.</summary>
public sealed class OidcTests(AuthCluster cluster) : IClassFixture<AuthCluster>
{
    private static readonly RoleBinding InShop = new() { Role = Role.Operate, Namespace = AuthCluster.Shop };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_provider_authenticates_and_a_login_rule_grants_the_role()
    {
        await using var issuer = new FakeOidcProvider(Ports.Hold());
        await issuer.StartAsync();
        await SetAsync(issuer);
        using var user = new HttpUser(cluster.Pages[0]);

        var login = await user.OpenAsync("/queues");
        Assert.Matches("href=\"/login/issuer[^>]*>[^<]*localhost", login.Text);
        var (at, status, _) = await user.OpenAsync("/login/issuer?to=%2Fqueues");

        // The provider redirects to the second node, which is the configured dashboard URL.
        Assert.Equal((new Uri(cluster.Pages[1], "/queues"), HttpStatusCode.OK), (at, status));
        var answer = await cluster.Admin.Tokens().ListTokensAsync(new(), cancellationToken: Stop);
        var anna = answer.Tokens.Last(static token => token.Name == "anna@shop.example");
        Assert.True(anna.IsLogin);
        Assert.Equal(InShop, Assert.Single(anna.Grants));
    }

    [Fact]
    public async Task A_user_in_no_allowed_group_is_rejected()
    {
        await using var issuer = new FakeOidcProvider(Ports.Hold()) { Groups = ["guests"] };
        await issuer.StartAsync();
        await SetAsync(issuer);
        using var user = new HttpUser(cluster.Pages[0]);

        var (_, status, text) = await user.OpenAsync("/login/issuer");

        Assert.Equal(HttpStatusCode.Unauthorized, status);
        MessageAssert.Has(text, "schedctl dashboard settings --allow");
    }

    // Okta, GitLab and Authelia return groups only from the userinfo endpoint.
    [Fact]
    public async Task Groups_from_the_userinfo_endpoint_are_honored()
    {
        await using var issuer = new FakeOidcProvider(Ports.Hold()) { HidesGroups = true };

        Assert.Equal("/queues", (await LogInAsync(issuer)).At.AbsolutePath);
    }

    [Fact]
    public async Task An_ID_token_for_another_audience_is_rejected()
    {
        await using var issuer = new FakeOidcProvider(Ports.Hold()) { For = "another program" };

        Assert.Contains("is not valid for this login", (await LogInAsync(issuer)).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("email_verified", true, true)]
    [InlineData("email_verified", "true", true)]
    [InlineData("xms_edov", true, true)]
    [InlineData("email_verified", false, false)]
    [InlineData("email_verified", "false", false)]
    [InlineData("email_verified", null, false)]
    public async Task Only_a_verified_email_address_grants_roles(string flag, object? value, bool isGranted)
    {
        await using var issuer = new FakeOidcProvider(Ports.Hold())
        {
            Claims = { ["email"] = "ops", ["email_verified"] = null, [flag] = value },
        };

        Assert.Equal(isGranted, (await LogInAsync(issuer, claim: "email")).Status == HttpStatusCode.OK);
    }

    [Fact]
    public async Task The_ID_token_does_not_verify_the_address_in_the_userinfo_response()
    {
        await using var issuer = new FakeOidcProvider(Ports.Hold())
        {
            Claims = { ["email"] = null },
            UserInfo = new { sub = "4711", email = "ops" },
        };

        MessageAssert.Has((await LogInAsync(issuer, claim: "email")).Text, "has not verified");
    }

    [Theory]
    [InlineData("preferred_username")]
    [InlineData("name")]
    [InlineData("upn")]
    public async Task A_claim_that_users_can_edit_is_rejected(string claim)
    {
        await using var issuer = new FakeOidcProvider(Ports.Hold());

        var error = await Assert.ThrowsAsync<SchedException>(() => SetAsync(issuer, claim));

        MessageAssert.Has(error.Message, "settings.oidc.claim", claim);
    }

    [Fact]
    public async Task A_login_belongs_to_its_subject_and_does_not_share_a_name_with_another()
    {
        await using var issuer = new FakeOidcProvider(Ports.Hold()) { Claims = { ["preferred_username"] = "twin" } };
        await LogInAsync(issuer);
        issuer.Claims["sub"] = "4712";
        await LogInAgainAsync();

        var logins = (await cluster.Admin.Tokens().ListTokensAsync(new(), cancellationToken: Stop)).Tokens.TakeLast(2);
        Assert.Equal([$"{issuer.Address} 4711", $"{issuer.Address} 4712"], logins.Select(static each => each.Subject));
        Assert.Matches("^twin twin#[0-9a-f]{16}$", string.Join(' ', logins.Select(static each => each.Name)));
    }

    [Fact]
    public async Task A_client_that_is_registered_for_client_secret_post_logs_in()
    {
        await using var issuer = new FakeOidcProvider(Ports.Hold()) { RequiresSecretInBody = true };

        Assert.Equal(HttpStatusCode.OK, (await LogInAsync(issuer)).Status);
    }

    [Fact]
    public async Task The_first_login_after_a_key_rotation_succeeds()
    {
        await using var issuer = new FakeOidcProvider(Ports.Hold());
        await LogInAsync(issuer);

        for (var i = 0; i < 2; i++)
        {
            issuer.RotateKey();
            Assert.Equal(HttpStatusCode.OK, (await LogInAgainAsync()).Status);
        }
    }

    [Theory]
    [InlineData("iss", "https://other.example", "other.example")]
    [InlineData("nonce", "earlier", "nonce")]
    [InlineData("sub", null, "sub")]
    public async Task The_reason_for_an_invalid_ID_token_is_shown(string claim, string? value, string reason)
    {
        await using var issuer = new FakeOidcProvider(Ports.Hold()) { Claims = { [claim] = value } };

        Assert.Matches($"not valid for this login[^<]*{reason}", (await LogInAsync(issuer)).Text);
    }

    // See "Groups overage claim" in the ID token claims reference of Microsoft Entra.
    [Fact]
    public async Task A_group_overage_is_not_reported_as_a_missing_rule()
    {
        await using var issuer = new FakeOidcProvider(Ports.Hold())
        {
            Claims = { ["groups"] = null, ["_claim_names"] = new Dictionary<string, object> { ["groups"] = "src1" } },
            UserInfo = new { sub = "4711" },
        };

        MessageAssert.Has((await LogInAsync(issuer)).Text, "group overage", "--claim roles");
    }

    // The second error is that of Keycloak's ClientIdAndSecretAuthenticator.
    [Theory]
    [InlineData("invalid_client")]
    [InlineData("unauthorized_client")]
    public async Task A_rejected_client_secret_fires_an_alert_until_the_next_successful_login(string error)
    {
        await using var issuer = new FakeOidcProvider(Ports.Hold()) { Secret = "a new one", SecretError = error };
        await LogInAsync(issuer);
        await Eventually.HoldsAsync(async () => await HasAlertAsync(), "there is an alert");

        issuer.Secret = FakeOidcProvider.ClientSecret;
        using var user = new HttpUser(cluster.Pages[0]);
        await user.OpenAsync("/login/issuer");
        await Eventually.HoldsAsync(async () => !await HasAlertAsync(), "the alert is over");
    }

    [Fact]
    public async Task Invalid_tokens_from_an_address_do_not_block_its_OIDC_logins()
    {
        await using var issuer = new FakeOidcProvider(Ports.Hold());
        using var guessing = cluster.Connect($"sched_{new string('A', 43)}");
        for (var i = 0; i < 70; i++)
        {
            await Assert.ThrowsAsync<SchedException>(
                () => guessing.Tokens().GetCurrentTokenAsync(new(), cancellationToken: Stop).ResponseAsync);
        }

        Assert.Equal("/queues", (await LogInAsync(issuer)).At.AbsolutePath);
    }

    [Fact]
    public async Task A_callback_started_by_another_browser_is_rejected()
    {
        await using var issuer = new FakeOidcProvider(Ports.Hold());
        await issuer.StartAsync();
        await SetAsync(issuer);
        using var user = new HttpUser(cluster.Pages[0]);

        var (_, status, text) = await user.OpenAsync("/login/callback?code=code0&state=guessed");

        Assert.Equal(HttpStatusCode.Unauthorized, status);
        Assert.Contains("started in another browser", text, StringComparison.Ordinal);
    }

    private async Task<(Uri At, HttpStatusCode Status, string Text)> LogInAsync(
        FakeOidcProvider issuer, string claim = "")
    {
        await issuer.StartAsync();
        await SetAsync(issuer, claim);
        return await LogInAgainAsync();
    }

    private async Task<(Uri At, HttpStatusCode Status, string Text)> LogInAgainAsync()
    {
        using var user = new HttpUser(cluster.Pages[0]);
        return await user.OpenAsync("/login/issuer?to=%2Fqueues");
    }

    // Whether any node reports that the OIDC provider rejected the client secret.
    private async Task<bool> HasAlertAsync() =>
        (await cluster.Admin.ReadClusterAsync(Stop)).Members.SelectMany(static member => member.Alerts)
            .Any(static alert => alert.Kind == "OIDC_SECRET_REJECTED");

    private async Task SetAsync(FakeOidcProvider issuer, string claim = "")
    {
        await cluster.Admin.Tokens().PutDashboardSettingsAsync(
            new() { Settings = SettingsFor(issuer, claim) }, cancellationToken: Stop);
        await cluster.SettledAsync();
    }

    private DashboardSettings SettingsFor(FakeOidcProvider issuer, string claim) =>
        new()
        {
            Url = cluster.Pages[1].GetLeftPart(UriPartial.Authority),
            Oidc = new OidcProvider
            {
                IssuerUrl = issuer.Address,
                ClientId = FakeOidcProvider.ClientId,
                ClientSecret = FakeOidcProvider.ClientSecret,
                Claim = claim,
                Rules = { new LoginRule { Value = "ops", Grants = { InShop } } },
            },
        };
}
