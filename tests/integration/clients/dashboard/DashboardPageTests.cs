using System.Net;
using System.Text.RegularExpressions;
using Sched.Sdk;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>Checks the dashboard's pages against API responses.</summary>
public sealed partial class DashboardPageTests(DashboardNode node) : IClassFixture<DashboardNode>
{
    private const string Runbook = "https://example.org/runbook";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public static TheoryData<string> Screens =>
    [
        "/", "/jobs", "/jobs?state=errors", "/schedules", "/schedule-health", "/timeline", "/edit", "/queues",
        "/workers", "/job-types", "/?range=7d",
        "/nodes", "/access", "/search?q=a", "/search?q=a%09b",
    ];

    [Theory]
    [MemberData(nameof(Screens))]
    public async Task A_page_has_no_external_resources_or_inline_code(string path)
    {
        var html = await node.ReadAsync(path);

        Assert.All(DashboardNode.LinksOf(html), static link => Assert.Matches("^(/(?!/)|#)", link));
        Assert.DoesNotMatch("<script(?! src)|<style| style=| on[a-z]+=", html);
        Assert.Single(html.Split("<h1>").Skip(1));

        // A refresh must return the same live sections as the full page; otherwise the dashboard's script reloads the
        // page. Retry the check, because an alert may fire between the two requests and add a section.
        await Raft.Eventually.HoldsAsync(
            async () =>
            {
                var (_, _, refresh) = await node.AskAsync(HttpMethod.Get, path, [("Sched-Refresh", "1")]);
                return LivePartsOf(await node.ReadAsync(path)).SequenceEqual(LivePartsOf(refresh));
            },
            "the refresh has the same parts");
    }

    [Fact]
    public async Task An_unchanged_refresh_returns_304()
    {
        // Filter out other tests' queues, whose wait times keep changing.
        const string Path = "/queues?name=fresh";
        (string, string)[] refresh = [("Sched-Refresh", "1")];
        var tag = "";

        // The menu's counts include other tests' jobs, so they may change between two requests.
        await Raft.Eventually.HoldsAsync(
            async () =>
            {
                (_, tag, var first) = await node.AskAsync(HttpMethod.Get, Path, refresh);
                Assert.Contains("id=\"queues\" data-live", first, StringComparison.Ordinal);
                var second = await node.AskAsync(HttpMethod.Get, Path, [.. refresh, ("If-None-Match", tag)]);
                return second.Status == HttpStatusCode.NotModified;
            },
            "an unchanged page is not sent again");

        await node.Client.Admin.PutQueueAsync("fresh", cancellationToken: Stop);
        await Raft.Eventually.HoldsAsync(
            async () => (await node.AskAsync(HttpMethod.Get, Path, [.. refresh, ("If-None-Match", tag)]))
                .Html.Contains(">fresh<", StringComparison.Ordinal),
            "the page shows the new queue");
    }

