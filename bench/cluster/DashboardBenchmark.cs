using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Sched.JepsenStyle;
using Sched.JepsenStyle.Demo;
using Sched.Sdk;
using Sched.Tests.Nodes;

namespace Sched.ClusterBench;

/// <summary>
/// Loads one node with many jobs, keys and schedules, and measures the response time of the dashboard's views. It finds
/// the views and their tabs by following links, so that it covers new views too.
/// </summary>
internal static partial class DashboardBenchmark
{
    private const int BudgetMs = 500;
    private const int Requests = 3;
    private const int MaxViews = 300;
    private const int JobsPerCall = 1_000;
    private const string Worked = "worked";
    private const string Batch = "import";

    // The query parameters whose values select a tab. Other values only select an object.
    private static readonly string[] TabParameters = ["state", "range", "since", "with", "of"];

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
        using var http = new HttpClient { BaseAddress = new Uri($"http://{address}") };
        var (views, slowestMs, areAllShown) = await CrawlAsync(harness, http, cancellation);
        harness.Print("dashboard", new { jobs, keys, schedules, views, slowest_median_ms = slowestMs });
        await stop.CancelAsync();
        await worker;
        return areAllShown && slowestMs <= BudgetMs;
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
                var results = await client.SubmitManyAsync(part, token);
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

    private static async Task<(int Views, long SlowestMs, bool AreAllShown)> CrawlAsync(
        HarnessRun harness, HttpClient http, CancellationToken cancellation)
    {
        var next = new Queue<string>(["/", .. Seeds]);
        var seen = next.Select(ViewOf).ToHashSet();
        var (views, slowestMs, areAllShown) = (0, 0L, true);
        for (; views < MaxViews && next.TryDequeue(out var path); views++)
        {
            var (times, status, html) = await TimeAsync(http, path, cancellation);
            harness.Print("view", new { path, status = (int)status, ms = times });

            // The budget applies to the median, because the first request of a view also compiles its code.
            slowestMs = Math.Max(slowestMs, times.Order().ElementAt(Requests / 2));
            areAllShown &= status == HttpStatusCode.OK;
            foreach (var link in Link().Matches(html).Select(static link => WebUtility.HtmlDecode(link.Groups[1].Value))
                .Where(link => !link.Contains("ask=", StringComparison.Ordinal) && seen.Add(ViewOf(link))))
            {
                next.Enqueue(link);
            }
        }

        return (views, slowestMs, areAllShown && next.Count == 0);
    }

    private static async Task<(long[] Ms, HttpStatusCode Status, string Html)> TimeAsync(
        HttpClient http, string path, CancellationToken cancellation)
    {
        var (times, status, html) = (new long[Requests], HttpStatusCode.OK, "");

        // The dashboard reuses a page for a second, so all but the last request have a URL of their own.
        var mark = path.Contains('?', StringComparison.Ordinal) ? '&' : '?';
        for (var i = 0; i < Requests; i++)
        {
            var address = new Uri(i == Requests - 1 ? path : $"{path}{mark}request{i}=", UriKind.Relative);
            var start = TimeProvider.System.GetTimestamp();
            using var response = await http.GetAsync(address, cancellation);
            times[i] = (long)TimeProvider.System.GetElapsedTime(start).TotalMilliseconds;
            status = status == HttpStatusCode.OK ? response.StatusCode : status;
            html = await response.Content.ReadAsStringAsync(cancellation);
        }

        return (times, status, html);
    }

    // Reduces a URL to its view: its route, and either its tab or the names of its other parameters. Each filter is
    // thus measured on one tab, and each tab without a filter.
    private static string ViewOf(string link)
    {
        var parts = link.Split('?', 2);
        var route = parts[0].Split('/', 3) is [_, var kind, _] ? $"/{kind}/*" : parts[0];
        string[] parameters = parts is [_, var query] ? query.Split('&') : [];
        string[] filters = [.. parameters.Select(static each => each.Split('=')[0]).Except(TabParameters)];
        return $"{route}?{string.Join('&', (filters.Length > 0 ? filters : parameters).Order(StringComparer.Ordinal))}";
    }

    [GeneratedRegex("""<a [^>]*href="(/[^"#]*)""")]
    private static partial Regex Link();
}
