using Microsoft.Playwright;
using Sched.Sdk;
using Xunit;
using static Sched.Tests.Integration.Dashboard.ScheduleScenario;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>The schedule editor and the pages that lead to it.</summary>
public sealed class ScheduleEditorTests(Browser browser) : IClassFixture<Browser>
{
    private static readonly ScheduleRequest Daily = Hourly with { Times = new() { Cron = ["30 2 * * *"] } };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("Pacific/Kiritimati", "00:00")]
    [InlineData("Pacific/Pago_Pago", "23:59")]
    public async Task Every_other_week_starts_on_its_first_day_which_can_be_moved(string zone, string time)
    {
        await using var scenario = await StartAsync();
        foreach (var first in (string[])["2026-06-01", "2026-05-04"])
        {
            await scenario.Dashboard.PressAsync(
                "/edit/s", ("do", "save"), ("often", "otherweek"), ("from", first), ("at", time), ("type", "t"),
                ("time_zone", zone));

            Assert.StartsWith($"{first}T{time}", (await scenario.GetAsync()).Next[0].Local, StringComparison.Ordinal);
        }

        await scenario.Dashboard.PressAsync(
            "/edit/s", ("do", "save"), ("often", "day"), ("at", time), ("type", "t"), ("time_zone", zone));
        Assert.Null((await scenario.GetAsync()).Request.Times.Start);
    }

    [Fact]
    public async Task An_error_in_the_closed_section_is_visible_while_typing()
    {
        await using var scenario = await StartAsync();
        await scenario.Dashboard.Client.Calendars.PutAsync(new() { Name = "bank" }, Stop);
        await scenario.Schedules.PutAsync(
            Daily with { Times = Daily.Times with { Calendar = "bank", BusinessDay = -1 } }, Stop);
        await using var window = await browser.OpenAsync(new Uri(scenario.Dashboard.Address, "/edit/s"));

        await window.Page.Locator("#in-often").SelectOptionAsync("week");

        await Assertions.Expect(window.Page.Locator("#preview")).ToContainTextAsync("Business day of the month:");
        await Assertions.Expect(window.Page.Locator("#in-business_day-is.bad")).ToBeVisibleAsync();
    }

    [Fact]
    public async Task A_schedule_that_was_deleted_during_an_edit_can_be_restored_with_that_edit()
    {
        await using var scenario = await StartAsync();
        await using var window = await browser.OpenAsync(new Uri(scenario.Dashboard.Address, "/edit/s"));
        await window.Page.Locator("#in-late").FillAsync("2h");
        await Assertions.Expect(window.Page.Locator("#preview ins")).ToContainTextAsync("2h");
        await scenario.Schedules.DeleteAsync("s", cancellationToken: Stop);

        await window.Page.Locator("button[value=save]").ClickAsync();
        await Assertions.Expect(window.Page.Locator("#preview")).ToContainTextAsync("deleted");
        Assert.Empty(await scenario.Schedules.ListAsync(cancellationToken: Stop).ToListAsync(Stop));
        await window.Page.Locator("button[value=restore]").ClickAsync();

        await Assertions.Expect(window.Page.GetByText("Saved: s.")).ToBeVisibleAsync();
        Assert.Equal(TimeSpan.FromHours(2), (await scenario.GetAsync()).Request.Policy.LateAfter);
    }

    [Fact]
    public async Task The_preview_can_start_on_a_later_date()
    {
        await using var scenario = await StartAsync(Daily);

        var text = TextOf(await scenario.ReadAsync(
            "/edit/s?do=look&often=day&at=02:30&type=t&time_zone=Europe/Berlin&preview_from=2027-03-27"));

        Assert.Contains("After Sat 27 Mar 02:30 01:30 Sun 28 Mar 02:30 01:00", text, StringComparison.Ordinal);
        Assert.DoesNotContain("not before", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backfill_offers_only_the_actions_that_apply_to_it()
    {
        await using var scenario = await StartAsync();
        var name = await scenario.Schedules.BackfillAsync("s", Start.AddHours(-3), Start, cancellationToken: Stop);

        var text = DashboardNode.TextOf(await scenario.ReadAsync($"/schedules/{Uri.EscapeDataString(name)}"));

        Assert.Contains("Pause… Delete…", text, StringComparison.Ordinal);
        Assert.DoesNotMatch("Edit…|Backfill…|Run now|schedule trigger", text);
    }

    [Fact]
    public async Task The_calendar_pages_and_the_editor_lead_to_a_calendar()
    {
        await using var scenario = await StartAsync();
        Assert.Contains("calendar put", await scenario.ReadAsync("/calendars/"), StringComparison.Ordinal);

        await scenario.Dashboard.Client.Calendars.PutAsync(new() { Name = "bank" }, Stop);

        Assert.Matches(
            "(?s)list=\"calendars\".*<datalist id=\"calendars\">\\s*<option value=\"bank\"",
            await scenario.ReadAsync("/edit/s"));
    }

    [Fact]
    public async Task The_name_filter_keeps_the_status_filter()
    {
        await using var scenario = await StartAsync();

        Assert.Contains(
            "name=\"with\" value=\"pause\"", await scenario.ReadAsync("/schedules?with=pause"),
            StringComparison.Ordinal);
    }
}
