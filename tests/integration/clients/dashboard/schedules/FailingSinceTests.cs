using System.Text.RegularExpressions;
using Xunit;
using static Sched.Tests.Integration.Dashboard.ScheduleScenario;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>Schedule health reports when the failures began, and draws every day.</summary>
public sealed class FailingSinceTests
{
    private const int MoreThanRecent = 25;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_first_failure_and_its_cause_outlast_many_failures_changes_and_a_pause()
    {
        await using var scenario = await StartAsync();
        await scenario.RunAsync();
        scenario.Dashboard.Node.MoveTo(Start.AddMinutes(70));
        await scenario.PutAsync(Hourly with { Runbook = "broken" });
        var first = await scenario.RunAsync("No rates.");
        await scenario.Schedules.PauseAsync("s", "", Stop);
        await scenario.Schedules.ResumeAsync("s", cancellationToken: Stop);
        for (var i = 0; i < MoreThanRecent; i++)
        {
            await scenario.RunAsync("No rates.");
            await scenario.PutAsync(Hourly with { Runbook = $"attempt {i}" });
        }

        var health = await ReadHealthAsync(scenario);

        Assert.Equal(first, health.FailingSince.ToDateTimeOffset());
        Assert.StartsWith("its definition", Assert.Single(health.Changes), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Triggered_runs_end_and_begin_the_failures()
    {
        await using var scenario = await StartAsync();
        await scenario.RunAsync("No rates.");

        await TriggerAsync(minute: 61, error: null);
        Assert.Null((await ReadHealthAsync(scenario)).FailingSince);
        await TriggerAsync(minute: 62, "No rates.");
        await TriggerAsync(minute: 63, "No rates.");

        Assert.Equal(Start.AddMinutes(62), (await ReadHealthAsync(scenario)).FailingSince.ToDateTimeOffset());

        async Task TriggerAsync(int minute, string? error)
        {
            scenario.Dashboard.Node.MoveTo(Start.AddMinutes(minute));
            await scenario.Schedules.TriggerAsync("s", cancellationToken: Stop);
            await scenario.Dashboard.RunAsync("default", error);
        }
    }

    [Fact]
    public async Task Eight_weeks_show_each_day_and_a_first_failure_whose_job_is_no_longer_retained()
    {
        await using var scenario = await StartAsync(Hourly with { Times = new() { Cron = ["0 9 * * *"] } });
        var days = new List<DateTimeOffset>();
        while (days.Count < 60)
        {
            days.Add(await scenario.RunAsync(days.Count < 14 ? null : "No rates."));
        }

        Assert.Equal(days[14], (await ReadHealthAsync(scenario)).FailingSince.ToDateTimeOffset());
        var (health, page) = (await scenario.ReadAsync("/schedule-health"), await scenario.ReadAsync(Page));
        Assert.Contains("aria-label=\"10 days succeeded, 46 days failed\"", health, StringComparison.Ordinal);
        Assert.Contains("56 days with runs: 10 succeeded, 46 failed", page, StringComparison.Ordinal);
        Assert.Equal(20, RowsOf(page, "runs").Count(static row => row.Contains("Dead", StringComparison.Ordinal)));
        Assert.All([health, page], static html => Assert.Contains(
            Regex.Matches(html, "(?s)<p class=\"key\">.*?</p>"),
            static key => Regex.IsMatch(TextOf(key.Value), "succeeded.*missed.*failed")));
    }

    [Fact]
    public async Task A_day_that_is_ahead_of_the_viewers_date_is_drawn()
    {
        await using var scenario = await StartAsync(
            Hourly with { Times = Hourly.Times with { TimeZone = "Pacific/Auckland" } });

        await scenario.RunAsync("No rates.");

        Assert.Contains("25 Mar: failed", await scenario.ReadAsync("/schedule-health"), StringComparison.Ordinal);
        Assert.Contains("25 Mar: failed", await scenario.ReadAsync(Page), StringComparison.Ordinal);
    }

    private static async Task<V1.ScheduleHealth> ReadHealthAsync(ScheduleScenario scenario) => Assert.Single(
        (await new V1.ScheduleService.ScheduleServiceClient(scenario.Dashboard.Client.Invoker)
            .GetScheduleHealthAsync(new(), cancellationToken: Stop)).Schedules);
}
