using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using Sched.JepsenStyle;
using Sched.JepsenStyle.Cluster;
using Sched.JepsenStyle.Durability;
using Sched.Sdk;

namespace Sched.ClusterBench;

/// <summary>
/// Simulates a year in the life of a small cluster. For each simulated day, the nodes restart with their clocks one day
/// ahead, then run some new jobs, a schedule, and a job submitted the day before. On two of the days the clocks are
/// skewed, and on three the node addresses change. Disk usage, memory and startup time must stay close to the values of
/// the first week.
/// </summary>
internal sealed class YearSoakTest(HarnessRun harness, LocalCluster cluster, int days) : IDisposable
{
    private const int DaysPerWeek = 7;
    private const int JobsPerDay = 50;
    private const int JobsPerSecond = 50;
    private const double MaxGrowth = 1.5;

    // Startup time may grow more than the other metrics, because it includes an election, whose duration is random.
    private const double MaxStartGrowth = 2;

    // Each time the cluster starts, one job is submitted to this queue with a one-day delay.
    private const string DailyQueue = "later";

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan Lead = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly SchedClient _client = cluster.NewClient();
    private readonly DueLoad _load =
        new(cluster.Endpoints, new DueWorkers { Lead = Lead, Workers = 1, Limit = Timeout });
    private readonly List<ResourceUsage> _stats = [];
    private int _lost;
    private int _doubled;
    private int _early;

