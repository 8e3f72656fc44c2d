using Microsoft.Playwright;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>Common tasks take at most four clicks.</summary>
public sealed class ClickTests(DashboardNode node, Browser browser) : IClassFixture<DashboardNode>,
IClassFixture<Browser>
{
    private const int ClicksMax = 4;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Ten_common_tasks_take_at_most_four_clicks()
    {
        await node.Client.Schedules.PutAsync(
            new ScheduleRequest
            {
                Name = "nightly",
                Times = ScheduleTimes.Daily(new TimeOnly(2, 0)),
                Job = new JobRequest { Type = "good", Queue = "mail" },
            },
            Stop);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var end = new TaskCompletionSource();
        var options = new JobWorkerOptions { Endpoints = [node.Endpoint], Queues = ["mail"], Name = "printer" };
        var working = new JobWorker(options, async (job, _) =>
        {
            job.Print("page 7");
            await (job.Type == "long" ? end.Task : Task.CompletedTask);
            return job.Type == "bad" ? JobResult.Fail("No such printer") : JobResult.Success();
        }).RunAsync(stop.Token);
        foreach (var (type, id) in new[] { ("bad", "order-1"), ("good", "reserve-stock-1055160"), ("long", "long-1") })
        {
            await node.Client.SubmitAsync(new JobRequest { Type = type, Id = id, Queue = "mail" }, Stop);
        }

        await Raft.Eventually.HoldsAsync(
            async () => (await node.Client.GetAsync("order-1", Stop)).State == JobState.Dead, "one job has failed");

        await DoAsync("Why did it fail?", "No such printer");
        await DoAsync("What ran on the printer?", "reserve-stock-1055160", "Workers", "printer");
        await DoAsync("Will it run at 02:00?", "Runs ", "Schedules", "nightly");
        await DoAsync("What does it print?", "page 7", "Jobs", "Running", "long");
        await DoAsync("Where is the order?", "succeeded", "/1055160", "reserve-stock-1055160");
        await DoAsync(
            "Pause with a reason.", "“No paper”", "Schedules", "nightly", "Pause…", "Reason=No paper", "Pause");
        await DoAsync("Undo what was changed.", "The change was undone.", "Access", "^Undo");
        await DoAsync(
            "Each last workday at 17:00 in Berlin.", "Saved: monthly.", "Schedules", "New schedule…", "Name=monthly",
            "When:month", "Day of the month:LW", "Time=17:00", "Time zone=Europe/Berlin", "Job type=good", "Save");
        await DoAsync("Run all of a kind again.", "requeued", "Requeue…", "Requeue 1 job");

        Assert.Equal("Europe/Berlin", (await node.Client.Schedules.GetAsync("monthly", Stop)).Request.Times.TimeZone);
        end.SetResult();
        await stop.CancelAsync();
        await working;
    }

    /// <param name="task">The user's goal.</param>
    /// <param name="answer">Text expected on the final page.</param>
    /// <param name="steps">
    /// The user's actions. Each is the name of a link or button to click, <c>^NAME</c> to click the first of several
    /// matches, <c>/TEXT</c> to search, <c>FIELD=TEXT</c> to type into a field, or <c>FIELD:VALUE</c> to select an
    /// option.
    /// </param>
    private async Task DoAsync(string task, string answer, params string[] steps)
    {
        await using var window = await browser.OpenAsync(node.Address);
        var (page, clicks) = (window.Page, 0);
        foreach (var step in steps)
        {
            if (step[0] == '/')
            {
                await page.Locator("#find").FillAsync(step[1..]);
                await page.Keyboard.PressAsync("Enter");
            }
            else if (step.Split('=') is [var field, var text])
            {
                await page.GetByLabel(field, new() { Exact = true }).FillAsync(text);
            }
            else if (step.Split(':') is [var list, var value])
            {
                await page.GetByLabel(list, new() { Exact = true }).SelectOptionAsync(value);
            }
            else
            {
                clicks++;
                var name = step.TrimStart('^');
                var named = page.GetByRole(AriaRole.Link, new() { Name = name })
                    .Or(page.GetByRole(AriaRole.Button, new() { Name = name }));
                await (name == step ? named.Last : named.First).ClickAsync();
            }
        }

        await Assertions.Expect(page.GetByText(answer).First).ToBeVisibleAsync();
        Assert.True(clicks <= ClicksMax, $"{task} takes {clicks} clicks.");
    }
}
