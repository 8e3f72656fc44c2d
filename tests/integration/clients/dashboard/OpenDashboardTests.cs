using Microsoft.Playwright;
using Sched.Tests.Integration.Access;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>How an open dashboard reacts when its login is revoked or the cluster loses its leader.</summary>
public sealed class OpenDashboardTests(AuthCluster cluster, Browser browser)
    : IClassFixture<AuthCluster>, IClassFixture<Browser>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_revoked_login_redirects_to_the_login_page_and_back()
    {
        var first = await cluster.TokenAsync("short-stay", V1.Role.Operate);
        await using var window = await OpenAsync(first, "/schedules");

        await cluster.Admin.RevokeTokensAsync("short-stay");
        await window.ArrivesAtAsync("/login");
        Assert.StartsWith("?to=", new Uri(window.Page.Url).Query, StringComparison.Ordinal);
        await window.Page.GetByLabel("API token").FillAsync(await cluster.TokenAsync("again", V1.Role.Operate));
        await window.Page.Keyboard.PressAsync("Enter");

        await window.ArrivesAtAsync("/schedules");
    }

    [Fact]
    public async Task A_link_from_another_site_keeps_the_user_logged_in()
    {
        await using var issuer = new FakeOidcProvider(Ports.Hold())
        {
            Link = new Uri(cluster.Pages[0], "/queues"),
        };
        await issuer.StartAsync();
        await using var window = await OpenAsync(await cluster.TokenAsync("mail-reader", V1.Role.Operate), "/");
        window.IsWayOut = true;

        await window.Page.GotoAsync($"{issuer.Address}/mail");
        await window.Page.GetByRole(AriaRole.Link).ClickAsync();

        await window.ArrivesAtAsync("/queues");
        await Assertions.Expect(window.Page.GetByRole(AriaRole.Heading, new() { Level = 1 })).ToBeVisibleAsync();
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Without_a_leader_the_dashboard_shows_a_notice_and_hides_actions()
    {
        using var own = new AuthClusterFixture();
        await own.Cluster.InitializeAsync();
        await own.Cluster.Admin.InNamespace(AuthCluster.Shop).Admin.PutQueueAsync("mail", cancellationToken: Stop);
        var secret = await own.Cluster.TokenAsync("watcher", V1.Role.Operate);
        await own.Cluster.SettledAsync();
        await using var window = await OpenAsync(secret, "/queues/mail", own.Cluster.Pages[0]);
        await Assertions.Expect(window.Page.GetByRole(AriaRole.Link, new() { Name = "Pause…" })).ToBeVisibleAsync();

        own.Cluster.Nodes[1].Process.Kill();
        own.Cluster.Nodes[2].Process.Kill();

        await Assertions.Expect(window.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync(
            "systemctl start schedd", new() { Timeout = 60_000 });
        await Assertions.Expect(window.Page.GetByRole(AriaRole.Link, new() { Name = "Pause…" })).ToBeHiddenAsync();
    }

    private async Task<Window> OpenAsync(string secret, string path, Uri? page = null)
    {
        var window = await browser.OpenAsync(new Uri(page ?? cluster.Pages[0], path));
        await window.Page.GetByLabel("API token").FillAsync(secret);
        await window.Page.Keyboard.PressAsync("Enter");
        await window.ArrivesAtAsync(path);
        return window;
    }

    /// <summary>A cluster whose nodes a test may kill.</summary>
    private sealed class AuthClusterFixture : IDisposable
    {
        public AuthCluster Cluster { get; } = new();

        public void Dispose() => Cluster.Nodes.Dispose();
    }
}
