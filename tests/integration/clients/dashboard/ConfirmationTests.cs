using System.Net;
using System.Text.RegularExpressions;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>Confirmation pages, which work with plain links and forms.</summary>
public sealed partial class ConfirmationTests(DashboardNode node) : IClassFixture<DashboardNode>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task One_job_moves_to_another_queue()
    {
        await node.Client.Admin.PutQueueAsync("there", cancellationToken: Stop);
        await node.Client.SubmitAsync(new JobRequest { Id = "mover", Type = "t", Queue = "here" }, Stop);

        await AnswerAsync("/jobs/mover", "move", "Move this job to another queue?", ("to", "there"));

        Assert.Equal("there", (await node.Client.GetAsync("mover", Stop)).Queue);
    }

    [Fact]
    public async Task A_bulk_move_affects_only_the_filtered_jobs()
    {
        await node.Client.Admin.PutQueueAsync("calm", cancellationToken: Stop);
        var job = new JobRequest { Type = "t", Queue = "crowd" };
        await node.Client.SubmitManyAsync([job, job, job, job with { Type = "other" }], Stop);

        await AnswerAsync(
            "/jobs?state=ready&queue=crowd&type=t", "move", "Move 3 jobs to another queue?", ("to", "calm"));

        await Raft.Eventually.HoldsAsync(async () => await JobsInAsync("calm") == 3, "three jobs have moved");
        Assert.Equal(1, await JobsInAsync("crowd"));
    }

    [Fact]
    public async Task A_schedule_can_be_backfilled()
    {
        await node.Client.Schedules.PutAsync(
            new ScheduleRequest
            {
                Name = "daily",
                Times = ScheduleTimes.Daily(new TimeOnly(2, 30)),
                Job = new JobRequest { Type = "t", Queue = "past" },
            },
            Stop);

        var next = await AnswerAsync(
            "/schedules/daily", "backfill", "Backfill daily?",
            ("from", "2026-01-01T00:00"), ("to", "2026-01-04T00:00"), ("together", "5"));

        Assert.Contains(
            "backfill", DashboardNode.TextOf(await node.ReadAsync(next)), StringComparison.OrdinalIgnoreCase);
        await Raft.Eventually.HoldsAsync(async () => await JobsInAsync("past") == 3, "three runs have started");
    }

    [Fact]
    public async Task A_token_is_shown_once_and_revoked()
    {
        Assert.Contains(
            "This cluster requires no tokens", DashboardNode.TextOf(await node.ReadAsync("/access")),
            StringComparison.Ordinal);
        (string, string)[] own = [("Origin", node.Address.GetLeftPart(UriPartial.Authority))];

        var (status, _, html) = await node.AskAsync(
            HttpMethod.Post, "/access", own,
            ("do", "create"), ("name", "web"), ("in", "default"), ("may", "Submit"), ("may", "Read"), ("ends", "6d"));

        Assert.Equal(HttpStatusCode.OK, status);
        Assert.Contains("sched_", html, StringComparison.Ordinal);
        var list = await node.ReadAsync("/access");
        Assert.DoesNotContain("sched_", list, StringComparison.Ordinal);
        Assert.Matches(@" web ID \d+ submit, read default ", DashboardNode.TextOf(list));
        Assert.Contains("created a token for web", DashboardNode.TextOf(list), StringComparison.Ordinal);

        var token = Assert.Single((await node.Client.Tokens().ListTokensAsync(new(), cancellationToken: Stop)).Tokens);
        var question = await node.ReadAsync($"/access?ask=revoke-{token.Id}");
        await node.PressAsync(ActionOf(question), ("do", "revoke"), ("number", $"{token.Id}"));
        Assert.Empty((await node.Client.Tokens().ListTokensAsync(new(), cancellationToken: Stop)).Tokens);
    }

    private async Task<long> JobsInAsync(string queue) =>
        (await node.Client.CountAsync(new JobFilter { Queue = queue }, cancellationToken: Stop)).Total;

    /// <summary>Follows the link to a confirmation page and submits its form.</summary>
    /// <returns>The redirect URL.</returns>
    private async Task<string> AnswerAsync(
        string path, string name, string title, params (string Name, string Value)[] typed)
    {
        var link = DashboardNode.LinksOf(await node.ReadAsync(path))
            .Single(link => link.EndsWith($"ask={name}", StringComparison.Ordinal));
        var question = await node.ReadAsync(link);
        Assert.Contains(title, DashboardNode.TextOf(question), StringComparison.Ordinal);
        var button = Button().Match(question).Groups["do"].Value;
        return await node.PressAsync(ActionOf(question), [("do", button), .. typed]);
    }

    private static string ActionOf(string question) =>
        WebUtility.HtmlDecode(Action().Match(question).Groups["to"].Value);

    [GeneratedRegex("""<dialog.*?method="post" action="(?<to>[^"]*)""", RegexOptions.Singleline)]
    private static partial Regex Action();

    [GeneratedRegex("""<dialog.*name="do" value="(?<do>[^"]*)""", RegexOptions.Singleline)]
    private static partial Regex Button();
}
