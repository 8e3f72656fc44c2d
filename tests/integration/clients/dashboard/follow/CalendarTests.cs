using Sched.Sdk;
using Sched.Testing;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>Calendars in the dashboard, the SDK and Sched.Testing.</summary>
public sealed class CalendarTests(DashboardNode node) : IClassFixture<DashboardNode>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_editor_sets_and_removes_a_calendar_and_the_pages_link_to_it()
    {
        var calendar = new CalendarDefinition { Name = "bank", Dates = ["2041-01-01/2041-01-06"] };
        await node.Client.Calendars.PutAsync(calendar, Stop);
        var times = new ScheduleTimes { At = ["2041-01-01T09:00"] };
        await node.Client.Schedules.PutAsync(new() { Name = "pay", Times = times, Job = new() { Type = "t" } }, Stop);

        var form = await node.ReadAsync(await PressAsync("typo"));
        Assert.Contains("value=\"typo\"", form, StringComparison.Ordinal);
        var moved = await SaveAsync("bank");

        var monday = new DateTimeOffset(2041, 1, 7, 9, 0, 0, TimeSpan.Zero);
        Assert.Equal(monday, moved.Next[0].Due);
        Assert.Equal([monday], moved.Request.Times.Between(monday, monday.AddDays(1), calendar));
        Assert.Throws<ArgumentException>(() => moved.Request.Times.Between(monday, monday.AddDays(1)));
        var preview = await node.Client.Calendars.PreviewAsync(calendar with { Weekend = [] }, Stop);
        Assert.False(preview.IsUnchanged);
        Assert.Contains("/calendars/", DashboardNode.LinksOf(await node.ReadAsync("/schedules")));
        Assert.Contains("/calendars/bank", DashboardNode.LinksOf(await node.ReadAsync("/schedules/pay")));
        Assert.Contains("/calendars/bank", DashboardNode.LinksOf(await node.ReadAsync("/calendars/")));
        Assert.Contains("/schedules/pay", DashboardNode.LinksOf(await node.ReadAsync("/calendars/bank")));

        Assert.Equal(monday.AddDays(-6), (await SaveAsync("")).Next[0].Due);
        await node.Client.Calendars.DeleteAsync("bank", Stop);
        Assert.Empty(await node.Client.Calendars.ListAsync(Stop));
    }

    private Task<string> PressAsync(string calendar) => node.PressAsync(
        "/edit/pay", ("do", "save"), ("often", "pattern"), ("when", "2041-01-01T09:00"), ("time_zone", "UTC"),
        ("type", "t"), ("queue", "default"), ("calendar", calendar), ("non_business_day", "Next"));

    private async Task<ScheduleInfo> SaveAsync(string calendar)
    {
        await PressAsync(calendar);
        return await node.Client.Schedules.GetAsync("pay", Stop);
    }
}
