using System.Text.Json;
using System.Text.RegularExpressions;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Metrics;

/// <summary>
/// Tests the rules and the Grafana dashboard in <c>deploy</c>, and the queries of the monitoring guide, against a real
/// Prometheus and three nodes.
/// </summary>
public sealed partial class PrometheusTests
{
    private const int JobsPerSecond = 10;
    private const int Jobs = 1_200;
    private const string ErrorRatio = "Fraction of submissions that fail";

    // The expected range of each panel query, of each query in the guide, and, without its threshold, of each rule that
    // this test does not fire. Two of ten jobs per second fail permanently, and one job waits in the queue 'lonely'
    // with no worker. The panels ignore the queue 'fragile', which has only two jobs.
    private static readonly Dictionary<string, (double Min, double Max)> Sizes = new()
    {
        ["Nodes"] = (3, 3),
        ["Leaders"] = (1, 1),
        ["Alerts"] = (0, 9),
        ["Late schedules"] = (0, 0),
        ["Unfinished jobs"] = (1, Jobs),
        ["Longest wait"] = (1, 300),
        ["Finished jobs succeeded"] = (4, 14),
        ["Finished jobs dead"] = (1, 4),
        ["Finished jobs expired"] = (0, 0),
        ["Failed attempts"] = (0.1, 0.3),
        ["Start latency (p95)"] = (0, 20),
        ["Run duration (p95)"] = (0, 20),
        ["Jobs by state"] = (0, Jobs),
        ["Oldest ready job"] = (0, 300),
        ["Time since the last success"] = (0, 60),
        ["Free disk"] = (1e6, 1e15),
        ["Submitted jobs"] = (0, Jobs),
        ["Fsync latency (p99)"] = (1e-6, 20),
        ["Commit latency (p99)"] = (1e-6, 20),
        ["Apply latency (p99)"] = (1e-6, 20),
        ["Replication lag"] = (0, Jobs),
        ["Members configured"] = (3, 3),
        ["Members reachable"] = (3, 3),
        ["Leader changes"] = (0, 100),
        ["Log size"] = (1, 1e10),
        ["Checkpoint and backup age checkpoint"] = (0, 600),
        ["Checkpoint and backup age backup"] = (0, 600),
        ["Checkpoint and backup age continuous backup"] = (0, 120),
        ["Request rate"] = (0, Jobs),
        ["Request errors"] = (0, Jobs),
        ["Submission latency (p99)"] = (1e-6, 20),
        ["Worker connections"] = (0, 1),
        ["CPU"] = (1e-4, 100),
        ["Garbage collections"] = (0, 1_000),
        ["Memory {{instance}} resident"] = (1e7, 1e10),
        ["Memory {{instance}} unreclaimable"] = (1e7, 1e13),
        ["Memory {{instance}} limit"] = (1e8, 1e13),
        ["GC pauses"] = (0, 1),
        ["Allocation rate"] = (1, 1e10),
        ["Open files"] = (10, 10_000),
        ["Uptime"] = (1, 600),
        ["Submissions per second"] = (1, 20),
        [ErrorRatio] = (0, 0.9),
        ["p99 submission latency in seconds"] = (1e-6, 20),
        ["SchedFrequentLeaderChanges"] = (0, 100),
        ["SchedQueueBacklog"] = (0, 300),
        ["SchedBackupOld"] = (0, 600),

        // Accept any value: other processes share the disk, so a one-day forecast from a minute of data is arbitrary.
        ["SchedDiskFillingUp"] = (double.MinValue, double.MaxValue),
    };

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Queries_stay_in_range_across_leader_changes_and_each_failure_fires_its_rule()
    {
        using var cluster = new ScheddCluster(3) { ServesHttp = true };
        var (first, second, third) = (cluster[0], cluster[1], cluster[2]);
        var disk = await SlowFlushShim.InstallAsync(cluster, third);
        string[] addresses = [.. cluster.Nodes.Select(static node => node.HttpAddress)];
        using var prometheus = await PrometheusServer.StartAsync(addresses);
        await cluster.BootstrapAsync();
        await cluster.LeadAsync(first.Name);
        using var stopWorker = CancellationTokenSource.CreateLinkedTokenSource(Cancelled);
        var working = NewWorker(cluster).RunAsync(stopWorker.Token);
        await SubmitAsync(first);
        using var stopClient = new CancellationTokenSource();
        var submitting = KeepSubmittingAsync(first.Api, stopClient.Token);
        await RunAsync($"schedctl backup {cluster.PathOf("sched.backup")}", first, 0);
        using var continuousBackup = new RunningProgram(
            Checkout.Schedctl, ["backup", cluster.PathOf("repository"), "--follow"], $"http://{first.Address}");
        await CheckLeaderChangesAsync(prometheus, cluster);

        await FiresAsync(prometheus, $"alertname='SchedDiskSlow', sched_node='{third.Name}'", disk.SlowDown);
        await Eventually.HoldsAsync(
            async () => await prometheus.QueryAsync("sched_alerts{kind='DISK_HUNG'}") is [], "no disk counts as hung");
        disk.Recover();
        await FiresAsync(prometheus, "alertname='SchedNodeDown'", second.Process.Kill);
        await CheckCommandsAsync(prometheus, first);
        await stopWorker.CancelAsync();
        await working;

        await FiresAsync(prometheus, "alertname='SchedNoLeader', severity='critical'", third.Process.Kill);
        await WaitForAlertAsync(prometheus, "alertname='SchedSubmissionsFailing'");
        await CheckAsync(prometheus, ErrorRatio, GuideQueries()[ErrorRatio], (0.05, 1));
        await stopClient.CancelAsync();
        await submitting;
        await FiresAsync(prometheus, "alertname='SchedClusterDown', severity='critical'", first.Process.Kill);
    }

