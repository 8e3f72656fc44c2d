using Google.Protobuf.WellKnownTypes;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>A three-node cluster reports the same stats regardless of which node is leader.</summary>
public sealed class ClusterStatsTests
{
    private const string Queue = "mail";

    // With these settings, half of the test's jobs are checkpointed and the rest must be replayed from the log.
    private static readonly string[] Small = ["--checkpoint-entries", "30", "--checkpoint-min-interval-ms", "0"];

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Stats_are_equal_on_all_nodes_and_after_a_restart()
    {
        using var cluster = await ScheddCluster.StartAsync(3, Small);
        var leader = await cluster.LeaderAsync();
        await WorkAsync(leader, jobs: 40);

        var expected = await StatsAsync(leader);
        Assert.Contains("\"succeeded\": \"40\", \"failedAttempts\": \"1\", \"dead\": \"1\"", expected[0]);
        foreach (var node in cluster.Nodes)
        {
            await cluster.LeadAsync(node.Name);
            Assert.Equal(expected, await StatsAsync(node));
        }

        foreach (var node in cluster.Nodes)
        {
            node.Process.Signal(UnixSignal.Terminate);
        }

        await Task.WhenAll(cluster.Nodes.Select(static node => node.Process.EndAsync()));
        foreach (var node in cluster.Nodes)
        {
            node.Start([.. cluster.Members, .. Small]);
        }

        foreach (var node in cluster.Nodes)
        {
            await cluster.LeadAsync(node.Name);
            Assert.Equal(expected, await StatsAsync(node));
        }
    }

    /// <summary>Runs the given number of jobs successfully, then fails one schedule run.</summary>
    private static async Task WorkAsync(ScheddNode leader, int jobs)
    {
        using var worker = await TestWorker.OpenAsync(leader, new Hello { Queues = { Queue }, TtlMs = 60_000 });
        await worker.SendAsync(new WorkerMessage { Credit = new Credit { Slots = 1 } });
        for (var i = 0; i < jobs; i++)
        {
            Assert.Null(await leader.SubmitAsync($"job-{i}", Queue));
            Assert.Empty(await worker.AckAsync(await worker.LeasesAsync(), AckKind.AckSuccess));
        }

        var put = await leader.Api.PutOneAsync(new PutSchedule
        {
            Schedule = new ScheduleSpec
            {
                Name = "report",
                Times = new ScheduleTimes { Every = { "2s" } },
                Policy = new SchedulePolicy { MaxRuns = 1 },
                Job = new JobSpec { Type = "t", Queue = Queue },
            },
        });
        Assert.Null(put.Error);
        Assert.Empty(await worker.AckAsync(await worker.LeasesAsync(), AckKind.AckFail));
    }

    // Returns a node's stats for comparison. Omits the recent stats, which change every hour, and the worker list,
    // which changes when a session expires.
    private static async Task<string[]> StatsAsync(ScheddNode node)
    {
        var queue = Assert.Single((await node.Api.ListQueuesAsync()).Queues);
        var space = Assert.Single((await node.Api.ListNamespacesAsync()).Namespaces);
        var schedule = await node.Api.GetScheduleAsync("report");
        var periods = new List<string>();
        foreach (var (name, hours) in new[] { (Queue, 0), (Queue, 1), (Queue, 24), ("", 0), ("", 1), ("", 24) })
        {
            var period = hours == 0 ? null : Duration.FromTimeSpan(TimeSpan.FromHours(hours));
            var history = await node.Api.GetStatsAsync(new GetStatsRequest { Queue = name, Period = period });
            periods.Add(string.Join(' ', history.Periods.Where(static each => each.Started > 0)));
        }

        return
        [
            $"{queue.Total}", $"{queue.LastSuccess}", $"{queue.Failed} {queue.Ready} {queue.Leased}",
            $"{space.Total}", $"{space.LastSuccess}", $"{space.Failed} {space.Jobs}",
            $"{schedule.RecentRuns} {schedule.Days} {schedule.LastFailure}", .. periods,
        ];
    }
}
