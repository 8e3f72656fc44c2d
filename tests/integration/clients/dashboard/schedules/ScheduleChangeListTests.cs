using System.Text.RegularExpressions;
using Sched.Sdk;
using Xunit;
using static Sched.Tests.Integration.Dashboard.ScheduleScenario;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>A schedule's history is complete, and its buttons restore what was there.</summary>
public sealed class ScheduleChangeListTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("resume")]
    [InlineData("delete")]
    [InlineData("revert")]
    public async Task A_restored_pause_has_its_latest_note(string how)
    {
        await using var scenario = await StartAsync();
        var (schedules, revision) = (scenario.Schedules, (await scenario.GetAsync()).Etag);
        await schedules.PauseAsync("s", "Audit", Stop);
        await schedules.PauseAsync("s", "DO NOT RESUME", Stop);

        var ended = how == "resume"
            ? await schedules.ResumeAsync("s", cancellationToken: Stop)
            : await schedules.DeleteAsync("s", cancellationToken: Stop);
        await (how == "revert"
            ? (Task)schedules.RevertAsync("s", revision, Stop)
            : schedules.UndoAsync([ended.Change], Stop));

        var restored = await scenario.GetAsync();
        Assert.Equal((ScheduleState.Paused, "DO NOT RESUME"), (restored.State, restored.PauseNote));
    }

    [Fact]
    public async Task Undoing_an_old_resume_keeps_the_note_of_a_newer_pause()
    {
        await using var scenario = await StartAsync();
        await scenario.Schedules.PauseAsync("s", "old", Stop);
        var resumed = await scenario.Schedules.ResumeAsync("s", cancellationToken: Stop);
        await scenario.Schedules.PauseAsync("s", "new", Stop);

        await scenario.Schedules.UndoAsync([resumed.Change], Stop);

        Assert.Equal("new", (await scenario.GetAsync()).PauseNote);
    }

    [Fact]
    public async Task The_history_links_to_all_changes_and_an_older_definition_can_be_restored()
    {
        await using var scenario = await StartAsync();
        await scenario.Schedules.PauseAsync("s", "", Stop);
        await scenario.Schedules.ResumeAsync("s", cancellationToken: Stop);
        for (var i = 1; i <= 8; i++)
        {
            await scenario.PutAsync(Hourly with { Runbook = $"v{i}" });
        }

        var link = DashboardNode.LinksOf(SectionOf(await scenario.ReadAsync(Page), "history"))[^1];
        var html = await scenario.ReadAsync(link);

        AssertRows(
            RowsOf(html, "history"),
            [
                "v8 Undo$", .. Enumerable.Repeat("Restore this version$", 7), "^Resumed(?!.*Undo)", "^Paused(?!.*Undo)",
                "^Created.*Restore this version$",
            ]);
        var revision = Regex.Match(html, "(?s)<ins>Runbook: v3.*?name=\"change\" value=\"([^\"]+)").Groups[1].Value;
        await scenario.Dashboard.PressAsync(Page, ("do", "revert"), ("change", revision));
        Assert.Equal("v3", (await scenario.GetAsync()).Request.Runbook);
    }
}
