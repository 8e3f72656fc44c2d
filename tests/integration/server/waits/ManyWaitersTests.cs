using System.Diagnostics;
using System.Text;
using Grpc.Core;
using Sched.Sdk;
using Sched.Tests.Integration.Metrics;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Waits;

/// <summary>Waiters on real nodes: through a leader kill, at their limit, and during shutdown.</summary>
public sealed class ManyWaitersTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(3);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Scheduled")]
    public Task Each_of_300_waiters_gets_its_result_once_although_the_leader_is_killed() => KillLeaderAsync(300, 10);

    [Fact]
    [Trait("Category", "Packages")]
    public Task Each_of_10000_waiters_gets_its_result_once_although_the_leader_is_killed() =>
        KillLeaderAsync(10_000, 300);

    [Fact]
    public async Task Waiters_are_limited_are_not_latency_and_end_when_the_node_stops()
    {
        using var cluster = await ScheddCluster.StartAsync(1, "--max-waiters", "8");
        var node = cluster[0];
        Assert.Null(await node.SubmitAsync("a"));
        var jobs = new V1.JobService.JobServiceClient(node.Invoker);
        var request = new V1.GetJobRequest { Id = "a", Wait = new() { Nanos = 1_000_000 } };
        await jobs.GetJobAsync(request, cancellationToken: Stop);
        request.Wait.Seconds = 59;
        using var poll = jobs.GetJobAsync(request, cancellationToken: Stop);
        using var watch = jobs.WatchJob(new V1.WatchJobRequest { Id = "a" }, cancellationToken: Stop);
        Assert.True(await watch.ResponseStream.MoveNext(Stop));
        await WhenWaitingAsync(cluster, 2);
        var scrape = await Scrape.OfAsync(node.Address);
        Assert.Empty(scrape.Values("rpc_server_call_duration_seconds_count", "sched.v1.JobService/GetJob"));
        Assert.Equal(1, Assert.Single(scrape.Values("sched_waits_total", "sched.v1.JobService/GetJob")));

        using var third = jobs.GetJobAsync(request, cancellationToken: Stop);
        Assert.Equal(ErrorReasons.Overloaded, await ReasonAsync(third.ResponseAsync));
        node.Process.Signal(UnixSignal.Terminate);

        Assert.Equal(ErrorReasons.Stopping, await ReasonAsync(poll.ResponseAsync));
        Assert.Equal(ErrorReasons.Stopping, await ReasonAsync(watch.ResponseStream.MoveNext(Stop)));
    }

    // Every tenth waiter watches. The leader is killed when a third of the jobs have run.
    private static async Task KillLeaderAsync(int count, int latencySamples)
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        string[] endpoints = [.. cluster.Nodes.Select(static node => $"http://{node.Address}")];
        using var client = new SchedClient(new SchedClientOptions { Endpoints = endpoints, Timeout = WaitTimeout });
        var median = await MeasureLatencyAsync(cluster, client, endpoints, latencySamples);
        TestContext.Current.TestOutputHelper!.WriteLine($"Median from ack to result: {median.TotalMilliseconds:F1} ms");

        var ids = Enumerable.Range(0, count).Select(static i => $"job-{i}").ToArray();
        await client.SubmitManyAsync([.. ids.Select(static id => new JobRequest { Id = id, Type = "t" })], Stop);
        var results = Task.WhenAll(ids.Select((id, i) => i % 10 == 0 ? WatchAsync(client, id) : WaitAsync(client, id)));
        var leader = await WhenWaitingAsync(cluster, count);
        await client.SubmitAsync(new JobRequest { Type = "t", Queue = "not-starved" }, Stop);

        var runs = 0;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var working = new JobWorker(new JobWorkerOptions { Endpoints = endpoints }, (job, _) =>
        {
            if (Interlocked.Increment(ref runs) == count / 3)
            {
                leader.Process.Kill();
            }

            return ValueTask.FromResult(JobResult.Success(Encoding.UTF8.GetBytes(job.Id)));
        }).RunAsync(end.Token);

        Assert.Equal(ids, await results.WaitAsync(WaitTimeout, Stop));
        Assert.True(leader.Process.HasExited);
        await end.CancelAsync();
        await working;
    }

    // Measures from the handler's return, so the time includes sending and committing the ack.
    private static async Task<TimeSpan> MeasureLatencyAsync(
        ScheddCluster cluster, SchedClient client, string[] endpoints, int samples)
    {
        var (ackedAt, times) = (0L, new List<TimeSpan>());
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var options = new JobWorkerOptions { Endpoints = endpoints, Queues = ["latency"] };
        var working = new JobWorker(options, async (_, _) =>
        {
            await WhenWaitingAsync(cluster, 1);
            Volatile.Write(ref ackedAt, Stopwatch.GetTimestamp());
            return JobResult.Success("42"u8);
        }).RunAsync(end.Token);
        for (var i = 0; i < samples; i++)
        {
            var job = await client.SubmitAsync(new JobRequest { Type = "t", Queue = "latency" }, Stop);
            await client.GetResultAsync(job.Id, Stop);
            times.Add(Stopwatch.GetElapsedTime(Volatile.Read(ref ackedAt)));
        }

        await end.CancelAsync();
        await working;
        return times.Order().ElementAt(samples / 2);
    }

    // Returns the leader.
    private static async Task<ScheddNode> WhenWaitingAsync(ScheddCluster cluster, int waiters)
    {
        ScheddNode leader = null!;
        await Eventually.HoldsAsync(
            async () => (await Scrape.OfAsync((leader = await cluster.LeaderAsync()).Address))
                .Value("sched_waiters") >= waiters,
            $"the leader has {waiters} waiters");
        return leader;
    }

    private static async Task<string> WaitAsync(SchedClient client, string id) =>
        Encoding.UTF8.GetString((await client.GetResultAsync(id, Stop)).Span);

    private static async Task<string> WatchAsync(SchedClient client, string id)
    {
        var updates = await Updates.CollectAsync(client.WatchAsync(id, Stop));
        return Encoding.UTF8.GetString(Assert.Single(updates, static job => job.IsFinished).Result.Span);
    }

    private static async Task<string> ReasonAsync(Task call) =>
        Rejection.Of(await Assert.ThrowsAsync<RpcException>(() => call)).Reason;
}
