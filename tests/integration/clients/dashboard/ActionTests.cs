using System.Net;
using Microsoft.Playwright;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>An action says what it will do, does it once, and reports what it did.</summary>
public sealed class ActionTests(DashboardNode node, Browser browser)
    : IClassFixture<DashboardNode>, IClassFixture<Browser>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Cancelling_a_selection_leaves_its_dead_jobs()
    {
        var job = new JobRequest { Type = "t", Queue = "selection" };
        await node.Client.SubmitAsync(job with { Id = "dead" }, Stop);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var working = new JobWorker(
            new JobWorkerOptions { Endpoints = [node.Endpoint], Queues = [job.Queue] },
            static (_, _) => ValueTask.FromResult(JobResult.Fail("No."))).RunAsync(stop.Token);
        await node.Client.WaitAsync("dead", Stop);
        await stop.CancelAsync();
        await working;
        await node.Client.SubmitAsync(job with { Id = "waiting" }, Stop);

        var next = await node.PressAsync("/jobs", ("do", "cancel"), ("id", "dead"), ("id", "waiting"));

        MessageAssert.Has(DashboardNode.TextOf(await node.ReadAsync(next)), "Cancelled: 1 job.");
        Assert.Equal(JobState.Dead, (await node.Client.GetAsync("dead", Stop)).State);
        Assert.Equal(JobState.Cancelled, (await node.Client.GetAsync("waiting", Stop)).State);
    }

    [Fact]
    public async Task A_selection_of_schedules_is_counted_across_groups_and_runs_despite_a_rejection()
    {
        foreach (var name in (string[])["busy", "idle"])
        {
            await node.Client.Schedules.PutAsync(Yearly(name) with { Labels = Team(name) }, Stop);
        }

        await node.Client.Schedules.TriggerAsync("busy", cancellationToken: Stop);
        await using var window = await OpenAsync("/schedules");

        await window.Page.GetByLabel("Select busy").CheckAsync();
        await window.Page.GetByLabel("Select idle").CheckAsync();
        await Assertions.Expect(window.Page.Locator("#chosen output")).ToHaveTextAsync("2");
        await window.Page.Locator("#chosen button[value=trigger]").ClickAsync();

        await Assertions.Expect(window.Page.GetByText("Started: idle. Not done for 1 of 2.")).ToBeVisibleAsync();

        static Dictionary<string, string> Team(string name) => new() { ["team"] = name };
    }

    [Fact]
    public async Task A_second_click_does_not_post_again()
    {
        await node.Client.Schedules.PutAsync(Yearly("clicked"), Stop);
        await using var window = await OpenAsync("/schedules/clicked");

        var posts = 0;
        window.Page.Request += (_, request) => Interlocked.Add(ref posts, request.Method == "POST" ? 1 : 0);

        await window.Page.Locator("button[value=trigger]").EvaluateAsync("button => (button.click(), button.click())");

        await Assertions.Expect(window.Page.Locator("#life")).ToBeVisibleAsync();
        Assert.Equal(1, Volatile.Read(ref posts));
    }

    [Fact]
    public async Task A_rejected_page_is_refreshed_without_being_reloaded()
    {
        await using var window = await OpenAsync("/schedules");
        await window.Page.GotoAsync($"{new Uri(node.Address, "/search?q=x&in=part&after=wrong")}");
        await window.Page.EvaluateAsync("window.isSamePage = true");

        for (var i = 0; i < 3; i++)
        {
            await window.Page.WaitForRequestFinishedAsync();
        }

        Assert.True(await window.Page.EvaluateAsync<bool>("window.isSamePage === true"));
    }

    [Fact]
    public async Task The_audit_log_cannot_end_a_pause()
    {
        await node.Client.Admin.PutQueueAsync("audited", cancellationToken: Stop);
        await node.PressAsync("/queues/audited", ("do", "pause"));

        var html = await node.ReadAsync("/access");

        Assert.Contains("href=\"/queues/audited\"", html, StringComparison.Ordinal);
        Assert.DoesNotContain("value=\"resume\"", html, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_is_not_created_if_its_queues_would_be_ignored()
    {
        var (status, _, html) = await node.AskAsync(
            HttpMethod.Post, "/access", [("Origin", node.Address.GetLeftPart(UriPartial.Authority))],
            ("name", "mailer"), ("in", "default"), ("may", "Operate"), ("queues", "mail"));

        Assert.Equal(HttpStatusCode.Conflict, status);
        MessageAssert.Has(DashboardNode.TextOf(html), "Queues apply only to the roles");
    }

    private static ScheduleRequest Yearly(string name) => new()
    {
        Name = name,
        Times = new() { Cron = ["0 8 1 1 *"] },
        Job = new JobRequest { Type = "t", Queue = "yearly" },
    };

    // The script sets the user's time zone, and reloads the page.
    private async Task<Window> OpenAsync(string path)
    {
        var window = await browser.OpenAsync(new Uri(node.Address, path));
        await Assertions.Expect(window.Page.Locator("#zone")).ToContainTextAsync("Asia/Tokyo");
        return window;
    }
}
