using System.Text;
using Sched.JepsenStyle;
using Sched.JepsenStyle.Demo;
using Sched.Sdk;
using Sched.Tests.Nodes;

namespace Sched.ClusterBench;

/// <summary>
/// Loads one node with many jobs, keys and schedules, and measures the response time of the dashboard's views.
/// </summary>
internal static class DashboardBenchmark
{
    private const int BudgetMs = 500;
    private const int JobsPerCall = 1_000;
    private const string Worked = "worked";
    private const string Batch = "import";

    // The views that no link leads to, and the filters that must scan the most jobs.
    private static readonly string[] Seeds =
    [
        "/search?q=tenant-7", "/search?q=nothing-matches", "/jobs?key=tenant-7", "/jobs?type=nothing-matches",
        "/schedules?name=nothing-matches", $"/queues/{Worked}", "/queues/backlog", "/queues/later",
    ];

    public static async Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var jobs = harness.Options.Number("--jobs", 1_000_000, 1_000, 100_000_000);
        var keys = harness.Options.Number("--keys", 100_000, 10, 10_000_000);
        var schedules = harness.Options.Number("--schedules", 10_000, 10, 1_000_000);
        var address = $"127.0.0.1:{Ports.Hold()}";
        var cluster = await harness.StartFirstAsync(
            node => node.Settings = [.. node.Settings, "--expected-jobs", $"{jobs}", "--http", address], cancellation);
        using var client = cluster.NewClient();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var worker = new JobWorker(
            new JobWorkerOptions { Endpoints = [cluster.Endpoints[0]], Queues = [Worked], Slots = 256 },
            static (job, _) => ValueTask.FromResult(job.Type == "type-0" && job.Id.EndsWith('0')
                ? JobResult.Fail($"Row {job.Id} is invalid.")
                : JobResult.Success())).RunAsync(stop.Token);

        await client.PutAllAsync(Enumerable.Range(0, schedules).Select(NewSchedule), cancellation);
        await SubmitAsync(client, jobs, keys, cancellation);
        var crawl = await DashboardCrawler.CrawlAsync(harness, address, Seeds, cancellation);
        harness.Print("dashboard", new { jobs, keys, schedules, crawl.Views, crawl.SlowestMedianMs });
        await stop.CancelAsync();
        await worker;

        // The budget applies to the median, because the first request of a view also compiles its code.
        return crawl.AreAllShown && crawl.SlowestMedianMs <= BudgetMs;
    }

    // Nine of ten schedules are per-user digests. The others each have their own type.
    private static ScheduleRequest NewSchedule(int number) => new()
    {
        Name = $"schedule-{number}",
        Times = ScheduleTimes.Daily(new TimeOnly(number % 24, number / 24 % 60)),
        Job = new JobRequest { Type = number % 10 == 0 ? $"report-{number}" : "digest", Queue = Worked },
    };

    // Half of the jobs finish, of which a fifth are one batch. Three tenths stay ready, and two tenths are due later.
    private static async Task SubmitAsync(SchedClient client, int jobs, int keys, CancellationToken cancellation)
    {
        await client.Batches.OpenAsync(Batch, cancellationToken: cancellation);
        await Parallel.ForEachAsync(
            Enumerable.Range(0, jobs).Select(NewJob).Chunk(JobsPerCall),
            new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = cancellation },
            async (part, token) =>
            {
                var results = await client.TrySubmitManyAsync(part, token);
                if (results.FirstOrDefault(static result => result.Error is not null)?.Error is { } rejected)
                {
                    throw rejected;
                }
            });
        await client.Batches.CloseAsync(Batch, cancellation);
        while ((await client.Admin.ListQueuesAsync(cancellation))
            .Any(static queue => queue.Name == Worked && queue.Ready + queue.Running > 0))
        {
            await Task.Delay(TimeSpan.FromSeconds(1), cancellation);
        }

        JobRequest NewJob(int number)
        {
            var tenth = (int)(10L * number / jobs);
            return new JobRequest
            {
                Id = $"job-{number}",
                Type = $"type-{number / 10 % 20}",
                Queue = tenth < 5 ? Worked : tenth < 8 ? "backlog" : "later",
                Batch = tenth == 4 ? Batch : null,
                Delay = tenth < 8 ? null : TimeSpan.FromHours(2 + (number % 700)),
                Key = $"tenant-{number % keys}",
                Payload = Encoding.UTF8.GetBytes($$"""{"order":{{number}}}"""),
            };
        }
    }
}