    [Fact]
    public async Task Stats_match_the_API()
    {
        var job = new JobRequest { Type = "count", Queue = "counted" };
        await node.Client.SubmitManyAsync([.. Enumerable.Repeat(job, 1_234)], Stop);
        await node.Client.SubmitAsync(job with { Delay = TimeSpan.FromDays(1) }, Stop);

        var queue = (await node.Client.Admin.ListQueuesAsync(Stop)).First(static queue => queue.Name == "counted");
        var text = DashboardNode.TextOf(await node.ReadAsync("/queues/counted"));

        Assert.Equal((1_234, 1), (queue.Ready, queue.Scheduled));
        Assert.Contains("Ready 1,234 ", text, StringComparison.Ordinal);
        Assert.Contains("Due later 1 ", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_list_is_paginated()
    {
        await Task.WhenAll(Enumerable.Range(100, 150).Select(
            i => node.Client.Admin.PutQueueAsync($"many-{i}", cancellationToken: Stop)));

        var first = await node.ReadAsync("/queues?name=many-");
        var next = DashboardNode.LinksOf(first)
            .Single(static link => link.Contains("from=100", StringComparison.Ordinal));
        var second = await node.ReadAsync(next);

        Assert.Matches(@"\b1\D+100\D+150\b", DashboardNode.TextOf(first));
        Assert.Matches(@"\b101\D+150\D+150\b", DashboardNode.TextOf(second));
        Assert.Contains(">many-249<", second, StringComparison.Ordinal);
        Assert.DoesNotContain(">many-150<", second, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_list_filtered_by_batch_counts_its_jobs_and_links_to_the_batch()
    {
        const string Name = "page:1";
        await node.Client.Batches.OpenAsync(Name, cancellationToken: Stop);
        var job = new JobRequest { Batch = Name, Type = "t", Queue = "nobody" };
        await node.Client.SubmitManyAsync([job with { Id = "a" }, job with { Id = "b" }], Stop);
        await node.Client.CancelAsync($"{Name}/a", cancellationToken: Stop);

        var path = $"/jobs?batch={Uri.EscapeDataString(Name)}";
        var html = await node.ReadAsync($"{path}&state=ready");

        MessageAssert.Has(DashboardNode.TextOf(html), "All 2", "Ready 1", "Cancelled 1");
        Assert.Contains($"/jobs/{Uri.EscapeDataString($"{Name}/b")}", html, StringComparison.Ordinal);
        Assert.DoesNotContain($"/jobs/{Uri.EscapeDataString($"{Name}/a")}", html, StringComparison.Ordinal);
        Assert.Contains($"/batches/{Uri.EscapeDataString(Name)}", DashboardNode.LinksOf(html));
        Assert.Contains(
            $"/batches/{Uri.EscapeDataString(Name)}",
            DashboardNode.LinksOf(await node.ReadAsync($"/jobs/{Uri.EscapeDataString($"{Name}/a")}")));
    }

    [Fact]
    public async Task A_schedule_links_to_the_jobs_of_its_recent_runs()
    {
        var schedule = new ScheduleRequest
        {
            Name = "looked-at",
            Times = ScheduleTimes.Daily(new TimeOnly(2, 30)),
            Job = new JobRequest { Type = "t", Queue = "nobody" },
            Runbook = Runbook,
        };
        await node.Client.Schedules.PutAsync(schedule, Stop);
        var run = await node.Client.Schedules.TriggerAsync("looked-at", cancellationToken: Stop);

        var html = await node.ReadAsync("/schedules/looked-at");

        Assert.Contains($"href=\"/jobs/{Uri.EscapeDataString(run.Id)}\"", html, StringComparison.Ordinal);
        Assert.Contains($"href=\"{Runbook}\"", html, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_runbook_is_a_link_only_if_it_is_a_URL()
    {
        var job = new JobRequest { Id = "with-link", Type = "t", Queue = "nobody", Runbook = Runbook };
        JobRequest[] jobs = [job, job with { Id = "with-text", Runbook = "javascript:alert(1)" }];
        await node.Client.SubmitManyAsync(jobs, Stop);

        Assert.Contains($"href=\"{Runbook}\"", await node.ReadAsync("/jobs/with-link"), StringComparison.Ordinal);
        var html = await node.ReadAsync("/jobs/with-text");
        Assert.DoesNotContain("href=\"javascript", html, StringComparison.Ordinal);
        Assert.Contains("javascript:alert(1)", html, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_job_page_shows_output_while_the_job_runs()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var end = new TaskCompletionSource();
        var options = new JobWorkerOptions { Endpoints = [node.Endpoint], Queues = ["printing"] };
        var working = new JobWorker(options, async (job, _) =>
        {
            job.Print("half <done>");
            await end.Task;
            return JobResult.Success();
        }).RunAsync(stop.Token);
        await node.Client.SubmitAsync(new JobRequest { Type = "print", Queue = "printing", Id = "printing-1" }, Stop);

        await Raft.Eventually.HoldsAsync(
            async () => DashboardNode.TextOf(await node.ReadAsync("/jobs/printing-1"))
                .Contains("Output half <done>", StringComparison.Ordinal),
            "the page shows the output");

        end.SetResult();
        await stop.CancelAsync();
        await working;
    }

    [Theory]
    [InlineData("/nothing")]
    [InlineData("/jobs/nothing")]
    [InlineData("/queues/nothing")]
    [InlineData("/schedules/nothing")]
    [InlineData("/?namespace=nothing")]
    public async Task A_missing_resource_returns_a_404_page(string path)
    {
        var (status, _, html) = await node.AskAsync(HttpMethod.Get, path);

        Assert.Equal(HttpStatusCode.NotFound, status);
        Assert.Contains("<h1>", html, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_development_node_banner_links_to_the_dashboard()
    {
        using var developers = new RunningProgram(
            Checkout.Schedd, ["--dev", "--api", $"127.0.0.1:{Ports.Hold()}"]);

        // The banner's last line contains the dashboard URL.
        var line = await developers.WaitForOutputAfterAsync("Ctrl-C");
        var address = line.Split(' ').Single(static word => word.StartsWith("http://", StringComparison.Ordinal));

        var (_, _, html) = await node.AskAsync(HttpMethod.Get, address);

        Assert.Contains("<section id=\"steps\"", html, StringComparison.Ordinal);
    }

    private static string[] LivePartsOf(string html) => [.. Live().Matches(html).Select(static part => part.Value)];

    [GeneratedRegex("id=\"[a-z]+\" data-live")]
    private static partial Regex Live();
}
