using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Sched.Sdk;
using Xunit;
using static Sched.Tests.Integration.Dashboard.ScheduleScenario;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>A schedule's page and the timeline explain every occurrence, including those without a job.</summary>
public sealed class OccurrenceListTests(Browser browser) : IClassFixture<Browser>
{
    private const string Berlin = "Europe/Berlin";

    private static readonly ScheduleRequest Skipping = Hourly with { Policy = new() { Misfire = Misfire.Skip } };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_open_page_gets_a_row_for_a_missed_occurrence_and_for_a_trigger()
    {
        await using var scenario = await StartAsync(Skipping);
        await using var window = await browser.OpenAsync(new Uri(scenario.Dashboard.Address, Page));
        var rows = window.Page.Locator("#runs tbody tr");

        await scenario.OutageAsync(TimeSpan.FromMinutes(90));
        await Assertions.Expect(rows).ToHaveTextAsync([new Regex(@"(?s)06:00\s+Missed.*outage")]);
        await scenario.Schedules.TriggerAsync("s", cancellationToken: Stop);
        await scenario.Schedules.PauseAsync("s", "Audit", Stop);

        await Assertions.Expect(rows).ToContainTextAsync(["Triggered by hand", "Missed"]);
        await Assertions.Expect(window.Page.Locator("#history h3")).ToHaveTextAsync(["Paused", "Triggered", "Created"]);

        // Only a refresh during the outage may fail.
        Assert.All(window.Faults, static fault => Assert.Contains("503", fault, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Each_outcome_has_a_row_with_its_reason()
    {
        await using var scenario = await StartAsync();
        await scenario.FireAsync();
        var slow = await scenario.Dashboard.LeaseAsync("default");
        await scenario.FireAsync();
        await scenario.FireAsync();
        await scenario.Dashboard.AckAsync(slow, "No rates.");
        await scenario.OutageAsync(TimeSpan.FromMinutes(130));
        await scenario.Dashboard.RunAsync("default");
        await scenario.Schedules.TriggerAsync("s", cancellationToken: Stop);
        await scenario.Dashboard.RunAsync("default");
        await scenario.Schedules.PauseAsync("s", "", Stop);
        scenario.Dashboard.Node.MoveTo(Start.AddMinutes(370));
        await scenario.Schedules.ResumeAsync("s", cancellationToken: Stop);
        await scenario.FireAsync();

        AssertRows(
            RowsOf(await scenario.ReadAsync(Page), "runs"),
            "^03:00 Ready$", "^02:00 Skipped .*paused", "^01:10 Succeeded Triggered by hand",
            "^01:00 Succeeded .*late.*outage", "^00:00 Missed .*outage",
            "^yesterday 22:00 to yesterday 23:00 Skipped 2 times .*still active", "^yesterday 21:00 Dead No rates");
        var timeline = TextOf(await scenario.ReadAsync("/timeline"));
        Assert.Contains("4 runs did not start", timeline, StringComparison.Ordinal);
        Assert.Matches("00:00 s s did not start: [^.]*outage", timeline);
        Assert.Matches("01:00 s s waited 10 minutes[^.]*outage", timeline);
    }

    [Fact]
    public async Task Holidays_weekends_and_excluded_dates_have_rows_before_and_after_they_pass()
    {
        await using var scenario = await StartAsync();
        await scenario.Dashboard.Client.Calendars.PutAsync(new() { Name = "bank", Dates = ["2026-03-26"] }, Stop);
        await scenario.PutAsync(
            Hourly with { Times = new() { Cron = ["0 9 * * *"], Calendar = "bank", Exclude = ["2026-03-30"] } });

        AssertRows(
            RowsOf(await scenario.ReadAsync(Page), "next")[..7],
            "^Wed 25 Mar 09:00", "^Thu 26 Mar no run .*holiday.*bank", "^Fri 27 Mar 09:00",
            "^Sat 28 Mar no run .*weekend", "^Sun 29 Mar no run .*weekend", "^Mon 30 Mar no run .*excluded",
            "^Tue 31 Mar 09:00");
        await scenario.RunAsync();
        await scenario.RunAsync();

        // The calendar did not exist on the previous weekend.
        AssertRows(
            RowsOf(await scenario.ReadAsync(Page), "runs"),
            "^09:00 Succeeded", "^yesterday 09:00 Skipped .*holiday.*bank", "^Wed 09:00 Succeeded");
    }

    [Fact]
    public async Task Occurrences_that_a_calendar_moves_to_one_time_show_as_merged()
    {
        await using var scenario = await StartAsync();
        await scenario.Dashboard.Client.Calendars.PutAsync(new() { Name = "bank" }, Stop);
        await scenario.PutAsync(Hourly with
        {
            Times = new() { Cron = ["0 9 * * SAT,SUN"], Calendar = "bank", NonBusinessDay = NonBusinessDayPolicy.Next },
        });

        await scenario.RunAsync();

        AssertRows(
            RowsOf(await scenario.ReadAsync(Page), "runs"),
            "^yesterday 09:00 Succeeded .*moved it to 09:00", "^Sat 09:00 Merged");
    }

    [Theory]
    [InlineData(DstGapPolicy.Skip, "^Sun 29 Mar no run .*clocks go forward", "^yesterday 03:00 Skipped .*clocks")]
    [InlineData(DstGapPolicy.Shift, "^Sun 29 Mar 03:30 .*clocks go forward", "^yesterday 03:30 Succeeded")]
    public async Task A_time_that_a_clock_change_removes_is_explained(DstGapPolicy policy, string before, string after)
    {
        await using var scenario = await StartAsync(
            Hourly with { Times = new() { Cron = ["30 2 * * *"], TimeZone = Berlin, DstGap = policy } });
        await scenario.RunAsync();
        await scenario.RunAsync();

        Assert.Matches(before, RowsOf(await scenario.ReadAsync(Page, Berlin), "next")[2]);
        while (await scenario.RunAsync() < Start.AddDays(5))
        {
        }

        AssertRows(
            RowsOf(await scenario.ReadAsync(Page, Berlin), "runs")[..3],
            "^02:30 Succeeded", after, "^Sat 02:30 Succeeded");
    }

    [Fact]
    public async Task The_timeline_of_a_night_with_a_clock_change_has_eleven_hours()
    {
        await using var scenario = await StartAsync(
            Hourly with { Times = new() { Cron = ["0 6 * * SUN"], TimeZone = Berlin } });
        await scenario.RunAsync();

        var html = await scenario.ReadAsync("/timeline", Berlin);

        // The run at 06:00 is nine hours after 20:00, exactly below its label.
        var place = Sched.Dashboard.ChartGeometry.Percent(9, 11);
        Assert.Contains("20:00 23:00 03:00 06:00 06:00 s", TextOf(html), StringComparison.Ordinal);
        Assert.Contains($"<text x=\"{place}\" y=\"12\">06:00", html, StringComparison.Ordinal);
        Assert.Contains($"<rect class=\"f-ok\" x=\"{place}\"", html, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_timeline_names_all_schedules_that_share_a_row()
    {
        await using var scenario = await StartAsync(Hourly with { Times = new() { Cron = ["0 1 * * *"] } });
        await scenario.PutAsync(Hourly with { Name = "b", Times = new() { Cron = ["0 2 * * *"] } });
        await scenario.PutAsync(Hourly with { Name = "c", Times = new() { Cron = ["0 3 * * *"] } });

        Assert.Contains(
            "3 runs of s, b and c will not start", TextOf(await scenario.ReadAsync("/timeline")),
            StringComparison.Ordinal);
    }
}
