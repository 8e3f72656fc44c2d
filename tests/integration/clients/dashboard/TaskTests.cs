using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>Operator tasks performed entirely through the dashboard.</summary>
public sealed class TaskTests(DashboardNode node) : IClassFixture<DashboardNode>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Deleting_and_creating_a_schedule_can_be_undone()
    {
        var schedules = node.Client.Schedules;
        var created = await schedules.PutAsync(
            new ScheduleRequest
            {
                Name = "nightly",
                Times = ScheduleTimes.Daily(new TimeOnly(2, 30)),
                Job = new JobRequest { Type = "t" },
            },
            Stop);

        var next = await node.PressAsync("/schedules/nightly", ("do", "delete"));
        var html = await node.ReadAsync(next);
        Assert.Contains("did=delete", next, StringComparison.Ordinal);
        Assert.Matches("(?s)<div class=\"note\" role=\"status\">.*?<p>[^<]*nightly", html);
        var change = html.Split("name=\"change\" value=\"")[1].Split('"')[0];

        var undone = await node.PressAsync("/schedules", ("do", "undo"), ("change", change));
        Assert.Contains("did=undo", undone, StringComparison.Ordinal);
        Assert.Contains("class=\"note\" role=\"status\"", await node.ReadAsync(undone), StringComparison.Ordinal);
        Assert.Equal("nightly", (await schedules.GetAsync("nightly", Stop)).Name);

        await node.PressAsync("/schedules", ("do", "undo"), ("change", created.Change));
        var gone = await Assert.ThrowsAsync<SchedException>(() => schedules.GetAsync("nightly", Stop));
        Assert.Equal(ErrorReasons.ScheduleNotFound, gone.Reason);
    }

    [Fact]
    public async Task A_pause_records_its_reason_and_the_list_keeps_its_filter()
    {
        await node.Client.Schedules.PutAsync(
            new ScheduleRequest
            {
                Name = "hourly",
                Times = new ScheduleTimes { Every = ["1h"] },
                Job = new JobRequest { Type = "t" },
            },
            Stop);

        await node.PressAsync("/schedules/hourly", ("do", "pause"), ("note", "The printer is broken"));
        Assert.Contains("The printer is broken", await node.ReadAsync("/schedules/hourly"), StringComparison.Ordinal);

        var next = await node.PressAsync("/schedules?name=hour", ("do", "resume"), ("name", "hourly"));
        Assert.StartsWith("/schedules?name=hour&", next, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Search_finds_a_job_by_part_of_its_ID_key_or_payload()
    {
        await node.Client.SubmitAsync(new JobRequest { Id = "reserve-stock-1055160", Type = "t", Queue = "q" }, Stop);
        await node.Client.SubmitAsync(
            new JobRequest
            {
                Id = "other",
                Type = "t",
                Queue = "q",
                Key = "customer-77",
                Unique = new() { Key = "reminder-9" },
                Payload = "to anna of customer-77"u8.ToArray(),
            },
            Stop);

        Assert.Contains("reserve-stock-1055160", await node.ReadAsync("/search?q=1055160"), StringComparison.Ordinal);
        Assert.Contains("/jobs/other", await node.ReadAsync("/search?q=Customer-7"), StringComparison.Ordinal);
        Assert.Contains("/jobs/other", await node.ReadAsync("/search?q=anna"), StringComparison.Ordinal);
        Assert.Contains("/jobs/other", await node.ReadAsync("/search?q=reminder-9"), StringComparison.Ordinal);
        Assert.DoesNotContain("/jobs/other", await node.ReadAsync("/search?q=bert"), StringComparison.Ordinal);

        // This text is in both the key and the payload.
        Assert.Equal(1, (await node.ReadAsync("/search?q=mer-77")).AsSpan().Count("/jobs/other"));
    }

    [Fact]
    public async Task A_worker_links_to_the_jobs_it_ran()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var working = Task.WhenAll(Array.ConvertAll(["printer 7", "printer 8"], name => new JobWorker(
            new JobWorkerOptions { Endpoints = [node.Endpoint], Queues = [name[^1..]], Name = name },
            static (_, _) => ValueTask.FromResult(JobResult.Success())).RunAsync(stop.Token)));
        await node.Client.SubmitAsync(new JobRequest { Id = "seven", Type = "t", Queue = "7" }, Stop);
        await node.Client.SubmitAsync(new JobRequest { Id = "eight", Type = "t", Queue = "8" }, Stop);
        foreach (var id in new[] { "seven", "eight" })
        {
            await Raft.Eventually.HoldsAsync(
                async () => (await node.Client.GetAsync(id, Stop)).State == JobState.Succeeded, "the job is done");
        }

        var link = DashboardNode.LinksOf(await node.ReadAsync("/workers")).First(
            static link => link.Contains("worker=printer%207", StringComparison.Ordinal));
        var jobs = await node.ReadAsync(link);
        await stop.CancelAsync();
        await working;

        Assert.Contains("/jobs/seven", jobs, StringComparison.Ordinal);
        Assert.DoesNotContain("/jobs/eight", jobs, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/sched", "/sched")]
    [InlineData("/tools/sched/", "/tools/sched")]
    [InlineData("//evil.example", "")]
    public async Task The_dashboard_works_under_a_proxy_path_prefix(string path, string root)
    {
        var (_, _, html) = await node.AskAsync(HttpMethod.Get, "/schedules", [("X-Forwarded-Prefix", path)]);

        string[] links = [.. DashboardNode.LinksOf(html).Where(static link => link.StartsWith('/'))];
        Assert.NotEmpty(links);
        Assert.All(links, link => Assert.StartsWith($"{root}/", link, StringComparison.Ordinal));
        Assert.DoesNotContain("evil", html, StringComparison.Ordinal);
    }
}
