using System.Text;
using Google.Api;
using Sched.Sdk;
using Sched.Tests.Integration.Dashboard;
using Sched.Tests.Integration.Raft;
using Sched.V1;
using Xunit;
using JobState = Sched.Sdk.JobState;
using ScheduleTimes = Sched.Sdk.ScheduleTimes;

namespace Sched.Tests.Integration.Access;

/// <summary>
/// Plants a marker word wherever a read-only token must not see it: payloads, results, output and another namespace. No
/// response or dashboard page may contain it.
/// </summary>
public sealed class RedactionTests(AuthCluster cluster) : IClassFixture<AuthCluster>
{
    private const string Word = "kangaroo";

    private static readonly string[] Pages =
    [
        "/", "/jobs", "/jobs/done", "/jobs/waits", "/schedules", "/schedules/nightly", "/edit/nightly", "/queues",
        "/queues/q", "/workers", "/nodes", "/access", "/search?q=kang", "/?namespace=bank", "/queues?namespace=bank",
        "/jobs?state=scheduled", "/jobs?state=succeeded", "/jobs?payload=kang",
    ];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_read_only_token_never_sees_the_marker()
    {
        using var shop = cluster.Admin.InNamespace(AuthCluster.Shop);
        await FillAsync(shop);
        using var bank = cluster.Admin.InNamespace(AuthCluster.Bank);
        await bank.SubmitAsync(new JobRequest { Id = Word, Type = Word, Queue = Word }, Stop);
        var secret = await cluster.TokenAsync("reads", Role.Read);
        using var user = new HttpUser(cluster.Pages[0]);
        await user.SendAsync("/login", ("token", secret));
        using var http = new HttpClient { BaseAddress = cluster.Pages[0] };
        http.DefaultRequestHeaders.Authorization = new("Bearer", secret);

        var seen = new List<string>();
        foreach (var path in Pages)
        {
            seen.AddRange(Find(path, (await user.OpenAsync(path)).Text));
        }

        foreach (var route in PublicCalls.All.Select(
            static method => method.GetOptions()?.GetExtension(AnnotationsExtensions.Http)?.Get).OfType<string>()
            .Where(static route => route.Length > 0))
        {
            foreach (var name in (string[])["done", "nightly", "q"])
            {
                var path = $"{PathOf(route, name)}?namespace={AuthCluster.Shop}";
                using var answer = await http.GetAsync(new Uri(path, UriKind.Relative), Stop);
                seen.AddRange(Find(path, await answer.Content.ReadAsStringAsync(Stop)));
            }
        }

        Assert.Empty(seen);
        using var reader = cluster.Connect(secret);
        Assert.True((await reader.Schedules.GetAsync("nightly", Stop)).IsRedacted);
        Assert.False((await reader.Schedules.GetAsync("empty", Stop)).IsRedacted);
        Assert.False((await shop.Schedules.GetAsync("nightly", Stop)).IsRedacted);
        var error = await Assert.ThrowsAsync<JobResultException>(() => reader.GetResultAsync("done", Stop));
        Assert.True(error.Job is { State: JobState.Succeeded, IsRedacted: true });
        Assert.False((await shop.GetResultAsync("done", Stop)).IsEmpty);
        await shop.DeleteAsync("done", Stop);
        await Assert.ThrowsAsync<JobResultException>(() => shop.GetResultAsync("done", Stop));

        // Sanity check: the marker is actually stored.
        var job = await shop.GetAsync("waits", Stop);
        Assert.Contains(Word, Encoding.UTF8.GetString(job.Payload.Span), StringComparison.Ordinal);
    }

    private async Task FillAsync(SchedClient shop)
    {
        var hidden = Encoding.UTF8.GetBytes($"the {Word} jumps");
        var job = new JobRequest { Type = "t", Queue = "q", Payload = hidden };
        await shop.SubmitAsync(job with { Id = "waits", Delay = TimeSpan.FromHours(1) }, Stop);
        await shop.SubmitAsync(job with { Id = "done" }, Stop);
        var nightly = new ScheduleRequest
        {
            Name = "nightly",
            Times = new ScheduleTimes { Cron = ["0 3 * * *"] },
            Job = job,
        };
        await shop.Schedules.PutAsync(nightly with { Job = job with { Payload = "another"u8.ToArray() } }, Stop);
        await shop.Schedules.PutAsync(nightly, Stop);
        await shop.Schedules.PutAsync(nightly with { Name = "empty", Job = job with { Payload = default } }, Stop);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var options = new JobWorkerOptions
        {
            Endpoints = [.. cluster.Nodes.Nodes.Select(static node => $"http://{node.Address}")],
            Token = cluster.Nodes[0].Token,
            Namespace = AuthCluster.Shop,
            Queues = ["q"],
        };
        var worker = new JobWorker(options, (context, _) =>
        {
            context.Print(Word);
            return ValueTask.FromResult(JobResult.Success(hidden));
        });
        var running = worker.RunAsync(end.Token);
        await Eventually.HoldsAsync(
            async () => (await shop.GetAsync("done", Stop)).State == JobState.Succeeded, "the job has ended");
        await end.CancelAsync();
        await running;
    }

    private static IEnumerable<string> Find(string where, string text) =>
        text.Split('\n').Where(static line => line.Contains(Word, StringComparison.OrdinalIgnoreCase))
            .Select(line => $"{where}: {line}");

    private static string PathOf(string route, string name) => string.Join('/', route.Split('/').Select(
        part => part.StartsWith('{') ? name + part[(part.IndexOf('}', StringComparison.Ordinal) + 1)..] : part));
}
