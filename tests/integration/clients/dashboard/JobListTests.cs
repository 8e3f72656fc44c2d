using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>The Jobs view without its script: tabs, filters, error groups and bulk actions.</summary>
public sealed partial class JobListTests(DashboardNode node) : IClassFixture<DashboardNode>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_tab_counts_and_lists_the_jobs_that_match_the_filter()
    {
        var job = new JobRequest
        {
            Type = "t",
            Queue = "tabs",
            Key = "acme",
            Labels = new Dictionary<string, string> { ["plan"] = "a,b" },
            Payload = Encoding.UTF8.GetBytes($"<order 17>{new string('x', 5_000)}"),
        };
        await FailAsync(
            job with { Id = "tabs-dead" },
            job with { Id = "tabs-retrying", Retry = new() { Delays = [TimeSpan.FromHours(1)] } },
            job with { Id = "tabs-unknown", Delivery = Delivery.AtMostOnce });
        await node.Client.SubmitManyAsync(
            [
                job with { Id = "tabs-ready" }, job with { Id = "tabs-cancelled" },
                job with { Id = "tabs-scheduled", Delay = TimeSpan.FromDays(1) },
                job with { Id = "other", Key = "other", Labels = new Dictionary<string, string>() },
            ],
            Stop);
        await node.Client.CancelAsync("tabs-cancelled", cancellationToken: Stop);

        const string Filter = "queue=tabs&label=plan%3Da%2Cb";
        var all = await node.ReadAsync($"/jobs?{Filter}");

        MessageAssert.Has(
            DashboardNode.TextOf(all),
            "All 6 Scheduled 1 Ready 1 Running 0 Retrying 1 Succeeded 0 Dead 1 Unknown 1 Expired 0 Cancelled 1");
        Assert.Contains("<order 17>xxx", DashboardNode.TextOf(all), StringComparison.Ordinal);
        Assert.DoesNotContain(new string('x', 200), all, StringComparison.Ordinal);
        foreach (var state in (string[])["scheduled", "ready", "retrying", "dead", "unknown", "cancelled"])
        {
            var link = DashboardNode.LinksOf(all).Last(
                link => link.EndsWith($"{Filter}&state={state}", StringComparison.Ordinal));
            Assert.Equal([$"tabs-{state}"], await IdsAsync(link));
        }

        Assert.Equal(["other"], await IdsAsync("/jobs?queue=tabs&key=other"));
        Assert.Equal(["tabs-dead"], await IdsAsync("/jobs?queue=tabs&state=dead&since=1h&payload=order"));
        Assert.Empty(await IdsAsync("/jobs?queue=tabs&state=dead&until=2020-01-01"));
    }

    [Theory]
    [InlineData("state=asleep", "asleep")]
    [InlineData("since=yesterday-ish", "yesterday-ish")]
    [InlineData("label=no-value", "no-value")]
    [InlineData("queue=misspelt", "misspelt")]
    [InlineData("maybe-duplicated=true", "maybe-duplicated")]
    [InlineData("from=2026-01-01", "from")]
    [InlineData("type=first&type=second", "first, second")]
    public async Task An_invalid_filter_is_named_and_starts_no_bulk_operation(string query, string value)
    {
        var path = $"/jobs?{query}";

        Assert.Matches($"(?s)role=\"alert\">((?!</div>).)*{value}", await node.ReadAsync(path));
        var (status, _, _) = await node.AskAsync(
            HttpMethod.Post, path, [("Origin", node.Address.GetLeftPart(UriPartial.Authority))], ("do", "delete-all"));
        Assert.True(status is HttpStatusCode.Conflict or HttpStatusCode.NotFound, $"{status}");
    }

    [Theory]
    [InlineData("cancel")]
    [InlineData("delete")]
    public async Task An_irreversible_action_is_rejected_if_far_more_jobs_match_than_were_confirmed(string action)
    {
        var (job, path) = (new JobRequest { Type = "t", Queue = $"grows-{action}" }, $"/jobs?queue=grows-{action}");
        await node.Client.SubmitAsync(job, Stop);
        var count = ConfirmedCount().Match(await node.ReadAsync($"{path}&ask={action}")).Groups[1].Value;
        await node.Client.SubmitManyAsync([job, job], Stop);

        var (status, _, _) = await node.AskAsync(
            HttpMethod.Post, path, [("Origin", node.Address.GetLeftPart(UriPartial.Authority))],
            ("do", $"{action}-all"), ("count", count));

        Assert.Equal(("1", HttpStatusCode.Conflict), (count, status));
        Assert.Equal(3, (await IdsAsync($"{path}&state=ready")).Length);
        var next = await node.PressAsync(path, ("do", $"{action}-all"), ("count", "2"));
        Assert.Contains("operation=", next, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_action_on_a_selection_keeps_a_filter_with_two_labels()
    {
        var labels = new Dictionary<string, string> { ["a"] = "1", ["b"] = "2" };
        var job = new JobRequest { Type = "t", Queue = "labels", Labels = labels };
        await node.Client.SubmitManyAsync([job with { Id = "labels-gone" }, job with { Id = "labels-left" }], Stop);

        var next = await node.PressAsync(
            "/jobs?state=ready&label=a%3D1&label=b%3D2", ("do", "cancel"), ("id", "labels-gone"));

        Assert.Equal(["labels-left"], await IdsAsync(next));
    }

    [Theory]
    [InlineData("requeue")]
    [InlineData("requeue-all")]
    public async Task A_bulk_requeue_skips_unknown_jobs_unless_confirmed(string action)
    {
        var job = new JobRequest { Type = "t", Queue = action };
        var (dead, unknown) = ($"{action}-dead", $"{action}-unknown");
        await FailAsync(job with { Id = dead }, job with { Id = unknown, Delivery = Delivery.AtMostOnce });
        (string, string)[] form = [("do", action), ("id", dead), ("id", unknown)];

        var next = await node.PressAsync($"/jobs?queue={action}", form);

        await Eventually.HoldsAsync(
            async () => SkippedOne().IsMatch(DashboardNode.TextOf(await node.ReadAsync(next))), "one job is skipped");
        await ReachesAsync(dead, JobState.Ready);
        Assert.Equal(JobState.Unknown, (await node.Client.GetAsync(unknown, Stop)).State);

        await node.PressAsync($"/jobs?queue={action}", [.. form, ("double", "yes")]);
        await ReachesAsync(unknown, JobState.Ready);
    }

    [Fact]
    public async Task Actions_change_only_the_selected_jobs_or_those_of_the_tab()
    {
        var job = new JobRequest { Type = "t", Queue = "acts" };
        await FailAsync(job with { Id = "acts-retrying", Retry = new() { Delays = [TimeSpan.FromHours(1)] } });
        job = job with { Delay = TimeSpan.FromDays(1) };
        await node.Client.Admin.PutQueueAsync("acts-other", cancellationToken: Stop);
        string[] actions = ["now", "move", "delete"];
        await node.Client.SubmitManyAsync([.. actions.Append("left").Select(id => job with { Id = id })], Stop);

        foreach (var action in actions)
        {
            await node.PressAsync("/jobs", ("do", action), ("id", action), ("to", "acts-other"));
        }

        await ReachesAsync("now", JobState.Ready);
        Assert.Equal(["move"], await IdsAsync("/jobs?queue=acts-other"));
        Assert.Equal(["left"], await IdsAsync("/jobs?queue=acts&state=scheduled"));

        var cancel = await node.PressAsync("/jobs?queue=acts&state=scheduled", ("do", "cancel-all"));
        await ReachesAsync("left", JobState.Cancelled);
        Assert.Equal(["acts-retrying", "now", "left"], await IdsAsync("/jobs?queue=acts"));

        var ask = DashboardNode.LinksOf(await node.ReadAsync(cancel))
            .Single(static link => link.Contains("ask=undo-", StringComparison.Ordinal));
        Assert.Contains("value=\"undo-cancel\"", await node.ReadAsync(ask), StringComparison.Ordinal);
        await node.PressAsync(cancel, ("do", "undo-cancel"), ("change", cancel.Split("operation=")[1].Split('&')[0]));
        await ReachesAsync("left", JobState.Scheduled);
    }

    [Fact]
    public async Task Errors_that_differ_in_quoted_values_are_one_group_whose_requeue_is_not_the_main_action()
    {
        string[] values = ["'a'", "'O'Brien'", "\"b c\"", "\"\"", "`d`", "‘e’", "“f g”", "'h, i'", "«j»"];
        await FailAsync([.. values.Select(static (value, i) => new JobRequest
        {
            Id = $"row-{i}-dead", Type = "row", Queue = "csv",
            Payload = Encoding.UTF8.GetBytes($"Row {i}: {value} isn't an email address"),
        })]);

        var html = await node.ReadAsync("/jobs?queue=csv&state=errors");

        Assert.Equal("9", Assert.Single(GroupSize().Matches(DashboardNode.TextOf(html))).Groups[1].Value);
        Assert.DoesNotContain("&lt;time", html, StringComparison.Ordinal);
        Assert.Contains("ask=requeue", html, StringComparison.Ordinal);
        Assert.DoesNotContain("btn main", html, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Error_groups_continue_on_a_second_page()
    {
        await FailAsync([.. Enumerable.Range(0, Sched.Dashboard.PageContext.RowsMax + 1).Select(
            static i => new JobRequest { Id = $"paged-{i}-dead", Type = $"t{i}", Queue = "paged" })]);

        var next = DashboardNode.LinksOf(await node.ReadAsync("/jobs?queue=paged&state=errors"))
            .First(static link => link.Contains("from=", StringComparison.Ordinal));

        Assert.Single(GroupSize().Matches(DashboardNode.TextOf(await node.ReadAsync(next))));
    }

    [Fact]
    public async Task A_selected_job_that_no_longer_exists_does_not_prevent_the_requeue_of_the_others()
    {
        await FailAsync(new JobRequest { Id = "stays-dead", Type = "t", Queue = "stays" });

        await node.PressAsync("/jobs?queue=stays", ("do", "requeue"), ("id", "vanished"), ("id", "stays-dead"));

        await ReachesAsync("stays-dead", JobState.Ready);
    }

    /// <summary>Runs jobs of one queue once. The end of each job's ID says how its attempt fails.</summary>
    private async Task FailAsync(params JobRequest[] jobs)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var options = new JobWorkerOptions { Endpoints = [node.Endpoint], Queues = [jobs[0].Queue!] };
        var working = new JobWorker(options, static (job, _) => ValueTask.FromResult(job.Id.Split('-')[^1] switch
        {
            "dead" => JobResult.Fail(job.Type == "row" ? Encoding.UTF8.GetString(job.Payload.Span) : "broken"),
            "unknown" => JobResult.Release("leaving"),
            _ => JobResult.Retry("not now"),
        })).RunAsync(stop.Token);
        await node.Client.SubmitManyAsync(jobs, Stop);
        var failed = new JobFilter { Queue = jobs[0].Queue, Failed = true };
        await Eventually.HoldsAsync(
            async () => (await node.Client.CountAsync(failed, cancellationToken: Stop)).Total == jobs.Length,
            "the jobs have failed");
        await stop.CancelAsync();
        await working;
    }

    private Task ReachesAsync(string id, JobState state) => Eventually.HoldsAsync(
        async () => (await node.Client.GetAsync(id, Stop)).State == state, $"{id} is {state}");

    private async Task<string[]> IdsAsync(string path) =>
        [.. SelectedId().Matches(await node.ReadAsync(path)).Select(static box => box.Groups[1].Value)];

    [GeneratedRegex("name=\"id\" value=\"([^\"]*)")]
    private static partial Regex SelectedId();

    [GeneratedRegex("name=\"count\" value=\"([^\"]*)")]
    private static partial Regex ConfirmedCount();

    [GeneratedRegex(@"Skipped 1 unknown|\b1 skipped")]
    private static partial Regex SkippedOne();

    [GeneratedRegex(@"(\d+) ×")]
    private static partial Regex GroupSize();
}
