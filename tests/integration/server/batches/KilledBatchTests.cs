using System.Collections.Concurrent;
using System.Globalization;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Xunit;

namespace Sched.Tests.Integration.Batches;

/// <summary>
/// Kills the leader and the submitter while a batch is being filled. <c>BATCH_JOBS=2000000</c> makes the batch larger.
/// </summary>
public sealed class KilledBatchTests
{
    private const int Kills = 3;
    private const int Some = 1_000;

    private static readonly int Members = int.Parse(
        Environment.GetEnvironmentVariable("BATCH_JOBS") ?? "20000", CultureInfo.InvariantCulture);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task No_job_is_added_twice_and_the_follow_up_runs_once()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        string[] endpoints = [.. cluster.Nodes.Select(static node => $"http://{node.Address}")];
        var timeout = TimeSpan.FromMinutes(1);
        using var client = new SchedClient(new() { Endpoints = endpoints, Timeout = timeout });
        var done = new ConcurrentDictionary<string, int>();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var worker = new JobWorker(new() { Endpoints = endpoints, Queues = ["default"], Slots = 64 }, (job, _) =>
        {
            done.AddOrUpdate(job.Id, 1, static (_, count) => count + 1);
            return ValueTask.FromResult(JobResult.Success());
        });
        var working = worker.RunAsync(ended.Token);

        for (var kill = 0; kill < Kills; kill++)
        {
            // The submitter dies with some of its jobs in flight.
            var killed = CancellationTokenSource.CreateLinkedTokenSource(Stop);
            var filling = FillAsync(client, (kill + 1) * Members / (Kills + 1), killed.Token);
            var before = done.Count;
            await Eventually.Holds(() => done.Count > before + Some, "some jobs are done");
            var leader = await cluster.LeaderAsync();
            leader.Process.Kill();
            await killed.CancelAsync();
            await filling.ContinueWith(_ => killed.Dispose(), TaskScheduler.Default);
            leader.Start([.. cluster.Members]);
        }

        await FillAsync(client, Members, Stop);
        await client.Batches.CloseAsync("news", Stop);
        var (live, isDone) = (long.MaxValue, false);
        while (!isDone)
        {
            await Eventually.HoldsAsync(
                async () =>
                {
                    var now = await client.Batches.GetAsync("news", Stop);
                    (var last, live, isDone) = (live, now.Unfinished, now.State == BatchState.Done);
                    return isDone || live < last;
                },
                "more jobs are done");
        }

        JobInfo[] reports = [];
        await Eventually.HoldsAsync(
            async () => (reports = await client.ListAsync(new() { Type = "report" }, cancellationToken: Stop)
                .ToArrayAsync(Stop)) is [{ State: JobState.Succeeded }, ..],
            "the report follows");
        await ended.CancelAsync();
        await working;

        var batch = await client.Batches.GetAsync("news", Stop);
        var count = Members.ToString(CultureInfo.InvariantCulture);
        Assert.Equal((Members, Members), (batch.Jobs, batch.Counts[JobState.Succeeded]));
        Assert.Equal(Members, done.Keys.Count(static id => id.StartsWith("news/", StringComparison.Ordinal)));
        Assert.Equal(count, Assert.Single(reports).Headers["sched-batch-succeeded"]);
    }

    private static async Task FillAsync(SchedClient client, int members, CancellationToken killed)
    {
        await client.Batches.OpenAsync("news", new JobRequest { Type = "report" }, cancellationToken: killed);
        foreach (var some in Enumerable.Range(0, members).Chunk(1_000))
        {
            var results = await client.TrySubmitManyAsync(
                [.. some.Select(static i => new JobRequest { Type = "issue", Batch = "news", Id = $"{i}" })], killed);
            Assert.All(results, static result => Assert.Null(result.Error));
        }
    }
}