    public static async Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var days = harness.Options.Number("--days", 365, 2 * DaysPerWeek, 3_650);
        var cluster = await harness.StartThreeAsync(cancellation);
        using var year = new YearSoakTest(harness, cluster, days);
        return await year.RunAsync(cancellation);
    }

    public void Dispose() => _client.Dispose();

    private async Task<bool> RunAsync(CancellationToken cancellation)
    {
        // Fire at a time of day 12 hours from now, so that every occurrence falls while the nodes are down.
        var nightly = TimeOnly.FromDateTime(DateTime.UtcNow + (Day / 2));
        var schedule = new ScheduleRequest
        {
            Name = "nightly",
            Times = ScheduleTimes.Daily(nightly),
            Job = new JobRequest { Type = "nightly", Queue = DailyQueue },
        };
        await _client.Schedules.PutAsync(schedule, cancellationToken: cancellation);
        foreach (var node in cluster.Nodes)
        {
            node.InjectFault("SCHED_TEST_CLOCK", ClockOf(node));
        }

        for (var day = 1; day <= days; day++)
        {
            await PlayAsync(day, cancellation);
            if (day % DaysPerWeek == 0 || day == days)
            {
                Print(day, Middle(_stats.TakeLast(DaysPerWeek)));
            }
        }

        var (first, last) = (Middle(_stats.Take(DaysPerWeek)), Middle(_stats.TakeLast(DaysPerWeek)));
        return _lost + _doubled + _early == 0
            && last.DiskMb <= first.DiskMb * MaxGrowth
            && last.MemoryMb <= first.MemoryMb * MaxGrowth
            && last.StartS <= first.StartS * MaxStartGrowth;
    }

    private async Task PlayAsync(int day, CancellationToken cancellation)
    {
        await Task.WhenAll(cluster.Nodes.Select(static node => node.StopAsync()));
        if (day == days / 5 || day == days / 2 || day == days * 4 / 5)
        {
            foreach (var node in cluster.Nodes)
            {
                node.Move();
            }
        }

        var today = day * Day;
        SetClocks(today);
        if (day == days * 2 / 3)
        {
            SetClock(cluster.Nodes[0], today + Hour);
        }

        var start = await cluster.RestartAllAsync(cancellation);
        await ConfirmAsync(today, cancellation);
        if (day == days / 3)
        {
            SetClocks(today + Hour);
            await ConfirmAsync(today + Hour, cancellation);
            SetClocks(today);
            await ConfirmAsync(today, cancellation);
        }

        await WorkAsync(day, cancellation);
        _stats.Add(new ResourceUsage(
            cluster.Nodes.Sum(static node => TemporaryDirectory.SizeOf(node.Directory)) >> 20,
            cluster.Nodes.Sum(static node => ProcessMemory.Of(node.ProcessId).Anonymous) >> 20,
            start.TotalSeconds));
    }

    /// <summary>
    /// Accepts the new cluster time once the nodes agree on it, as an operator would after a long outage.
    /// </summary>
    private async Task ConfirmAsync(TimeSpan ahead, CancellationToken cancellation)
    {
        var isConfirmed = await Eventually.HoldsAsync(
            async () =>
            {
                try
                {
                    var now = Timestamp.FromDateTimeOffset(TimeProvider.System.GetUtcNow() + ahead);
                    await _client.Cluster().AcceptTimeAsync(new() { Clock = now }, cancellationToken: cancellation);
                    return true;
                }
                catch (SchedException e) when (e.Reason == ErrorReasons.NoClockQuorum)
                {
                    return false;
                }
            },
            Timeout);
        if (!isConfirmed)
        {
            throw new InvalidOperationException($"The nodes do not agree on the time of day {ahead.TotalDays:0.##}.");
        }
    }

    private async Task WorkAsync(int day, CancellationToken cancellation)
    {
        // Expect one schedule run each day and, from the second day on, also the delayed job submitted the day before.
        var (starts, expected) = (0, day == 1 ? 1 : 2);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var worker = new JobWorker(
            new JobWorkerOptions { Endpoints = cluster.Endpoints, Queues = [DailyQueue] },
            (_, _) =>
            {
                Interlocked.Increment(ref starts);
                return ValueTask.FromResult(JobResult.Success());
            }).RunAsync(stop.Token);

        _load.ClocksAhead = day * Day;
        var recorder = await _load.SubmitAsync(JobsPerDay, JobsPerSecond, cancellation);
        await _load.WorkAsync(recorder, cancellation);
        await Eventually.HoldsAsync(() => Volatile.Read(ref starts) >= expected, Timeout);
        await stop.CancelAsync();
        await worker;
        _lost += recorder.Jobs - recorder.Accepted + Math.Max(0, expected - starts);
        _doubled += recorder.Doubles;
        _early += recorder.Early + Math.Max(0, starts - expected);
    }

    private void Print(int day, ResourceUsage week) => harness.Print("year", new
    {
        day,
        disk_mb = week.DiskMb,
        memory_mb = week.MemoryMb,
        start_s = Math.Round(week.StartS, 2),
        lost = _lost,
        doubled = _doubled,
        early = _early,
    });

    private void SetClocks(TimeSpan ahead)
    {
        foreach (var node in cluster.Nodes)
        {
            SetClock(node, ahead);
        }
    }

    // Replaces the file atomically, because the node polls it.
    private static void SetClock(LocalNode node, TimeSpan ahead)
    {
        File.WriteAllText(ClockOf(node) + ".new", ahead.TotalSeconds.ToString(CultureInfo.InvariantCulture));
        File.Move(ClockOf(node) + ".new", ClockOf(node), overwrite: true);
    }

    private static string ClockOf(LocalNode node) => node.Directory + ".clock";

    private static ResourceUsage Middle(IEnumerable<ResourceUsage> week)
    {
        ResourceUsage[] all = [.. week];
        return new ResourceUsage(Of(static it => it.DiskMb), Of(static it => it.MemoryMb), Of(static it => it.StartS));

        double Of(Func<ResourceUsage, double> stats) => all.Select(stats).Order().ElementAt(all.Length / 2);
    }

    /// <param name="DiskMb">Total size of the data directories.</param>
    /// <param name="MemoryMb">Total anonymous memory of the nodes.</param>
    /// <param name="StartS">Seconds from the start of the nodes to the first acknowledged submit.</param>
    private readonly record struct ResourceUsage(double DiskMb, double MemoryMb, double StartS);
}
