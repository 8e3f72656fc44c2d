using System.Globalization;
using System.Text.RegularExpressions;
using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>
/// Compares the throughput chart and the job type stats with the API, while a worker with slow handlers holds
/// prefetched jobs and after it has finished.
/// </summary>
public sealed class ThroughputTests(DashboardNode node) : IClassFixture<DashboardNode>
{
    private const string Queue = "slow";
    private const int Jobs = 24;
    private const int Quick = 16;

    private int _reads;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_chart_and_the_job_types_show_the_values_of_the_API()
    {
        await node.Client.Admin.PutQueueAsync(Queue, new QueuePolicy(), Stop);
        await Raft.Eventually.HoldsAsync(
            async () => (await RecentAsync()).IncompletePeriods.Count < 60, "the node records a whole period");
        await node.Client.SubmitManyAsync(
            [.. Enumerable.Range(0, Jobs).Select(static i => new JobRequest
            {
                Type = i % 4 == 0 ? "<bad>" : "good", Queue = Queue,
            })],
            Stop);

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var (started, released) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        var options = new JobWorkerOptions { Endpoints = [node.Endpoint], Queues = [Queue], Slots = 2, Prefetch = 4 };
        var working = new JobWorker(options, async (job, cancelled) =>
        {
            var isSlow = Interlocked.Increment(ref started) > Quick;
            await (isSlow ? released.Task.WaitAsync(cancelled) : Task.CompletedTask);
            return job.Type == "good" ? JobResult.Success() : JobResult.Fail("broken");
        }).RunAsync(stop.Token);

        await CompareAsync(Quick, static queue => queue.Prefetched > 0);
        released.SetResult();
        await CompareAsync(Jobs, static queue => queue.Leased == 0);
        await stop.CancelAsync();
        await working;
    }

    private async Task CompareAsync(int finished, Predicate<QueueInfo> isSettled)
    {
        QueueInfo queue = null!;
        await Raft.Eventually.HoldsAsync(
            async () => isSettled(queue = (await node.Client.Admin.FindQueuesAsync(Queue, Stop)).Single())
                && queue.Total.Succeeded + queue.Total.Dead == finished,
            $"{finished} jobs have finished");
        var (succeeded, dead) = (queue.Total.Succeeded, queue.Total.Dead);
        foreach (var path in (string[])["/", $"/queues/{Queue}"])
        {
            foreach (var range in (string[])["5m", "1h", "6h", "24h", "7d"])
            {
                var text = await ReadAsync($"{path}?range={range}");

                // A node that stalls for a whole period reports it as missing, and its counts are then lower.
                if (range is not ("5m" or "1h") || !HasGap(await RecentAsync()))
                {
                    Assert.Matches($": {succeeded} succeeded {dead} failed attempts {dead} dead", text);
                }
            }
        }

        var stats = await new V1.JobService.JobServiceClient(node.Client.Invoker)
            .GetJobTypeStatsAsync(new(), cancellationToken: Stop);
        var good = stats.JobTypes[0].Current;
        Assert.Equal((succeeded, dead), (good.Succeeded, stats.JobTypes[1].Current.Dead));
        var types = await ReadAsync("/job-types?range=1h");
        Assert.Matches($"good {Show(good.P50)} {Show(good.P95)} {succeeded} {PerMinute(succeeded)} 0% 0 0", types);
        Assert.Matches($"<bad> – – {dead} {PerMinute(dead)} 100% {dead} 0", types);
    }

    private static string Show(Duration duration) => Regex.Escape(DurationFormat.Short(duration.ToTimeSpan()));

    private static string PerMinute(long jobs) => (jobs / 60.0).ToString("0.##", CultureInfo.InvariantCulture);

    private static bool HasGap(V1.GetStatsResponse stats) =>
        stats.IncompletePeriods.Where(static (period, i) => period != i).Any();

    // A unique URL bypasses the node's one-second page cache.
    private async Task<string> ReadAsync(string url) =>
        DashboardNode.TextOf(await node.ReadAsync($"{url}&read={_reads++}"));

    private Task<V1.GetStatsResponse> RecentAsync() => new V1.QueueService.QueueServiceClient(node.Client.Invoker)
        .GetStatsAsync(new() { Period = new Duration { Seconds = 5 } }, cancellationToken: Stop).ResponseAsync;
}
