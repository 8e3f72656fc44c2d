using System.Net;
using System.Text.RegularExpressions;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Metrics;

/// <summary>The metrics that three real nodes report about themselves.</summary>
public sealed partial class NodeMetricTests
{
    private const string Calls = "rpc_server_call_duration_seconds_count";
    private const string Submitted = "sched_jobs_submitted_total";
    private const string Lag = "sched_raft_replication_lag_entries";
    private const string SubmitJob = "sched.v1.JobService/SubmitJob";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Metrics_follow_requests_backups_and_leader_changes()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Nodes.First(node => node != leader);

        await CheckRequestsAsync(leader, follower);
        await CheckBackupAgeAsync(cluster, follower);
        await CheckLeaderChangeAsync(cluster);
    }

    private static async Task CheckRequestsAsync(ScheddNode leader, ScheddNode follower)
    {
        await follower.Api.SubmitAsync(new JobSpec { Id = "a", Type = "t" });
        await follower.Api.SubmitManyAsync(
            new JobSpec { Id = "a", Type = "t" }, new JobSpec { Id = "b", Type = "t" }, new JobSpec { Id = "c" });
        await follower.Api.SubmitBlockAsync(new JobBlock
        {
            Common = new JobSpec { Id = "0197f1b2-3c4d-75b1-8a6b-7c8d9e0f1800", Type = "t" },
            Lengths = { new int[100] },
        });
        Assert.Equal(HttpStatusCode.OK, await PostAsync(follower, "/v1/jobs", """{"id": "b", "type": "t"}"""));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync(follower, "/v1/jobs", """{"id": "d"}"""));
        Assert.Equal(HttpStatusCode.NotFound, await PostAsync(follower, "/v1/invented", "{}"));
        Assert.Equal("JOB_NOT_FOUND", (await Rejection.OfAsync(() => follower.Api.GetAsync("none"))).Reason);

        // A call is recorded just after its response has been sent.
        var scrape = await ScrapeUntilAsync(
            follower, static scrape => scrape.Values(Calls, "sched.v1.JobService/GetJob", "NOT_FOUND") is [1]);
        Assert.Equal(102, scrape.Value(Submitted, "created"));
        Assert.Equal(2, scrape.Value(Submitted, "duplicate"));
        Assert.Equal(2, scrape.Value(Submitted, "rejected"));
        Assert.Equal(2, scrape.Value(Calls, SubmitJob, "OK"));
        Assert.Equal(1, scrape.Value(Calls, SubmitJob, "INVALID_ARGUMENT"));
        Assert.Equal(1, scrape.Value(Calls, "_OTHER", "UNIMPLEMENTED"));
        Assert.DoesNotContain(scrape.Samples, static sample => sample.Contains("invented", StringComparison.Ordinal));
        Assert.All(scrape.Samples, sample => Assert.Contains(
            $"sched_cluster_id=\"{follower.ReadClusterId()}\"", sample, StringComparison.Ordinal));
        Assert.True(scrape.Value("sched_raft_fsync_duration_seconds_count") > 0);
        Assert.True(scrape.Value("sched_raft_apply_duration_seconds_sum") > 0);

        // The leader served these requests, but must not count them again.
        var served = await Scrape.OfAsync(leader.Address);
        Assert.Equal([0, 0, 0], served.Values(Submitted));
        Assert.Empty(served.Values(Calls, "sched.v1.JobService/SubmitJobs"));
    }

    private static async Task CheckBackupAgeAsync(ScheddCluster cluster, ScheddNode node)
    {
        Assert.Empty((await Scrape.OfAsync(node.Address)).Values("sched_backup_age_seconds"));
        using var client = new SchedClient(new SchedClientOptions { Connect = _ => node.Invoker });
        await client.Admin.BackupAsync(Stream.Null, Stop);
        await ScrapeUntilAsync(node, static scrape => scrape.Values("sched_backup_age_seconds") is [_]);

        node.Process.Kill();
        node.Start(cluster.Members);
        var restarted = await ScrapeUntilAsync(
            node, static scrape => scrape.Values("sched_backup_age_seconds") is [_]);
        var uptime = restarted.Value("process_uptime_seconds");
        Assert.InRange(restarted.Value("sched_backup_age_seconds"), uptime - 2, uptime + 120);
        Assert.InRange(restarted.Value("sched_checkpoint_age_seconds"), uptime - 2, uptime + 120);

        // The reference lists exactly the metrics that a leader exports, apart from those of the runtime.
        await cluster.LeadAsync(node.Name);
        using var continuousBackup = new RunningProgram(
            Checkout.Schedctl, ["backup", cluster.PathOf("repository"), "--follow"], $"http://{node.Address}");
        using var http = new HttpClient();
        await http.GetStringAsync(new Uri($"http://{node.Address}/v1/jobs/a?wait=0.01s"), Stop);
        await node.Api.GetAsync("a");
        var reference = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "docs/reference/metrics.md"), Stop);
        var leading = await ScrapeUntilAsync(
            node, static scrape => scrape.Names.Contains("sched_jobs") && scrape.Values(Calls).Length > 0
                && scrape.Names.Contains("sched_waits_total")
                && scrape.Names.Contains("sched_backup_archive_age_seconds"));
        Assert.Equal(
            ListedMetric().Matches(reference).Select(static match => match.Groups[1].Value).Order(),
            leading.Names.Where(static name => !name.StartsWith("dotnet_", StringComparison.Ordinal)).Order());
    }

    private static async Task CheckLeaderChangeAsync(ScheddCluster cluster)
    {
        var old = await cluster.LeaderAsync();
        var (next, third) = (cluster.Nodes.First(node => node != old), cluster.Nodes.Last(node => node != old));
        var changes = (await Scrape.OfAsync(old.Address)).Value("sched_raft_leader_changes_total");
        await cluster.LeadAsync(next.Name);
        await ScrapeUntilAsync(old, scrape => scrape.Value("sched_raft_leader_changes_total") > changes
            && scrape.Value("sched_is_leader") == 0 && scrape.Value("sched_has_leader") == 1
            && scrape.Values(Lag) is [] && scrape.Values("sched_jobs") is []);

        using var worker = await TestWorker.OpenAsync(
            next, new Hello { Queues = { "idle" }, TtlMs = 60_000 });
        Assert.Equal(1, (await Scrape.OfAsync(next.Address)).Value("sched_worker_connections"));

        third.Process.Kill();
        await next.Api.SubmitAsync(new JobSpec { Type = "t" });
        var degraded = await ScrapeUntilAsync(next, scrape => scrape.Value("sched_raft_members_reachable") == 2
            && scrape.Values(Lag, old.Name) is [0] && scrape.Values(Lag, third.Name) is [> 0]);
        Assert.Equal(3, degraded.Value("sched_raft_members"));
    }

    private static async Task<Scrape> ScrapeUntilAsync(ScheddNode node, Func<Scrape, bool> condition)
    {
        Scrape scrape = null!;
        await Eventually.HoldsAsync(
            async () =>
            {
                try
                {
                    return condition(scrape = await Scrape.OfAsync(node.Address));
                }
                catch (HttpRequestException)
                {
                    // The node is still starting.
                    return false;
                }
            },
            $"the metrics of {node.Name} have the expected values");
        return scrape;
    }

    private static async Task<HttpStatusCode> PostAsync(ScheddNode node, string path, string json)
    {
        using var http = new HttpClient();
        using var body = new StringContent(json);
        using var response = await http.PostAsync(new Uri($"http://{node.Address}{path}"), body, Stop);
        return response.StatusCode;
    }

    [GeneratedRegex(@"^\| `(\w+)`", RegexOptions.Multiline)]
    private static partial Regex ListedMetric();
}
