using Sched.Sdk;
using Sched.Tests.Simulator;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>Tests the backlog by fairness key, on a simulated cluster.</summary>
public sealed class KeyBacklogTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void The_largest_keys_are_found_among_thousands() => Simulator.World.Play(async script =>
    {
        const int Small = 4_200;
        await SubmitAsync(script, "default", [.. Enumerable.Range(0, Small).Select(static i => $"small-{i}")]);
        await script.Client.SubmitAsync(new JobRequest { Id = "first", Type = "t", Key = "acme" });
        await SubmitAsync(script, "default", "acme", "globex", "acme", "globex", "", "", "", "");
        await SubmitAsync(script, "other", "initech", "initech", "initech", "initech");

        var backlog = await ReadAsync(script, new() { Queue = "default", MaxKeys = 2 });

        Assert.Equal([("acme", 3L), ("globex", 2L)], backlog.Keys.Select(static key => (key.Key, key.Ready)));
        Assert.Equal((Small + 2, false), (backlog.TotalKeys, backlog.IsSample));
        Assert.Equal("first", backlog.Keys[0].OldestJob);
        Assert.Equal("initech", (await ReadAsync(script, new())).Keys[0].Key);
    });

    [Fact]
    public void One_key_is_found_in_each_queue_of_its_namespace_only() => Simulator.World.Play(async script =>
    {
        await SubmitAsync(script, "mail", "acme", "globex");
        await SubmitAsync(script, "sync", "acme", "acme");
        await SubmitAsync(script, "other", "globex");
        await script.Client.Admin.PauseQueueAsync("sync");
        await QueuesOf(script).PutNamespaceAsync(new() { Name = "shop" });
        await script.Client.InNamespace("shop").SubmitAsync(new JobRequest { Type = "t", Key = "acme" });

        var backlog = await ReadAsync(script, new() { Key = "acme" });

        Assert.Equal(
            [("sync", 2L, V1.BacklogLimit.Paused), ("mail", 1L, V1.BacklogLimit.Unspecified)],
            backlog.Keys.Select(static key => (key.Queue, key.Ready, key.HeldBy)));
        Assert.Equal(1, (await ReadAsync(script, new() { Namespace = "shop" })).TotalKeys);
        Assert.Empty((await ReadAsync(script, new() { Key = "acm" })).Keys);
    });

    [Fact]
    public void A_cancelled_job_is_not_the_oldest_job() => Simulator.World.Play(async script =>
    {
        await script.Client.SubmitAsync(new JobRequest { Id = "first", Type = "t", Key = "acme" });
        await script.Client.SubmitAsync(new JobRequest { Id = "second", Type = "t", Key = "acme" });
        await script.Client.CancelAsync("first");

        var key = Assert.Single((await ReadAsync(script, new())).Keys);

        Assert.Equal(("acme", 1L, "second"), (key.Key, key.Ready, key.OldestJob));
    });

    [Fact]
    public void A_key_whose_only_job_was_released_is_listed() => Simulator.World.Play(async script =>
    {
        await script.Client.SubmitAsync(new JobRequest { Id = "only", Type = "t", Key = "acme" });
        _ = new JobWorker(script.WorkerOptions, async (_, _) =>
        {
            await script.Client.Admin.PauseQueueAsync("default", cancellationToken: CancellationToken.None);
            return JobResult.Release("busy");
        }).RunAsync(CancellationToken.None);
        await script.WaitAsync(3 * Second);

        var key = Assert.Single((await ReadAsync(script, new())).Keys);

        Assert.Equal(("acme", 1L, "only"), (key.Key, key.Ready, key.OldestJob));
    });

    [Fact]
    public void A_key_is_listed_although_many_released_jobs_of_another_key_precede_it() =>
        Simulator.World.Play(async script =>
        {
            await SubmitAsync(script, "default", [.. Enumerable.Repeat("acme", 1_100)]);
            _ = new JobWorker(script.WorkerOptions with { Slots = 2_000 }, async (job, _) =>
            {
                await script.WaitAsync((job.Id == "last" ? 8 : 4) * Second);
                return JobResult.Release("busy");
            }).RunAsync(CancellationToken.None);
            await script.WaitAsync(Second);
            await script.Client.SubmitAsync(new JobRequest { Id = "last", Type = "t", Key = "globex" });
            await script.WaitAsync(Second);
            await script.Client.Admin.PauseQueueAsync("default");
            await script.WaitAsync(10 * Second);

            var backlog = await ReadAsync(script, new());

            Assert.Equal([("acme", 1_100L), ("globex", 1L)], backlog.Keys.Select(static key => (key.Key, key.Ready)));
        });

    [Theory]
    [InlineData(1, false)]
    [InlineData(8, false)]
    [InlineData(1, true)]
    [InlineData(8, true)]
    public void A_throttled_queue_names_its_limit_and_key_whether_or_not_a_slot_is_free(int slots, bool isRate) =>
        Simulator.World.Play(async script =>
        {
            var limits = isRate
                ? new QueueLimits { KeyRate = new RateLimit { Count = 1, Period = TimeSpan.FromHours(1) } }
                : new QueueLimits { MaxConcurrencyPerKey = 1 };
            await script.Client.Admin.PutQueueAsync("default", new QueuePolicy { Limits = limits });
            await SubmitAsync(script, "default", "acme", "acme", "acme");
            await StartWorkerAsync(script, slots, quickJobs: 0);
            await script.WaitAsync(Second);

            var key = Assert.Single((await ReadAsync(script, new())).Keys);
            var queue = Assert.Single(await script.Client.Admin.FindQueuesAsync("default"));

            var limit = isRate ? V1.BacklogLimit.KeyRate : V1.BacklogLimit.KeyConcurrency;
            Assert.Equal((2L, 1L, limit), (key.Ready, key.Running, key.HeldBy));
            Assert.Equal(2, queue.Throttled);
            Assert.Contains("'acme'", queue.WaitReason, StringComparison.Ordinal);
            Assert.Contains(
                isRate ? "--key-rate" : "--key-max-concurrency", queue.WaitReason, StringComparison.Ordinal);
        });

    [Fact]
    public void Prefetched_jobs_of_a_key_are_not_running() => Simulator.World.Play(async script =>
    {
        const int Slots = 4;
        await SubmitAsync(script, "default", [.. Enumerable.Repeat("acme", 1_000)]);
        await StartWorkerAsync(script, Slots, quickJobs: 400);
        await script.WaitAsync(TimeSpan.FromMilliseconds(50));

        var key = Assert.Single((await ReadAsync(script, new())).Keys);
        var queue = Assert.Single(await script.Client.Admin.FindQueuesAsync("default"));

        Assert.Equal((Slots, Slots), (key.Running, queue.Running));
        Assert.InRange(key.Prefetched, 1, 600);
        Assert.Equal(600, key.Ready + key.Running + key.Prefetched);
    });

    [Fact]
    public void Too_many_keys_per_request_are_rejected() => Simulator.World.Play(async script =>
    {
        var error = await Assert.ThrowsAsync<SchedException>(() => ReadAsync(script, new() { MaxKeys = 101 }));

        Assert.Equal(ErrorCode.InvalidArgument, error.Code);
    });

    // Starts a worker whose handlers are quick at first, and then take an hour. The task completes at that change.
    private static Task StartWorkerAsync(ScriptContext script, int slots, int quickJobs)
    {
        var slow = new TaskCompletionSource();
        _ = new JobWorker(script.WorkerOptions with { Slots = slots }, async (_, _) =>
        {
            var isQuick = quickJobs-- > 0;
            if (!isQuick)
            {
                slow.TrySetResult();
            }

            await script.WaitAsync(isQuick ? TimeSpan.FromMilliseconds(1) : TimeSpan.FromHours(1));
            return JobResult.Success();
        }).RunAsync(CancellationToken.None);
        return slow.Task;
    }

    private static V1.QueueService.QueueServiceClient QueuesOf(ScriptContext script) => new(script.Client.Invoker);

    private static Task<V1.GetKeyBacklogResponse> ReadAsync(ScriptContext script, V1.GetKeyBacklogRequest request) =>
        QueuesOf(script).GetKeyBacklogAsync(request).ResponseAsync;

    private static async Task SubmitAsync(ScriptContext script, string queue, params string[] keys) => Assert.All(
        await script.Client.TrySubmitManyAsync(
            [.. keys.Select(key => new JobRequest { Type = "t", Queue = queue, Key = key })]),
        static result => Assert.Null(result.Error));
}