    /// <summary>Moves leadership from the first node to the second and back.</summary>
    private static async Task CheckLeaderChangesAsync(PrometheusServer prometheus, ScheddCluster cluster)
    {
        const string Dead = "alertname='SchedJobsDead', sched_namespace='default', queue='fragile'";
        var (first, second) = (cluster[0], cluster[1]);
        await first.Api.SubmitAsync(new V1.JobSpec { Type = "good", Queue = "fragile" });
        await Eventually.HoldsAsync(
            async () => await prometheus.QueryAsync("sum(queue:sched_attempts_started_total:max)")
                is [> 16 * JobsPerSecond],
            "the jobs fill the window");
        await CheckQueriesAsync(prometheus);

        // The new leader's first sample already includes the dead job.
        Assert.Empty(await prometheus.QueryAsync($"ALERTS{{{Dead}}}"));
        await prometheus.SuspendDuringAsync(async () =>
        {
            await cluster.LeadAsync(second.Name);
            await second.Api.SubmitAsync(new V1.JobSpec { Id = "dies", Type = "bad", Queue = "fragile" });
            await Eventually.HoldsAsync(
                async () => (await second.Api.GetAsync("dies")).State == V1.JobState.Dead, "the job is dead");
        });
        await WaitForAlertAsync(prometheus, Dead);
        await Eventually.PassesAsync(TimeSpan.FromSeconds(4));
        await CheckQueriesAsync(prometheus);

        // The first node's counters now jump by the work done under the second, which must not be counted twice.
        await cluster.LeadAsync(first.Name);
        await Eventually.PassesAsync(TimeSpan.FromSeconds(3));
        await CheckQueriesAsync(prometheus);
        var done = (await first.Api.ListNamespacesAsync()).Namespaces[0].Total.Succeeded;
        var counted = Assert.Single(
            await prometheus.QueryAsync("sum(increase(queue:sched_jobs_succeeded_total:max[5m]))"));
        Assert.InRange(counted / done, 0.6, 1.15);
    }

    private static JobWorker NewWorker(ScheddCluster cluster) => new(
        new JobWorkerOptions
        {
            Endpoints = [.. cluster.Nodes.Select(static node => $"http://{node.Address}")],
            Queues = ["mail", "fragile"],
        },
        static (job, _) => ValueTask.FromResult(job.Type == "bad" ? JobResult.Fail("bad") : JobResult.Success()));

    private static async Task SubmitAsync(ScheddNode leader)
    {
        Assert.Null(await leader.SubmitAsync("waits", "lonely"));
        Assert.Null((await leader.Api.PutOneAsync(new PutSchedule
        {
            Schedule = new ScheduleSpec
            {
                Name = "tick",
                Times = new V1.ScheduleTimes { Every = { "1s" } },
                Job = new V1.JobSpec { Type = "good", Queue = "mail" },
            },
        })).Error);
        var from = TimeProvider.System.GetUtcNow();
        var jobs = Enumerable.Range(0, Jobs).Select(number => new V1.JobSpec
        {
            Id = $"job-{number}",
            Type = number % 5 == 0 ? "bad" : "good",
            Queue = "mail",
            Due = Timestamp.FromDateTimeOffset(from.AddSeconds((double)number / JobsPerSecond)),
        });
        foreach (var some in jobs.Chunk(Jobs / 4))
        {
            var submitted = await leader.Api.SubmitManyAsync(some);
            Assert.DoesNotContain(submitted.Results, static result => result.Error is not null);
        }
    }

    /// <summary>Repeats a submission and looks up a missing job five times per second.</summary>
    private static async Task KeepSubmittingAsync(Server.Api api, CancellationToken stop)
    {
        using var pulse = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        var calls = new List<Task>();
        while (!stop.IsCancellationRequested && await pulse.WaitForNextTickAsync(Cancelled))
        {
            calls.Add(api.SubmitAsync(new V1.JobSpec { Id = "waits", Type = "t", Queue = "lonely" }));
            calls.Add(api.GetAsync("missing"));
        }

        await Assert.ThrowsAsync<RpcException>(() => Task.WhenAll(calls));
    }

