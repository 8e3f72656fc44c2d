using Deque.AxeCore.Playwright;
using Microsoft.Playwright;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>The dashboard in a real browser, with its script and its content security policy.</summary>
public sealed class BrowserTests(DashboardNode node, Browser browser) : IClassFixture<DashboardNode>,
IClassFixture<Browser>
{
    private const string Hostile = "<img src=x onerror=alert(1)>\"'&";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public static TheoryData<string> Screens =>
    [
        "/", "/jobs", "/jobs?state=dead", "/schedules", "/queues", "/workers", "/nodes", "/access", "/edit",
        "/jobs?state=errors", "/jobs?ask=requeue",
        "/search?q=hostile",
        $"/queues/{Uri.EscapeDataString(Hostile)}", $"/schedules/{Uri.EscapeDataString(Hostile)}", "/jobs/hostile",
        $"/search?q={Uri.EscapeDataString(Hostile)}",
    ];

    [Theory]
    [Trait("Category", "Heavy")]
    [MemberData(nameof(Screens))]
    public async Task A_page_has_no_errors_or_accessibility_violations(string path)
    {
        await FillAsync();
        await using var window = await browser.OpenAsync(new Uri(node.Address, path));

        // The script has set the user's time zone and reloaded the page.
        await Assertions.Expect(window.Page.Locator("#zone")).ToContainTextAsync("Asia/Tokyo");
        var seen = await window.Page.RunAxe();

        Assert.NotEmpty(seen.Passes);
        Assert.Empty(seen.Violations.Select(static rule =>
            $"{rule.Id}: {rule.Help}: {string.Join("; ", rule.Nodes.Take(3).Select(static part => part.Html))}"));
        Assert.Empty(window.Faults);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_long_word_causes_no_horizontal_scrolling()
    {
        var name = string.Concat(Enumerable.Repeat("long_name_", 8));
        var job = new JobRequest { Type = name, Queue = name, Retry = new RetryPolicy { MaxAttempts = 1 } };
        await node.Client.Schedules.PutAsync(
            new ScheduleRequest { Name = name, Times = ScheduleTimes.Daily(new TimeOnly(23, 30)), Job = job }, Stop);
        await node.Client.Schedules.TriggerAsync(name, cancellationToken: Stop);
        for (var i = 0; i < 6; i++)
        {
            await node.Client.SubmitAsync(job with { Id = $"{name}{i}" }, Stop);
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var working = new JobWorker(
            new JobWorkerOptions { Endpoints = [node.Endpoint], Queues = [name], Name = name },
            (_, _) => ValueTask.FromResult(JobResult.Fail($"Rejected: https://{name}.org/{name}")))
                .RunAsync(stop.Token);
        await Raft.Eventually.HoldsAsync(
            async () => (await node.Client.Admin.ListQueuesAsync(Stop)).Any(static queue => queue.Dead == 7),
            "the jobs have failed");

        await using var window = await browser.OpenAsync(node.Address);
        var wide = new List<string>();
        foreach (var path in (string[])[
            "/", "/jobs", $"/jobs/{name}0", "/queues", $"/queues/{name}", "/schedules", $"/schedules/{name}",
            "/workers", "/timeline", "/schedule-health", "/job-types", "/search?q=long", "/jobs?state=errors"])
        {
            await window.Page.GotoAsync(new Uri(node.Address, path).ToString());
            foreach (var width in (int[])[390, 1024, 1440])
            {
                await window.Page.SetViewportSizeAsync(width, 900);
                var needed = await window.Page.Locator("html").EvaluateAsync<int>("html => html.scrollWidth");
                wide.AddRange(needed > width ? [$"{path}: {needed} of {width} px"] : []);
            }
        }

        await stop.CancelAsync();
        await working;
        Assert.True(wide.Count == 0, string.Join('\n', wide));
    }

    [Fact]
    public async Task A_queue_can_be_paused_with_the_keyboard_only()
    {
        await node.Client.Admin.PutQueueAsync("aaa", cancellationToken: Stop);
        await using var window = await browser.OpenAsync(node.Address);
        var (page, keys) = (window.Page, window.Page.Keyboard);

        await keys.PressAsync("g");
        await keys.PressAsync("q");
        await window.ArrivesAtAsync("/queues");
        while (await page.EvaluateAsync<string>("document.activeElement.textContent") is not "aaa")
        {
            await keys.PressAsync("j");
        }

        await keys.PressAsync("Enter");
        await window.ArrivesAtAsync("/queues/aaa");
        while (await page.EvaluateAsync<string>("document.activeElement.textContent") is not "Pause…")
        {
            await keys.PressAsync("Tab");
        }

        await keys.PressAsync("Enter");
        await Assertions.Expect(page.GetByLabel("Reason")).ToBeFocusedAsync();
        await keys.TypeAsync("stock-taking");
        await keys.PressAsync("Enter");
        await Assertions.Expect(page.GetByRole(AriaRole.Button, new() { Name = "Resume" })).ToBeVisibleAsync();
        await Assertions.Expect(page.GetByText("stock-taking").First).ToBeVisibleAsync();
    }

    [Fact]
    public async Task An_open_list_updates_live_and_keeps_the_focus()
    {
        await node.Client.Admin.PutQueueAsync("seen", cancellationToken: Stop);
        await using var window = await browser.OpenAsync(new Uri(node.Address, "/queues"));
        var row = window.Page.GetByRole(AriaRole.Row).Filter(new() { HasText = "seen" });
        var link = row.GetByRole(AriaRole.Link, new() { Name = "seen" });
        await link.FocusAsync();

        await node.Client.Admin.PutQueueAsync("a-new-one", cancellationToken: Stop);
        await node.Client.Admin.PauseQueueAsync("seen", "stock-taking", Stop);

        await Assertions.Expect(row).ToContainTextAsync("stock-taking");
        await Assertions.Expect(window.Page.GetByText("a-new-one")).ToBeVisibleAsync();
        await Assertions.Expect(link).ToBeFocusedAsync();
    }

    [Fact]
    public async Task New_output_does_not_move_the_scroll_position()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var (next, end) = (new TaskCompletionSource(), new TaskCompletionSource());
        var options = new JobWorkerOptions { Endpoints = [node.Endpoint], Queues = ["talks"] };
        var working = new JobWorker(options, async (job, _) =>
        {
            job.Print(string.Join('\n', Enumerable.Range(1, 100).Select(static line => $"line {line}")));
            await next.Task;
            job.Print(string.Join('\n', Enumerable.Range(101, 12).Select(static line => $"line {line}")));
            await end.Task;
            return JobResult.Success();
        }).RunAsync(stop.Token);
        await node.Client.SubmitAsync(new JobRequest { Type = "t", Queue = "talks", Id = "talks-1" }, Stop);
        await using var window = await browser.OpenAsync(new Uri(node.Address, "/jobs/talks-1"));
        var log = window.Page.Locator(".log");
        await Assertions.Expect(log).ToContainTextAsync("line 100");
        await log.EvaluateAsync("log => log.scrollTop = -500");
        var before = await TopAsync();

        next.SetResult();

        var button = window.Page.GetByRole(AriaRole.Button, new() { Name = "12 new lines ↓" });
        await Assertions.Expect(button).ToBeVisibleAsync();
        Assert.Equal(before, await TopAsync(), tolerance: 1.0);
        await button.ClickAsync();
        await Assertions.Expect(button).ToBeHiddenAsync();
        Assert.Equal(0, await log.EvaluateAsync<double>("log => log.scrollTop"));

        end.SetResult();
        await stop.CancelAsync();
        await working;

        // Returns the vertical position of the first log line.
        Task<double> TopAsync() => log.EvaluateAsync<double>("log => log.firstChild.getBoundingClientRect().top");
    }

    private async Task FillAsync()
    {
        await node.Client.Admin.PutQueueAsync(Hostile, cancellationToken: Stop);
        await node.Client.SubmitAsync(
            new JobRequest
            {
                Id = "hostile",
                Type = Hostile,
                Queue = Hostile,
                Key = Hostile,
                Payload = "<script>alert(1)</script>"u8.ToArray(),
            },
            Stop);
        await node.Client.Schedules.PutAsync(
            new ScheduleRequest
            {
                Name = Hostile,
                Times = ScheduleTimes.Daily(new TimeOnly(2, 30)),
                Job = new JobRequest { Type = "t", Queue = Hostile },
            },
            Stop);
    }
}
