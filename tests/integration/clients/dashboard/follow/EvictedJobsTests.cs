using Sched.Engine;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>A job list says so if a limit, and not their retention, has removed some of its jobs.</summary>
public sealed class EvictedJobsTests : IAsyncLifetime
{
    private static readonly DateTimeOffset Start = VirtualTimeDashboard.Start;

    private VirtualTimeDashboard _node = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    // The first history page is filled at the start, and the second an hour later. Then two more hours pass.
    public async ValueTask InitializeAsync()
    {
        _node = await VirtualTimeDashboard.StartAsync();
        await FinishJobsAsync("calm", 1);
        await FinishJobsAsync("busy", OutcomePage.OutcomesPerPage - 1);
        await WaitAsync(hours: 1);
        await FinishJobsAsync("busy", OutcomePage.OutcomesPerPage);
        await WaitAsync(hours: 2);
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Only_a_list_that_reaches_evicted_jobs_within_their_retention_reports_them()
    {
        Assert.Null(await FindEvictedUntilAsync(new()));

        await _node.Node.WhenAsync(static engine =>
            engine.State.Queues.All.Single(static queue => queue.Name == "busy").LastEvictedOutcome++ == 0);

        Assert.Equal(Start, await FindEvictedUntilAsync(new()));
        Assert.Equal(Start, await FindEvictedUntilAsync(new() { Queue = "busy" }));
        Assert.Null(await FindEvictedUntilAsync(new() { Queue = "calm" }));
        Assert.Null(await FindEvictedUntilAsync(new() { States = [JobState.Dead] }));
        Assert.Null(await FindEvictedUntilAsync(new() { Since = Start.AddMinutes(1) }));
        await WaitAsync(hours: 14 * 24);
        Assert.Null(await FindEvictedUntilAsync(new()));
    }

    [Fact]
    public async Task A_history_page_beyond_the_limit_of_the_cluster_is_reported_in_the_dashboard()
    {
        const string List = "/jobs?state=cancelled&queue=calm";
        Assert.DoesNotContain("may be missing", await _node.ReadAsync(List), StringComparison.Ordinal);

        await _node.Node.WhenAsync(static engine =>
        {
            // A compaction drops the page, which then reads as empty.
            engine.State.History.LastUnlistedOutcome = OutcomePage.OutcomesPerPage;
            engine.State.Records.Put(default(OutcomePage));
            return true;
        });

        Assert.Equal(Start.AddHours(1), await FindEvictedUntilAsync(new() { Queue = "calm" }));
        Assert.Contains("may be missing", await _node.ReadAsync(List), StringComparison.Ordinal);
    }

    private async Task FinishJobsAsync(string queue, int count)
    {
        var job = new JobRequest { Type = "t", Queue = queue };
        var jobs = await _node.Client.TrySubmitManyAsync([.. Enumerable.Repeat(job, count)], Stop);
        await _node.Client.CancelManyAsync([.. jobs.Select(static each => each.Id)], cancellationToken: Stop);
    }

    private async Task WaitAsync(int hours)
    {
        var untilMs = 0L;
        await _node.Node.WhenAsync(engine => (untilMs = engine.Clock.SteadyMs + (hours * RetentionPolicy.HourMs)) > 0);
        _node.Node.MoveTo(_node.Node.Now.AddHours(hours));
        await _node.Node.WhenAsync(engine => engine.Clock.SteadyMs >= untilMs);
    }

    private async Task<DateTimeOffset?> FindEvictedUntilAsync(JobFilter filter)
    {
        var page = await _node.Client.ListPageAsync(filter, "", 1_000, Stop);
        while (page is { EvictedUntil: null, NextPageToken.Length: > 0 })
        {
            page = await _node.Client.ListPageAsync(filter, page.NextPageToken, 1_000, Stop);
        }

        return page.EvictedUntil;
    }
}
