using Microsoft.Playwright;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>In a real browser, an editor sends only what its user has changed.</summary>
public sealed class EditorTests(DashboardNode node, Browser browser)
    : IClassFixture<DashboardNode>, IClassFixture<Browser>
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_schedule_keeps_its_line_ends_and_the_changes_of_a_colleague_and_a_conflict_asks()
    {
        var schedule = new ScheduleRequest
        {
            Name = "shared",
            Times = new() { RRule = ["DTSTART:20260105T090000\nRRULE:FREQ=WEEKLY;INTERVAL=2;BYDAY=MO"] },
            Job = new JobRequest { Type = "t", Payload = "a,b\r\n1,2\r\n"u8.ToArray() },
        };
        await node.Client.Schedules.PutAsync(schedule, Stop);
        await using var window = await OpenAsync("/edit/shared");
        await node.Client.Schedules.PutAsync(
            schedule with { Policy = new() { Overlap = Overlap.BufferOne, LateAfter = 2 * Hour } }, Stop);

        await window.Page.Locator("#in-late").FillAsync("1h");
        await window.Page.Locator("button[value=save]").ClickAsync();
        await Assertions.Expect(window.Page.Locator("#in-overlap")).ToHaveValueAsync("BufferOne");
        await Assertions.Expect(window.Page.Locator("#in-late-is")).ToContainTextAsync("'2h'");
        await window.Page.Locator("button[value=save]").ClickAsync();
        await Assertions.Expect(window.Page.GetByText("Saved: shared.")).ToBeVisibleAsync();

        var saved = (await node.Client.Schedules.GetAsync("shared", Stop)).Request;
        Assert.Equal((Overlap.BufferOne, Hour), (saved.Policy.Overlap, saved.Policy.LateAfter));
        Assert.Equal(schedule.Job.Payload.ToArray(), saved.Job.Payload.ToArray());
        Assert.Equal(schedule.Times.RRule, saved.Times.RRule);
    }

    [Fact]
    public async Task The_first_click_on_Save_posts_a_queue_policy_and_a_conflict_asks()
    {
        const string Name = "a-queue-with-a-name-that-fills-the-line";
        await PutRateAsync(Name, 5);
        await using var window = await OpenAsync($"/queues/{Name}");
        await window.Page.SetViewportSizeAsync(390, 900);
        await PutRateAsync(Name, 7);

        await window.Page.Locator("#in-rate").FillAsync("");
        await window.Page.Locator("button[value=put]").ClickAsync();
        await Assertions.Expect(window.Page.Locator("#in-rate-is")).ToContainTextAsync("'7/s'");
        await window.Page.Locator("button[value=put]").ClickAsync();
        await Assertions.Expect(window.Page.GetByText($"Saved: {Name}.")).ToBeVisibleAsync();

        Assert.Null((await node.Client.Admin.FindQueuesAsync(Name, Stop)).Single().Limits?.Rate);
    }

    private async Task PutRateAsync(string queue, int count) =>
        await node.Client.Admin.PutQueueAsync(queue, new() { Limits = new() { Rate = new() { Count = count } } }, Stop);

    // The script sets the user's time zone, and reloads the page.
    private async Task<Window> OpenAsync(string path)
    {
        var window = await browser.OpenAsync(new Uri(node.Address, path));
        await Assertions.Expect(window.Page.Locator("#zone")).ToContainTextAsync("Asia/Tokyo");
        return window;
    }
}
