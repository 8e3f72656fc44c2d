using System.Net;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>Names, payloads and errors are untrusted input and may contain anything.</summary>
public sealed class EscapingTests(DashboardNode node) : IClassFixture<DashboardNode>
{
    private const string Script = "<script>alert('1')</script>";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public static TheoryData<string> Names =>
    [
        Script, "a/b", "a%2Fb", "100 % + more", "..", ".", ";..", "\"quoted\" & 'more'", "Ünïcødé 🎉 名前",
        "abc\u202Etxt.exe", "?a=b#c", "--force",
    ];

    /// <summary>Schedule names must not contain a slash.</summary>
    public static TheoryData<string> ScheduleNames =>
        [.. Names.Select(static row => row.Data).Where(static name => !name.Contains('/', StringComparison.Ordinal))];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Any_job_or_queue_name_links_to_its_page(string name)
    {
        await node.Client.SubmitAsync(new JobRequest { Id = name, Type = name, Queue = name }, Stop);

        await LeadsToAsync("/queues", "/queues/", name);
        await LeadsToAsync("/jobs?state=ready", "/jobs/", name);
    }

    [Theory]
    [MemberData(nameof(ScheduleNames))]
    public async Task Any_schedule_name_links_to_its_page(string name)
    {
        var times = new ScheduleTimes { Every = ["1h"] };
        var job = new JobRequest { Type = name, Queue = name };
        await node.Client.Schedules.PutAsync(new ScheduleRequest { Name = name, Times = times, Job = job }, Stop);

        await LeadsToAsync("/schedules", "/schedules/", name);
    }

    [Fact]
    public async Task Errors_and_payloads_are_shown_as_text()
    {
        var job = new JobRequest
        {
            Id = "failing",
            Type = "t",
            Queue = "errors",
            Retry = new RetryPolicy { MaxAttempts = 1 },
            Payload = System.Text.Encoding.UTF8.GetBytes(Script + new string('x', 60_000)),
        };
        await node.Client.SubmitAsync(job, Stop);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var working = new JobWorker(
            new JobWorkerOptions { Endpoints = [node.Endpoint], Queues = ["errors"] },
            static (_, _) => ValueTask.FromResult(JobResult.Fail($"{Script}\n at a line"))).RunAsync(stop.Token);
        await Raft.Eventually.HoldsAsync(
            async () => (await node.Client.GetAsync("failing", Stop)).State == JobState.Dead, "the job has failed");
        await stop.CancelAsync();
        await working;

        var one = await node.ReadAsync("/jobs/failing");
        var list = await node.ReadAsync("/jobs");

        Assert.All([one, list], static html => Assert.DoesNotContain("<script>", html, StringComparison.Ordinal));
        Assert.Contains(Script, DashboardNode.TextOf(one), StringComparison.Ordinal);
        Assert.Contains(Script, DashboardNode.TextOf(list), StringComparison.Ordinal);
        Assert.True(one.Length < 50_000, "A large payload is shown in part.");
    }

    [Fact]
    public async Task An_encoded_payload_is_shown_as_the_name_of_its_codec()
    {
        var payload = "sched-encoded:vault:::Y2lwaGVy"u8.ToArray();
        var job = new JobRequest { Type = "t", Queue = "encoded", Payload = payload };
        await node.Client.SubmitAsync(job with { Id = "encoded" }, Stop);
        await node.Client.Schedules.PutAsync(
            new ScheduleRequest { Name = "encoded", Times = new() { Every = ["1h"] }, Job = job }, Stop);

        string[] pages = [await node.ReadAsync("/jobs/encoded"), await node.ReadAsync("/schedules/encoded")];

        Assert.All(pages, static html => Assert.Contains("(encoded with vault)", html, StringComparison.Ordinal));
        Assert.All(pages, static html => Assert.DoesNotContain("Y2lwaGVy", html, StringComparison.Ordinal));
    }

    /// <summary>
    /// Follows the links on a list page and asserts that one of them leads to a page that shows the given name.
    /// </summary>
    private Task LeadsToAsync(string list, string start, string name) => Raft.Eventually.HoldsAsync(
        async () =>
        {
            var html = await node.ReadAsync(list);
            Assert.DoesNotContain("<script>", html, StringComparison.Ordinal);
            var links = DashboardNode.LinksOf(html).Where(link => link.StartsWith(start, StringComparison.Ordinal));
            var titles = await Task.WhenAll(links.Distinct().Select(TitleOfAsync));
            return titles.Contains(name) || titles.Contains($"{name}, {name}");
        },
        $"a link of {list} leads to '{name}'");

    private async Task<string> TitleOfAsync(string address)
    {
        var (_, _, html) = await node.AskAsync(HttpMethod.Get, address);
        return WebUtility.HtmlDecode(html.Split("<title>")[1].Split(" · ")[0]);
    }
}