    /// <summary>Checks that an alert is inactive before a fault, and fires after it.</summary>
    private static async Task FiresAsync(PrometheusServer prometheus, string labels, Action fault)
    {
        await Eventually.HoldsAsync(
            async () => await prometheus.QueryAsync($"ALERTS{{{labels}}}") is [], $"{labels} is inactive");
        fault();
        await WaitForAlertAsync(prometheus, labels);
    }

    private static Task WaitForAlertAsync(PrometheusServer prometheus, string labels) => Eventually.HoldsAsync(
        async () => await prometheus.QueryAsync($"ALERTS{{{labels}, alertstate='firing'}}") is [_, ..],
        $"{labels} fires");

    private static async Task CheckQueriesAsync(PrometheusServer prometheus)
    {
        var rules = (await prometheus.AlertsAsync())
            .Where(static rule => Sizes.ContainsKey(rule.Key))
            .Select(static rule => KeyValuePair.Create(rule.Key, Limit().Replace(rule.Value, "")));
        var queries = (await BoardAsync()).Concat(GuideQueries()).Concat(rules).ToDictionary();
        Assert.Equal(Sizes.Keys.Order(), queries.Keys.Order());
        foreach (var (name, query) in queries)
        {
            await CheckAsync(prometheus, name, query, Sizes[name]);
        }
    }

    /// <summary>
    /// Polls a query until its value is in range, because Prometheus sees a new leader only at its next scrape.
    /// </summary>
    private static async Task CheckAsync(
        PrometheusServer prometheus, string name, string query, (double Min, double Max) range)
    {
        double[] values = [];
        try
        {
            await Eventually.HoldsAsync(
                async () => (values = await prometheus.QueryAsync(query)).Length > 0
                    && values.All(value => value >= range.Min && value <= range.Max),
                name);
        }
        catch (TimeoutException)
        {
            Assert.Fail($"{name}: {query} gives [{string.Join(", ", values)}] instead of {range}.");
        }
    }

    /// <summary>Checks that the active alerts suggest working commands.</summary>
    private static async Task CheckCommandsAsync(PrometheusServer prometheus, ScheddNode node)
    {
        await WaitForAlertAsync(prometheus, "alertname='SchedAlertFiring', queue='lonely'");
        var alerts = (await prometheus.OpenAlertsAsync()).SelectMany(static alert => alert).ToArray();
        Assert.All(alerts, static alert => Assert.DoesNotMatch("<no value>|<error|  ", alert.Summary));
        foreach (var command in alerts.Select(static alert => alert.Command).Distinct())
        {
            await RunAsync(command, node, 0, 1, 6);
        }
    }

    private static async Task RunAsync(string command, ScheddNode node, params int[] exitCodes)
    {
        using var program = new RunningProgram(Checkout.Schedctl, command.Split(' ')[1..], $"http://{node.Address}");
        var end = await program.EndAsync();
        Assert.True(exitCodes.Contains(end.ExitCode), $"'{command}' ends with {end.ExitCode}: {end.Error}");
    }

    /// <summary>The service level queries of the guide, keyed by the comment in their first line.</summary>
    private static Dictionary<string, string> GuideQueries() =>
        new MarkdownPage("docs/operate/monitoring.md").Code("promql").ToDictionary(
            static query => query.Split('\n')[0].TrimStart('#', ' '),
            static query => query.Replace("[5m]", $"[{PrometheusServer.Window}]", StringComparison.Ordinal));

    private static async Task<Dictionary<string, string>> BoardAsync()
    {
        var text = await File.ReadAllTextAsync(
            Path.Combine(Checkout.Root, "deploy", "grafana-dashboard.json"), Cancelled);
        using var board = JsonDocument.Parse(text);
        var queries = new Dictionary<string, string>();
        foreach (var panel in board.RootElement.GetProperty("panels").EnumerateArray()
            .Where(static panel => panel.GetProperty("type").GetString() != "row"))
        {
            var (title, targets) = (panel.GetProperty("title").GetString()!, panel.GetProperty("targets"));
            foreach (var target in targets.EnumerateArray())
            {
                var name = targets.GetArrayLength() == 1
                    ? title
                    : $"{title} {target.GetProperty("legendFormat").GetString()}";
                queries.Add(name, target.GetProperty("expr").GetString()!
                    .Replace("$__rate_interval", PrometheusServer.Window, StringComparison.Ordinal)
                    .Replace("=\"$id\"", "!=\"\"", StringComparison.Ordinal)
                    .Replace("$namespace\"", ".*\", queue!=\"fragile\"", StringComparison.Ordinal));
            }
        }

        return queries;
    }

    [GeneratedRegex(" (==|<|>) [0-9e+]+$")]
    private static partial Regex Limit();
}
