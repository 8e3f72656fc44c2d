using System.Net;
using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;
using Sched.Tests.Integration.Access;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>Dashboard login and authorization on a cluster that requires tokens.</summary>
public sealed class LoginTests(AuthCluster cluster) : IClassFixture<AuthCluster>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_anonymous_request_redirects_to_the_login_and_back()
    {
        var secret = await cluster.TokenAsync("reader", V1.Role.Read);
        using var user = new HttpUser(cluster.Pages[0]);

        var (at, _, text) = await user.OpenAsync("/queues");
        Assert.Equal("/login?to=%2Fqueues", at.PathAndQuery);
        Assert.DoesNotContain("shop", text, StringComparison.Ordinal);

        var (after, status, _) = await user.SendAsync(at.PathAndQuery, ("token", secret));
        Assert.Equal((HttpStatusCode.OK, "/queues"), (status, after.AbsolutePath));
    }

    [Fact]
    public async Task An_invalid_token_is_rejected_with_an_explanation()
    {
        using var user = new HttpUser(cluster.Pages[0]);

        var (_, status, text) = await user.SendAsync("/login", ("token", "guess"));

        Assert.Equal(HttpStatusCode.Unauthorized, status);
        Assert.Contains("Malformed API token", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_link_logs_in_once_and_the_login_is_valid_on_all_nodes()
    {
        using var client = cluster.Connect(await cluster.TokenAsync("anna", V1.Role.Operate));
        var link = (await client.CreateLoginAsync(isLink: true)).Secret;
        using var user = new HttpUser(cluster.Pages[0]);
        using var other = new HttpUser(cluster.Pages[0]);

        // A GET request, such as a chat application's link preview, does not use up the single-use login link.
        Assert.Contains(link, (await other.OpenAsync($"/login?link={link}")).Text, StringComparison.Ordinal);
        Assert.Equal("/", (await user.SendAsync("/login", ("link", link))).At.PathAndQuery);
        Assert.Equal(HttpStatusCode.Unauthorized, (await other.SendAsync("/login", ("link", link))).Status);
        foreach (var page in cluster.Pages)
        {
            Assert.Equal("/", (await user.OpenAsync("/", page)).At.PathAndQuery);
        }
    }

    [Fact]
    public async Task A_forged_cookie_grants_no_access()
    {
        using var user = await LogInAsync("watched", V1.Role.Operate);
        await user.OpenAsync("/queues");
        var cookie = $"sched-{(await cluster.Admin.ReadClusterAsync(Stop)).ClusterId.Replace("-", "")[..8]}";
        using var outsider = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false });
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(cluster.Pages[0], "/queues"));

        // Forge a cookie that imitates the dashboard's internal key for the logged-in user (name and roles).
        request.Headers.Add("Cookie", $"{cookie}={Uri.EscapeDataString(
            $"watched [ {{ \"role\": \"ROLE_OPERATE\", \"namespace\": \"{AuthCluster.Shop}\" }} ]")}");
        using var answer = await outsider.SendAsync(request, Stop);

        Assert.Equal(HttpStatusCode.SeeOther, answer.StatusCode);
    }

    [Fact]
    public async Task A_login_cannot_create_logins_and_expires_with_its_token()
    {
        var made = await cluster.Admin.CreateTokenAsync(new()
        {
            Name = "brief",
            Grants = { new V1.RoleBinding { Role = V1.Role.Operate, Namespace = AuthCluster.Shop } },
            Lifetime = Duration.FromTimeSpan(TimeSpan.FromHours(1)),
        });
        using var client = cluster.Connect(made.Secret);
        var link = await client.CreateLoginAsync(isLink: true);
        using var linked = cluster.Connect(link.Secret);
        var login = await linked.CreateLoginAsync();
        using var browser = cluster.Connect(login.Secret);

        Assert.Equal(made.Token.ExpiresAt, login.Token.ExpiresAt);
        var rejected = await Assert.ThrowsAsync<SchedException>(() => browser.CreateLoginAsync(isLink: true));
        Assert.Equal(ErrorReasons.PermissionDenied, rejected.Reason);
    }

    [Fact]
    public async Task A_link_can_do_nothing_but_log_in()
    {
        using var client = cluster.Connect(await cluster.TokenAsync("linker", V1.Role.Operate));
        var link = (await client.CreateLoginAsync(isLink: true)).Secret;
        using var outsider = cluster.Connect(link);

        var rejected = await Assert.ThrowsAsync<SchedException>(() => outsider.Admin.ListQueuesAsync(Stop));

        Assert.Equal(ErrorCode.PermissionDenied, rejected.Code);
    }

    [Fact]
    public async Task Revoking_a_token_revokes_its_logins()
    {
        using var user = await LogInAsync("leaver", V1.Role.Operate);
        Assert.Equal("/", (await user.OpenAsync("/")).At.PathAndQuery);

        await cluster.Admin.RevokeTokensAsync("leaver");

        await Eventually.HoldsAsync(
            async () => (await user.OpenAsync("/")).At.AbsolutePath == "/login", "the login has ended");
    }

    [Fact]
    public async Task Logout_affects_only_the_current_browser()
    {
        var secret = await cluster.TokenAsync("two", V1.Role.Operate);
        using var office = await LogInAsync(secret);
        using var home = await LogInAsync(secret);

        Assert.Equal("/login", (await office.SendAsync("/logout")).At.AbsolutePath);

        Assert.Equal("/login", (await office.OpenAsync("/")).At.AbsolutePath);
        Assert.Equal("/", (await home.OpenAsync("/")).At.AbsolutePath);
    }

    [Fact]
    public async Task Two_users_on_one_node_see_only_their_own_namespaces()
    {
        using var shop = await LogInAsync("shopper", V1.Role.Read);
        var bank = await cluster.Admin.CreateTokenAsync("banker", V1.Role.Operate, AuthCluster.Bank);
        using var banker = await LogInAsync(bank.Secret);
        await cluster.Admin.InNamespace(AuthCluster.Bank).Admin.PutQueueAsync("vault", cancellationToken: Stop);

        Assert.Contains(">vault<", (await banker.OpenAsync("/queues")).Text, StringComparison.Ordinal);
        Assert.DoesNotContain("vault", (await shop.OpenAsync("/queues")).Text, StringComparison.Ordinal);
        var foreign = await shop.OpenAsync($"/queues?namespace={AuthCluster.Bank}");
        Assert.Equal(HttpStatusCode.NotFound, foreign.Status);
        Assert.DoesNotContain("vault", foreign.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Buttons_are_hidden_from_users_without_permission()
    {
        await cluster.Admin.InNamespace(AuthCluster.Shop).Admin.PutQueueAsync("mail", cancellationToken: Stop);
        using var reader = await LogInAsync("only-reads", V1.Role.Read);
        using var operating = await LogInAsync("operates", V1.Role.Operate);

        const string Button = "ask=pause";
        Assert.Contains(Button, (await operating.OpenAsync("/queues/mail")).Text, StringComparison.Ordinal);
        Assert.DoesNotContain(Button, (await reader.OpenAsync("/queues/mail")).Text, StringComparison.Ordinal);
        await reader.SendAsync("/queues/mail", ("do", "pause"));
        var queues = await cluster.Admin.InNamespace(AuthCluster.Shop).Admin.ListQueuesAsync(Stop);
        Assert.False(queues.Single(static queue => queue.Name == "mail").IsPaused);
    }

    [Theory]
    [InlineData("//evil.example")]
    [InlineData("/\\evil.example")]
    [InlineData("https://evil.example")]
    public async Task A_login_never_redirects_to_another_host(string to)
    {
        using var client = cluster.Connect(await cluster.TokenAsync($"to{to.Length}", V1.Role.Read));
        var link = (await client.CreateLoginAsync(isLink: true)).Secret;
        using var user = new HttpUser(cluster.Pages[0]);

        var (at, _, _) = await user.SendAsync($"/login?to={Uri.EscapeDataString(to)}", ("link", link));

        Assert.Equal(new Uri(cluster.Pages[0], "/"), at);
    }

    private async Task<HttpUser> LogInAsync(string name, V1.Role role) =>
        await LogInAsync(await cluster.TokenAsync(name, role));

    private async Task<HttpUser> LogInAsync(string secret)
    {
        var user = new HttpUser(cluster.Pages[0]);
        await user.SendAsync("/login", ("token", secret));
        return user;
    }
}
