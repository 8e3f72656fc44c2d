using System.Net;
using Sched.JepsenStyle;
using Sched.JepsenStyle.Cluster;
using Sched.JepsenStyle.Demo;
using Sched.Sdk;
using Sched.Tests.Nodes;

namespace Sched.ClusterBench.Schedules;

/// <summary>
/// Fires many hourly cron schedules in the same second on three nodes. Then measures what must still work with that
/// many schedules: the dashboard, the forecast, the metrics, a failover and a restart. The workers run in-process.
/// </summary>
internal sealed class ScheduleSpikeBenchmark(
    HarnessRun harness, LocalCluster cluster, SchedClient client, DueWorkers workers, StartTimeRecorder recorder)
{
    private const int StartBudgetMs = 15_000;
    private const int ReadBudgetMs = 2_000;
    private const long MemoryBudgetBytes = 4L << 30;

    private const int MinCreatesPerSecond = 5_000;
    private const string Queue = "digests";

    // Long enough to contain the two runs that each schedule has planned after it has fired.
    private const int ForecastMinutes = 150;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(15);

    // Long enough for two evaluations of the alerts.
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(11);

    // The filters that must scan the most schedules, and the views that the home page would link to if it responded.
    private static readonly string[] Seeds =
    [
        "/schedules", "/timeline", "/schedule-health", "/schedules/user-7", "/schedules?name=nothing-matches",
        "/search?q=nothing-matches", "/search?q=user-7", "/jobs?schedule=user-7", $"/queues/{Queue}",
    ];

    public static async Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var schedules = harness.Options.Number("--schedules", 1_000_000, 1_000, 5_000_000);
        var workers = DueWorkers.From(harness.Options, leadSecs: 15 + (schedules / MinCreatesPerSecond));
        var cluster = await harness.StartThreeAsync(
            static node => node.Settings = [.. node.Settings, "--http", node.HttpAddress], cancellation);
        var fireTime =
            DateTimeOffset.FromUnixTimeSeconds((TimeProvider.System.GetUtcNow() + workers.Lead).ToUnixTimeSeconds());
        var recorder = new StartTimeRecorder(fireTime, TimeSpan.Zero, schedules);
        using var client = cluster.NewClient();
        return await new ScheduleSpikeBenchmark(harness, cluster, client, workers, recorder).RunAsync(cancellation);
    }

    private async Task<bool> RunAsync(CancellationToken cancellation)
    {
        await CreateAsync(cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task[] running =
        [
            .. workers.Create(cluster.Endpoints, "default", Queue, recorder)
                .Select(worker => worker.RunAsync(stop.Token)),
        ];
        try
        {
            // The workers stay until the end, so that a run that is repeated after the failover or restart counts.
            return await FireAsync(cancellation) & await WaitForPlansAsync(cancellation) & await ReadAsync(cancellation)
                & await IdleAsync(cancellation) & await RecoverAsync(cancellation);
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(running);
        }
    }

    private async Task CreateAsync(CancellationToken cancellation)
    {
        var times = new ScheduleTimes { Cron = [$"{recorder.First.Second} {recorder.First.Minute} * * * *"] };
        var start = TimeProvider.System.GetTimestamp();
        await client.PutAllAsync(Enumerable.Range(0, recorder.Jobs).Select(NewSchedule), cancellation);
        var left = recorder.First - TimeProvider.System.GetUtcNow();
        if (left <= TimeSpan.Zero)
        {
            throw new UsageException(
                $"{recorder.Jobs:N0} schedules were not created before their fire time: raise --lead-secs.");
        }

        harness.Print("create", new
        {
            schedules = recorder.Jobs,
            per_s = Math.Round(recorder.Jobs / TimeProvider.System.GetElapsedTime(start).TotalSeconds),
            fires_in_s = Math.Round(left.TotalSeconds, 1),
        });

        ScheduleRequest NewSchedule(int number) => new()
        {
            Name = $"user-{number}",
            Times = times,
            Job = new JobRequest { Type = "digest", Queue = Queue, Payload = StartTimeRecorder.PayloadOf(number) },
        };
    }

    private async Task<bool> FireAsync(CancellationToken cancellation)
    {
        var nodes = await ListNodeProcessesAsync(cancellation);
        await ProbeAsync(() => TimeProvider.System.GetUtcNow() >= recorder.First - Pause, cancellation);
        await recorder.WaitUntilDueAsync(cancellation);
        var cpu = new CpuShares([.. nodes, Environment.ProcessId]);
        var end = recorder.First + workers.Limit;
        var submitsUs = await ProbeAsync(
            () => recorder.Accepted == recorder.Jobs || TimeProvider.System.GetUtcNow() > end, cancellation);
        var runUs = cpu.MicrosecondsPer(recorder.Jobs);
        harness.Print("fire", new
        {
            start_p50_ms = recorder.StartMs(50),
            start_p99_ms = recorder.StartMs(99),
            start_max_ms = recorder.StartMs(100),
            done_max_ms = recorder.DoneMs(100),
            not_done = recorder.Jobs - recorder.Accepted,
            run_us = runUs,
            submit_p50_ms = Percentile.Ms(submitsUs, 50),
            submit_max_ms = Percentile.Ms(submitsUs, 100),
        });
        return recorder.IsWhole && recorder.StartMs(100) <= StartBudgetMs;
    }

    private async Task<bool> WaitForPlansAsync(CancellationToken cancellation)
    {
        var end = TimeProvider.System.GetUtcNow() + workers.Limit;
        var isPlanned = await IsPlannedAsync(cancellation);
        for (; !isPlanned && TimeProvider.System.GetUtcNow() < end; isPlanned = await IsPlannedAsync(cancellation))
        {
            await Task.Delay(Pause, cancellation);
        }

        var elapsed = TimeProvider.System.GetUtcNow() - recorder.First;
        harness.Print("plan", new { isPlanned, after_s = Math.Round(elapsed.TotalSeconds, 1) });
        return isPlanned;
    }

    private async Task<bool> ReadAsync(CancellationToken cancellation)
    {
        var leader = await cluster.FindLeaderAsync(cancellation);
        using var http = new HttpClient { BaseAddress = new($"http://{leader.HttpAddress}"), Timeout = ReadTimeout };
        var metricsMs = await TimeAsync(
            async () => (await DashboardCrawler.GetAsync(http, "/metrics", cancellation)).Status == HttpStatusCode.OK);
        var forecastMs = await TimeAsync(async () =>
        {
            using var forecast = new RunningProgram(Checkout.Schedctl, ["forecast"], cluster.Endpoints[0]);
            return (await forecast.EndAsync()).ExitCode == 0;
        });
        var crawl = await DashboardCrawler.CrawlAsync(harness, leader.HttpAddress, Seeds, cancellation);
        harness.Print(
            "read", new { crawl.Views, crawl.AreAllShown, slowest_view_ms = crawl.SlowestMs, forecastMs, metricsMs });
        return crawl is { AreAllShown: true, SlowestMs: <= ReadBudgetMs }
            && forecastMs <= ReadBudgetMs && metricsMs <= ReadBudgetMs;
    }

    private async Task<bool> IdleAsync(CancellationToken cancellation)
    {
        var nodes = await ListNodeProcessesAsync(cancellation);
        var cpu = new CpuShares(nodes);
        var end = TimeProvider.System.GetUtcNow() + IdleTime;
        var submitsUs = await ProbeAsync(() => TimeProvider.System.GetUtcNow() > end, cancellation);
        var peakBytes = Array.ConvertAll(nodes, ProcessMemory.PeakOf);
        harness.Print("idle", new
        {
            submit_p50_ms = Percentile.Ms(submitsUs, 50),
            submit_max_ms = Percentile.Ms(submitsUs, 100),
            cpu_percent = cpu.PercentOfACore(),
            peak_memory_mb = peakBytes.Select(static bytes => bytes >> 20),
        });
        return peakBytes.Max() <= MemoryBudgetBytes;
    }

    private async Task<bool> RecoverAsync(CancellationToken cancellation)
    {
        var failover = await cluster.ReplaceAsync(await cluster.FindLeaderAsync(cancellation), cancellation);
        var isPlanned = await IsPlannedAsync(cancellation);
        await Task.WhenAll(cluster.Nodes.Select(static node => node.KillAsync()));
        var restart = await cluster.RestartAllAsync(cancellation);
        isPlanned &= await IsPlannedAsync(cancellation);
        harness.Print("recover", new
        {
            failover_ms = Math.Round(failover.TotalMilliseconds),
            restart_s = Math.Round(restart.TotalSeconds, 1),
            isPlanned,
            recorder.Doubles,
            recorder.Early,
        });
        return isPlanned && recorder.Doubles == 0;
    }

    // Submits one job after another, which is due long after the run. Returns the sorted latencies.
    private async Task<long[]> ProbeAsync(Func<bool> isDone, CancellationToken cancellation)
    {
        var timesUs = new List<long>();
        while (!isDone())
        {
            var start = TimeProvider.System.GetTimestamp();
            await client.SubmitAsync(
                new JobRequest { Type = "noop", Queue = "probes", Delay = TimeSpan.FromDays(2) }, cancellation);
            timesUs.Add((long)TimeProvider.System.GetElapsedTime(start).TotalMicroseconds);
            await Task.Delay(ProbeInterval, cancellation);
        }

        return [.. timesUs.Order()];
    }

    // Whether every schedule has its next two runs, and no more. The probes are due later.
    private async Task<bool> IsPlannedAsync(CancellationToken cancellation)
    {
        using var channel = RawChannel.Open(await RawChannel.FindLeaderAsync(cluster.Endpoints, cancellation));
        var forecast = await new V1.QueueService.QueueServiceClient(channel).GetForecastAsync(
            new V1.GetForecastRequest { Minutes = ForecastMinutes }, cancellationToken: cancellation);
        return forecast.Due.Sum() == 2L * recorder.Jobs;
    }

    // The leader comes first.
    private async Task<int[]> ListNodeProcessesAsync(CancellationToken cancellation)
    {
        var leader = await cluster.FindLeaderAsync(cancellation);
        return [.. cluster.Nodes.OrderBy(node => node != leader).Select(static node => node.ProcessId)];
    }

    // Returns null if the action fails.
    private static async Task<long?> TimeAsync(Func<Task<bool>> action)
    {
        var start = TimeProvider.System.GetTimestamp();
        return await action() ? (long)TimeProvider.System.GetElapsedTime(start).TotalMilliseconds : null;
    }
}
