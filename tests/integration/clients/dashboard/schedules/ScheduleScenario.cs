using System.Text.RegularExpressions;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>One schedule on a node with a virtual clock, and the parts of its pages.</summary>
internal sealed class ScheduleScenario(VirtualTimeDashboard dashboard) : IAsyncDisposable
{
    public const string Page = "/schedules/s";

    /// <summary>A Tuesday, at 20:00 UTC. Five days later, Berlin sets its clocks forward.</summary>
    public static readonly DateTimeOffset Start = VirtualTimeDashboard.Start;

    public static readonly ScheduleRequest Hourly = new()
    {
        Name = "s",
        Times = new() { Cron = ["0 * * * *"] },
        Job = new() { Type = "t" },
    };

    public VirtualTimeDashboard Dashboard => dashboard;

    public ScheduleClient Schedules => dashboard.Client.Schedules;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public static async Task<ScheduleScenario> StartAsync(ScheduleRequest? schedule = null)
    {
        var scenario = new ScheduleScenario(await VirtualTimeDashboard.StartAsync());
        await scenario.PutAsync(schedule ?? Hourly);
        return scenario;
    }

    public Task<ScheduleInfo> GetAsync() => Schedules.GetAsync("s", Stop);

    public async Task PutAsync(ScheduleRequest schedule)
    {
        await Schedules.PutAsync(schedule, Stop);
        await WhenPlannedAsync();
    }

    /// <summary>Advances the clock to the next run, and waits until the schedule has handled it.</summary>
    public async Task FireAsync()
    {
        await WhenPlannedAsync();
        dashboard.Node.MoveTo((await GetAsync()).Next[0].Due);
        await WhenPlannedAsync();
    }

    /// <summary>Runs the next occurrence, which succeeds unless an error is given.</summary>
    /// <returns>When it was due.</returns>
    public async Task<DateTimeOffset> RunAsync(string? error = null)
    {
        await FireAsync();
        await dashboard.RunAsync("default", error);
        return dashboard.Node.Now;
    }

    public async Task OutageAsync(TimeSpan length)
    {
        dashboard.Node.BeginOutage();
        dashboard.Node.MoveTo(dashboard.Node.Now + length);
        dashboard.Node.EndOutage();
        await WhenPlannedAsync();
    }

    /// <summary>Reads a page as a viewer in a time zone.</summary>
    public async Task<string> ReadAsync(string path, string zone = "UTC")
    {
        using var http = new HttpClient { DefaultRequestHeaders = { { "Cookie", $"sched-zone={zone}" } } };
        return await http.GetStringAsync(new Uri(dashboard.Address, path), Stop);
    }

    /// <summary>The text of each table row or list item in the section with this ID.</summary>
    public static string[] RowsOf(string html, string id) =>
    [
        .. Regex.Matches(SectionOf(html, id), "(?s)<(tr|li)[ >].*?</\\1>").Select(static row => row.Value)
            .Where(static row => !row.Contains("<th>", StringComparison.Ordinal)).Select(TextOf),
    ];

    public static string SectionOf(string html, string id) =>
        Regex.Match(html, $"(?s)<section id=\"{id}\".*?</section>").Value;

    public static string TextOf(string html) => DashboardNode.TextOf($"<main>{html}</main>").Trim();

    /// <summary>Asserts that each row matches the pattern at its position.</summary>
    public static void AssertRows(string[] rows, params string[] patterns) => Assert.True(
        rows.Length == patterns.Length && rows.Zip(patterns, Regex.IsMatch).All(static isMatch => isMatch),
        $"Expected:\n{string.Join('\n', patterns)}\nActual:\n{string.Join('\n', rows)}");

    public ValueTask DisposeAsync() => dashboard.DisposeAsync();

    private Task WhenPlannedAsync() => Raft.Eventually.HoldsAsync(
        async () => await Schedules.ListAsync(cancellationToken: Stop).AllAsync(
            schedule => schedule.State != ScheduleState.Active || schedule.Request.Times.Manual
                || (schedule.Next is [var next, ..] && next.Due > dashboard.Node.Now),
            Stop),
        "the next runs are planned");
}
