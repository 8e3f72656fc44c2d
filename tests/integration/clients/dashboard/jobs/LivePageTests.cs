using Microsoft.Playwright;
using Sched.Sdk;
using Sched.Tests.Integration.Access;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>In a real browser, pages stay current, searches continue, and typed input survives.</summary>
public sealed class LivePageTests(DashboardNode node, Browser browser)
    : IClassFixture<DashboardNode>, IClassFixture<Browser>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_page_of_a_running_job_gets_its_result_or_keeps_its_output_after_a_force_cancel(bool isForced)
    {
        var job = new JobRequest { Id = $"live-{isForced}", Type = "t", Queue = $"live-{isForced}" };
        await node.Client.SubmitAsync(job, Stop);
        var release = new TaskCompletionSource();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var working = new JobWorker(
            new JobWorkerOptions { Endpoints = [node.Endpoint], Queues = [job.Queue] },
            async (running, _) =>
            {
                running.Print("first line\n");
                await release.Task;
                return JobResult.Success("the result"u8.ToArray());
            }).RunAsync(stop.Token);
        await using var window = await browser.OpenAsync(new Uri(node.Address, $"/jobs/{job.Id}"));
        await Expect(window.Page.Locator("#output")).ToContainTextAsync("first line");

        if (isForced)
        {
            await window.Page.GetByText("Force cancel…").ClickAsync();
            await window.Page.Locator("button[value=end]").ClickAsync();
            await Expect(window.Page.Locator("#life")).ToContainTextAsync("Attempt 1 was force cancelled");
            await Expect(window.Page.Locator("#output")).ToContainTextAsync("first line");
        }

        release.SetResult();
        await Expect(window.Page.Locator("#details")).ToContainTextAsync(isForced ? "job get" : "the result");
        await stop.CancelAsync();
        await working;
    }

    [Fact]
    public async Task A_search_continues_by_itself_and_keeps_its_earlier_matches()
    {
        var job = new JobRequest { Type = "t", Queue = "backlog", Due = DateTimeOffset.UtcNow.AddDays(1) };
        await node.Client.SubmitAsync(job with { Id = "needle-1" }, Stop);
        await node.Client.SubmitManyAsync([.. Enumerable.Repeat(job, 45_000)], Stop);
        await node.Client.SubmitAsync(job with { Id = "needle-2" }, Stop);

        foreach (var path in (string[])["/search?q=needle", "/jobs?part=needle"])
        {
            Assert.DoesNotMatch("Nothing was found|No jobs match|needle-2", await node.ReadAsync(path));
            await using var window = await browser.OpenAsync(new Uri(node.Address, path));
            await Expect(window.Page.Locator("[data-found] > *")).ToContainTextAsync(["needle-1", "needle-2"]);
            await Expect(window.Page.Locator("[data-more]")).ToHaveCountAsync(0);
        }
    }

    [Fact]
    public async Task A_rejected_dialog_stays_open_with_its_input()
    {
        await node.Client.SubmitAsync(new JobRequest { Id = "moving", Type = "t", Queue = "mail" }, Stop);
        await using var window = await browser.OpenAsync(new Uri(node.Address, "/jobs/moving"));

        await window.Page.GetByText("Move…").ClickAsync();
        await window.Page.Locator("#to").FillAsync("mial");
        await window.Page.Locator("button[value=move]").ClickAsync();

        await Expect(window.Page.Locator("dialog [role=alert]")).ToContainTextAsync("'mial'");
        await Expect(window.Page.Locator("#to")).ToHaveValueAsync("mial");
    }

    [Fact]
    public async Task The_schedule_editor_rejects_a_payload_that_is_too_long_and_keeps_it()
    {
        var job = new JobRequest { Type = "t", Payload = "\nold"u8.ToArray() };
        await node.Client.Schedules.PutAsync(new() { Name = "long", Times = new() { Manual = true }, Job = job }, Stop);
        await using var window = await browser.OpenAsync(new Uri(node.Address, "/edit/long"));
        var (payload, text) = (window.Page.Locator("#in-input"), new string('x', 20_000));
        await window.Page.Locator("details:has(#in-input)").EvaluateAsync("details => details.open = true");
        await Expect(payload).ToHaveValueAsync("\nold");

        await payload.FillAsync(text);
        await window.Page.Locator("button[value=save]").ClickAsync();

        await Expect(window.Page.Locator("#rejection")).ToContainTextAsync("20,000 bytes");
        await Expect(payload).ToHaveValueAsync(text);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Typed_input_and_the_login_survive_a_restart_and_an_expired_login_loses_no_input()
    {
        using var cluster = new ScheddCluster(1) { ServesHttp = true };
        string[] settings = [.. cluster.Members, "--bootstrap", "--secret-file", cluster.MakeSecret("secret")];
        cluster[0].RequireTokens();
        cluster[0].Start(settings);
        var token = await AuthCluster.FirstTokenAsync(cluster[0]);
        using var admin = AuthCluster.AtSocket(cluster[0]);
        await admin.Admin.PutQueueAsync("mail", cancellationToken: Stop);
        var page = await browser.NewPageAsync();
        await page.Context.AddCookiesAsync(
            [new Cookie { Name = "sched-zone", Value = "UTC", Url = $"http://{cluster[0].HttpAddress}" }]);
        await page.GotoAsync($"http://{cluster[0].HttpAddress}/queues/mail");
        await page.Locator("[name=token]").FillAsync(token);
        await page.Keyboard.PressAsync("Enter");
        await page.Locator("#in-rate").FillAsync("34/s");
        await page.Locator("#in-rate").BlurAsync();

        cluster[0].Process.Kill();
        await Expect(page.Locator("#silence")).ToBeVisibleAsync();
        cluster[0].Start(settings);
        await Expect(page.Locator("#silence")).ToBeHiddenAsync();
        await Expect(page.Locator("#live")).ToHaveTextAsync("Live");
        await page.Locator("button[value=put]").ClickAsync();
        await Expect(page.GetByText("Saved: mail.")).ToBeVisibleAsync();
        await Expect(page.Locator("#in-rate")).ToHaveValueAsync("34/s");

        await page.Locator("#in-rate").FillAsync("35/s");
        await page.Context.ClearCookiesAsync();
        await page.Locator("button[value=put]").ClickAsync();
        await Expect(page.Locator("#rejection")).ToContainTextAsync("login has expired");
        await Expect(page.Locator("#in-rate")).ToHaveValueAsync("35/s");
        await page.Context.CloseAsync();
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_cancel_and_its_undo_finish_through_a_change_of_leader()
    {
        const int Count = 5_000;
        using var cluster = new ScheddCluster(3) { ServesHttp = true };
        await cluster.BootstrapAsync();
        using var client = cluster.NewClient();
        var job = new JobRequest { Type = "t", Queue = "q", Due = DateTimeOffset.UtcNow.AddDays(1) };
        await client.SubmitManyAsync([.. Enumerable.Repeat(job, Count)], Stop);
        using var user = new HttpUser(new Uri($"http://{cluster[0].HttpAddress}"));

        await PressAndWaitAsync("5,000 jobs cancelled", ("do", "cancel-all"));
        var cancel = Assert.Single(await client.BulkOperations.ListAsync(Stop));
        await PressAndWaitAsync("5,000 jobs restored", ("do", "undo-cancel"), ("change", cancel.Id));

        Assert.Equal(Count, (await client.Admin.FindQueuesAsync("q", Stop)).Single().Scheduled);

        async Task PressAndWaitAsync(string text, params (string, string)[] form)
        {
            var (at, _, _) = await user.SendAsync("/jobs?queue=q", form);
            await new V1.ClusterService.ClusterServiceClient(client.Invoker)
                .TransferLeadershipAsync(new(), cancellationToken: Stop);
            await Eventually.HoldsAsync(
                async () => DashboardNode.TextOf((await user.OpenAsync(at.PathAndQuery)).Text)
                    .Contains(text, StringComparison.Ordinal),
                text);
        }
    }
}
