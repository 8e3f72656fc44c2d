using System.Globalization;
using System.Text.RegularExpressions;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>
/// Checks the dashboard's stats while jobs run. Each value changes monotonically, so the displayed value must lie
/// between the values read from the API before and after.
/// </summary>
public sealed class StatsTests(DashboardNode node) : IClassFixture<DashboardNode>
{
    private const int Jobs = 300;
    private const int JobsPerSecond = 100;
    private const string Space = "tenants";

    private static readonly (string Path, string Stats, Func<QueueInfo, long> Of)[] Shown =
    [
        ("/", @"Ready jobs ([\d,]+)", static queue => queue.Ready),
        ("/", @"([\d,]+) in the last day", static queue => queue.Total.Started),
        ("/", @"drained ([\d,]+)", static queue => queue.Ready),
        ("/queues", @"drained .*? ([\d,]+) oldest", static queue => queue.Ready),
        ("/queues/drained", @"Ready ([\d,]+)", static queue => queue.Ready),
        ("/queues/drained", @"([\d,]+) dead job", static queue => queue.Dead),
        ("/jobs", @"Dead ([\d,]+)", static queue => queue.Dead),
        ("/jobs", @"Ready ([\d,]+)", static queue => queue.Ready),
    ];

    private int _reads;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_stat_lies_between_the_API_values_before_and_after()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        JobRequest[] jobs =
        [
            .. Enumerable.Range(0, Jobs).Select(static i => new JobRequest
            {
                Type = i % 2 == 0 ? "good" : "bad", Queue = "drained",
            }),
        ];
        var limits = new QueueLimits { Rate = new RateLimit { Count = JobsPerSecond } };
        await node.Client.Admin.PutQueueAsync("drained", new QueuePolicy { Limits = limits }, Stop);
        await node.Client.SubmitManyAsync(jobs, Stop);
        var options = new JobWorkerOptions { Endpoints = [node.Endpoint], Queues = ["drained"] };
        var working = new JobWorker(options, static (job, _) => ValueTask.FromResult(
            job.Type == "bad" ? JobResult.Fail("broken") : JobResult.Success())).RunAsync(stop.Token);

        while ((await QueueAsync()) is { Ready: > 0 } or { Leased: > 0 })
        {
            foreach (var stats in Shown)
            {
                await CheckAsync(stats);
            }
        }

        Assert.Equal(Jobs / 2, (await QueueAsync()).Failed);
        foreach (var stats in Shown)
        {
            await CheckAsync(stats);
        }

        await stop.CancelAsync();
        await working;
    }

    [Fact]
    public async Task Slots_keys_and_failures_match_the_API_with_slow_handlers_and_prefetch()
    {
        // Use a namespace of its own, because the overview sums up all queues.
        await new V1.QueueService.QueueServiceClient(node.Client.Invoker)
            .PutNamespaceAsync(new() { Name = Space }, cancellationToken: Stop);
        var client = node.Client.InNamespace(Space);
        var limits = new QueueLimits { KeyRate = new RateLimit { Count = 1, Period = TimeSpan.FromHours(1) } };
        await client.Admin.PutQueueAsync("sync", new QueuePolicy { Limits = limits }, Stop);
        await client.SubmitManyAsync(
            [
                .. Enumerable.Repeat(new JobRequest { Type = "quick", Queue = "sync", Key = "acme" }, 6),
                .. Enumerable.Repeat(new JobRequest { Type = "dead", Queue = "import" }, 3),
                .. Enumerable.Repeat(new JobRequest { Type = "retry", Queue = "import" }, 2),
                .. Enumerable.Repeat(new JobRequest { Type = "quick", Queue = "import" }, 300),
            ],
            Stop);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var finish = new TaskCompletionSource();
        var options = new JobWorkerOptions
        {
            Endpoints = [node.Endpoint],
            Namespace = Space,
            Queues = ["import", "sync"],
            Slots = 4,
        };
        var working = new JobWorker(options, async (job, _) =>
        {
            await (job.Type == "slow" ? finish.Task : Task.CompletedTask);
            return job.Type == "dead" ? JobResult.Fail("broken")
                : job.Type == "retry" ? JobResult.Retry(TimeSpan.FromHours(1), "busy")
                : JobResult.Success();
        }).RunAsync(stop.Token);
        await Raft.Eventually.HoldsAsync(
            async () => await ImportAsync() is { Succeeded: 300, Dead: 3, Retrying: 2 }, "the quick jobs have run");
        await Raft.Eventually.HoldsAsync(
            async () => (await node.AskAsync(HttpMethod.Get, $"/workers?namespace={Space}"))
                .Html.Contains(">3 dead<", StringComparison.Ordinal),
            "the menu counts only the dead jobs");

        // The quick jobs have widened the prefetch window. The worker prefetches the slow jobs, and then releases them.
        await client.SubmitManyAsync(
            [.. Enumerable.Repeat(new JobRequest { Type = "slow", Queue = "import", Key = "globex" }, 400)], Stop);
        await Raft.Eventually.HoldsAsync(async () => (await ImportAsync()).Running == 4, "all slots are in use");

        // A grant or a release between the reads of one page can make it show too few running jobs, never too many.
        Assert.DoesNotMatch(@"Running ([5-9]|\d\d)|globex \d+ ([5-9]|\d\d)", await TextAsync("/queues/import"));
        Assert.Matches("Slots in use [0-4] of 4 ", await TextAsync("/"));
        await Raft.Eventually.HoldsAsync(
            async () => await ImportAsync() is { Ready: 396, Running: 4 }, "the prefetched jobs are released");

        Assert.Matches("3 dead jobs.* 2 retrying jobs.* globex 396 4 ", await TextAsync("/queues/import"));
        Assert.Matches("Running 4 of 4 slots", await TextAsync("/queues/import"));
        Assert.Matches("Slots in use 4 of 4 ", await TextAsync("/"));
        Assert.Matches(@"Ready jobs 401 5 held back.* import 396 4 2 3 ", await TextAsync("/"));
        Assert.Matches("'acme'.* 1 in 1h per key.* acme 5 0 .* rate limit", await TextAsync("/queues/sync"));
        Assert.Matches("sync 5 0 .* rate limit", await TextAsync("/search", "&q=acme"));
        finish.SetResult();
        await stop.CancelAsync();
        await working;

        async Task<QueueInfo> ImportAsync() => (await client.Admin.FindQueuesAsync("import", Stop)).Single();
    }

    private async Task<string> TextAsync(string path, string query = "") =>
        DashboardNode.TextOf(await node.ReadAsync($"{path}?namespace={Space}&read={_reads++}{query}"));

    private async Task CheckAsync((string Path, string Stats, Func<QueueInfo, long> Of) shown)
    {
        var before = shown.Of(await QueueAsync());

        // Use a unique URL to bypass the node's one-second page cache.
        var text = DashboardNode.TextOf(await node.ReadAsync($"{shown.Path}?read{_reads++}="));
        var after = shown.Of(await QueueAsync());

        var stats = Regex.Match(text, shown.Stats) is { Success: true } match
            ? long.Parse(match.Groups[1].Value, NumberStyles.AllowThousands, CultureInfo.InvariantCulture)
            : 0;
        Assert.True(
            stats >= Math.Min(before, after) && stats <= Math.Max(before, after),
            $"{shown.Path} shows {stats} for '{shown.Stats}', and the API {before} before and {after} after.");
    }

    private async Task<QueueInfo> QueueAsync() => (await node.Client.Admin.FindQueuesAsync("drained", Stop)).Single();
}
