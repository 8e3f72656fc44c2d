using Sched.Sdk;
using Sched.Tests.Simulator;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>Tests strict order per key with the SDK's worker, on a simulated cluster.</summary>
public sealed class KeyOrderTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_job_with_a_key_leaves_an_ordered_queue_only_by_force(bool isBulk, bool force) =>
        Simulator.World.Play(async script =>
        {
            await PutAsync(script.Client, QueueOrdering.Block);
            await SubmitAsync(script.Client);
            await script.Client.SubmitAsync(new JobRequest { Id = "keyless", Type = "t" });

            var reason = await MoveAllAsync(script.Client, isBulk, force);

            Assert.Equal(force ? "" : ErrorReasons.InvalidState, reason);
            Assert.Equal(force ? 4 : 1, Assert.Single(await script.Client.Admin.FindQueuesAsync("other")).Ready);
        });

    [Fact]
    public void A_requeue_that_is_spread_out_keeps_the_order_of_a_key() => Simulator.World.Play(async script =>
    {
        await PutAsync(script.Client, QueueOrdering.Continue);
        await SubmitAsync(script.Client);
        var started = "";
        _ = new JobWorker(script.WorkerOptions, (job, _) =>
        {
            started += job.Id;
            return ValueTask.FromResult(started.Length <= 3 ? JobResult.Fail("closed") : JobResult.Success());
        }).RunAsync(CancellationToken.None);
        await script.WaitAsync(Second);

        await script.Client.BulkOperations.RequeueAsync(new JobFilter { Failed = true }, 5 * Second);
        await script.WaitAsync(7 * Second);

        Assert.Equal("abcabc", started);
    });

    [Fact]
    public void Keys_run_in_order_and_in_parallel_despite_prefetch_retries_and_slow_handlers() =>
        Simulator.World.Play(async script =>
        {
            const int Keys = 6;
            const int Jobs = 120;
            await PutAsync(script.Client, QueueOrdering.Block);
            await script.Client.TrySubmitManyAsync([.. Enumerable.Range(0, Jobs).Select(
                static i => new JobRequest { Id = $"{i:D3}", Type = "t", Key = $"{i % Keys}", Priority = i % 7 })]);
            var (steps, running, maxRunning) = (new List<int>(), 0, 0);
            var options = script.WorkerOptions with { Slots = 2, Prefetch = 50 };
            _ = new JobWorker(options, HandleAsync).RunAsync(CancellationToken.None);
            _ = new JobWorker(options with { Name = "other" }, HandleAsync).RunAsync(CancellationToken.None);
            await script.WaitAsync(30 * Second);

            // Each attempt adds its job's number twice, so an overlap or an overtaking job breaks the sort order.
            Assert.All(steps.GroupBy(static job => job % Keys), static key => Assert.Equal(key.Order(), key));
            Assert.Equal((Jobs, 4), ((int)(await QueueAsync(script)).Succeeded, maxRunning));

            async ValueTask<JobResult> HandleAsync(JobContext job, CancellationToken stop)
            {
                var number = int.Parse(job.Id, System.Globalization.CultureInfo.InvariantCulture);
                steps.Add(number);
                maxRunning = Math.Max(maxRunning, ++running);
                await script.WaitAsync(number % 11 == 10 ? Second : Second / 1_000);
                running--;
                steps.Add(number);
                return number % 5 == 0 && job.Attempt == 1 ? JobResult.Retry(Second / 2, "busy") : JobResult.Success();
            }
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_dead_job_blocks_its_key_until_it_is_requeued_or_cancelled(bool isRequeued) =>
        Simulator.World.Play(async script =>
        {
            var started = await RunAsync(script, QueueOrdering.Block);

            var (queue, key) = (await QueueAsync(script), await KeyAsync(script));
            Assert.Equal((QueueOrdering.Block, 1, 2L), (queue.Policy.Ordering, queue.BlockedKeys, queue.Throttled));
            Assert.Contains("'acme'", queue.WaitReason, StringComparison.Ordinal);
            Assert.Equal((V1.BacklogLimit.KeyBlocked, 2L, "b"), (key.HeldBy, key.Ready, key.OldestJob));
            Assert.Equal("a", (await script.Client.GetAsync("c")).Behind);
            var error = await Assert.ThrowsAsync<SchedException>(() => PutAsync(script.Client, QueueOrdering.None));
            Assert.Equal(ErrorReasons.InvalidState, error.Reason);

            await (isRequeued ? (Task)script.Client.RequeueManyAsync(["a"]) : script.Client.CancelManyAsync(["a"]));
            await script.WaitAsync(Second);

            Assert.Equal(isRequeued ? "aabc" : "abc", string.Concat(started));
            Assert.Equal(0, (await QueueAsync(script)).BlockedKeys);
        });

    [Theory]
    [InlineData("requeue", JobState.Succeeded)]
    [InlineData("cancel", JobState.Cancelled)]
    [InlineData("delete queue", JobState.Cancelled)]
    public void An_operation_on_blocking_jobs_leaves_other_dead_jobs_alone(string operation, JobState expected) =>
        Simulator.World.Play(async script =>
        {
            var (client, isBroken) = (script.Client, true);
            using var stop = new CancellationTokenSource();
            var working = new JobWorker(
                script.WorkerOptions,
                (_, _) => ValueTask.FromResult(isBroken ? JobResult.Fail("closed") : JobResult.Success()))
                .RunAsync(stop.Token);
            await FailAsync(QueueOrdering.Continue, "stale", "acme");
            await FailAsync(QueueOrdering.Block, "keyless", key: null);
            await FailAsync(QueueOrdering.Block, "head", "acme");
            var blocking = new JobFilter { Queue = "default", Blocking = true };
            Assert.Equal(1, (await client.CountAsync(blocking)).Total);

            isBroken = false;
            await (operation switch
            {
                "requeue" => client.BulkOperations.RequeueAsync(blocking),
                "cancel" => client.BulkOperations.CancelAsync(blocking),
                _ => DeleteQueueAsync(),
            });
            await script.WaitAsync(3 * Second);

            Assert.Equal(
                (JobState.Dead, JobState.Dead, expected),
                (await StateAsync("stale"), await StateAsync("keyless"), await StateAsync("head")));

            async Task FailAsync(QueueOrdering ordering, string id, string? key)
            {
                await script.WaitAsync(Second);
                await PutAsync(client, ordering);
                await client.SubmitAsync(new JobRequest { Id = id, Type = "t", Key = key });
                await script.WaitAsync(3 * Second);
            }

            async Task DeleteQueueAsync()
            {
                stop.Cancel();
                await working;
                await new V1.QueueService.QueueServiceClient(client.Invoker)
                    .DeleteQueueAsync(new() { Name = "default", Force = true });
            }

            async Task<JobState> StateAsync(string id) => (await client.GetAsync(id)).State;
        });

    [Theory]
    [InlineData("acme", false)]
    [InlineData("other", true)]
    public void A_schedule_will_not_run_while_its_key_is_blocked(string key, bool willRun) =>
        Simulator.World.Play(async script =>
        {
            await RunAsync(script, QueueOrdering.Block);
            await script.Client.Schedules.PutAsync(new ScheduleRequest
            {
                Name = "s",
                Times = new ScheduleTimes { Every = ["1h"] },
                Job = new JobRequest { Type = "t", Key = key },
            });
            await script.WaitAsync(Second);

            Assert.Equal(willRun, (await script.Client.Schedules.CheckAsync("s")).WillRun);
        });

    [Fact]
    public void A_put_changes_the_ordering_only_if_it_sets_one() => Simulator.World.Play(async script =>
    {
        var admin = script.Client.Admin;
        await PutAsync(script.Client, QueueOrdering.Block);

        await admin.PutQueueAsync("default", new QueuePolicy { Aging = Second });
        var kept = Assert.Single(await admin.FindQueuesAsync("default"));
        await PutAsync(script.Client, QueueOrdering.None);
        var changed = Assert.Single(await admin.FindQueuesAsync("default"));

        Assert.Equal(Second, kept.Aging);
        Assert.Equal((QueueOrdering.Block, QueueOrdering.None), (kept.Ordering, changed.Ordering));
    });

    [Fact]
    public void A_put_keeps_an_ordering_that_is_declared_at_the_same_time() => Simulator.World.Play(async script =>
    {
        var queues = new V1.QueueService.QueueServiceClient(script.Client.Invoker);
        for (var i = 0; i < 20; i++)
        {
            var name = $"queue-{i}";
            await script.Client.Admin.PutQueueAsync(name, new QueuePolicy());
            var policy = Assert.Single(await script.Client.Admin.FindQueuesAsync(name)).Policy;

            var declared = queues.DeclareQueueOrderingAsync(
                new() { Queues = { new V1.OrderedQueue { Name = name, Ordering = V1.Ordering.Block } } });
            await script.Client.Admin.PutQueueAsync(name, policy with { Aging = Second });
            Assert.Empty((await declared).RejectedQueues);

            var queue = Assert.Single(await script.Client.Admin.FindQueuesAsync(name));
            Assert.Equal((Second, QueueOrdering.Block), (queue.Aging!.Value, queue.Ordering));
        }
    });

    [Fact]
    public void With_continue_a_dead_job_does_not_block_its_key() => Simulator.World.Play(async script =>
        Assert.Equal("abc", string.Concat(await RunAsync(script, QueueOrdering.Continue))));

    [Theory]
    [InlineData(QueueOrdering.Block)]
    [InlineData(QueueOrdering.Continue)]
    public void A_list_and_a_bulk_cancel_of_ready_jobs_include_those_behind_a_head(QueueOrdering ordering) =>
        Simulator.World.Play(async script =>
        {
            await PutAsync(script.Client, ordering);
            await SubmitAsync(script.Client);
            var ready = new JobFilter { Queue = "default", States = [JobState.Ready] };

            var listed = new List<string>();
            await foreach (var job in script.Client.ListAsync(ready))
            {
                listed.Add(job.Id);
            }

            await script.Client.BulkOperations.CancelAsync(ready);
            await script.WaitAsync(3 * Second);

            Assert.Equal("abc", string.Concat(listed.Order(StringComparer.Ordinal)));
            foreach (var id in listed)
            {
                Assert.Equal(JobState.Cancelled, (await script.Client.GetAsync(id)).State);
            }
        });

    [Fact]
    public void Jobs_behind_a_running_job_wait_for_their_key_and_not_for_a_worker() =>
        Simulator.World.Play(async script =>
        {
            await PutAsync(script.Client, QueueOrdering.Continue);
            await SubmitAsync(script.Client);
            _ = new JobWorker(script.WorkerOptions with { Slots = 1 }, async (_, _) =>
            {
                await script.WaitAsync(TimeSpan.FromHours(1));
                return JobResult.Success();
            }).RunAsync(CancellationToken.None);
            await script.WaitAsync(3 * Second);

            var (queue, key) = (await QueueAsync(script), await KeyAsync(script));

            Assert.Equal((V1.BacklogLimit.KeyOrder, 2L), (key.HeldBy, queue.Throttled));
            Assert.All(
                [queue.WaitReason, key.WaitReason],
                static reason => Assert.Contains("'acme'", reason, StringComparison.Ordinal));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_a_forced_delete_cancels_a_blocking_job(bool isNamespace) => Simulator.World.Play(async script =>
    {
        var queues = new V1.QueueService.QueueServiceClient(script.Client.Invoker);
        await queues.PutNamespaceAsync(new() { Name = "shop" });
        var shop = script.Client.InNamespace("shop");
        await PutAsync(shop, QueueOrdering.Block);
        await shop.SubmitAsync(new JobRequest { Id = "a", Type = "t", Key = "acme" });
        using var stop = new CancellationTokenSource(3 * Second, script.Time);
        await new JobWorker(
            script.WorkerOptions with { Namespace = "shop" },
            static (_, _) => ValueTask.FromResult(JobResult.Fail("closed"))).RunAsync(stop.Token);
        await script.WaitAsync(Second);

        var error = await Assert.ThrowsAsync<SchedException>(() => DeleteAsync(force: false, isDryRun: false));
        var found = await DeleteAsync(force: true, isDryRun: true);

        Assert.Equal((ErrorReasons.NotEmpty, 1L, 1L), (error.Reason, found.Jobs, found.BlockingJobs));
        Assert.True((await DeleteAsync(force: true, isDryRun: false)).IsDone);

        Task<V1.Deletion> DeleteAsync(bool force, bool isDryRun) => (isNamespace
            ? queues.DeleteNamespaceAsync(new() { Name = "shop", Force = force, ValidateOnly = isDryRun })
            : queues.DeleteQueueAsync(
                new() { Namespace = "shop", Name = "default", Force = force, ValidateOnly = isDryRun })).ResponseAsync;
    });

    // Runs three jobs of one key on a worker that fails its first attempt. Returns the jobs that it starts.
    private static async Task<List<string>> RunAsync(ScriptContext script, QueueOrdering ordering)
    {
        await PutAsync(script.Client, ordering);
        await SubmitAsync(script.Client);
        var started = new List<string>();
        _ = new JobWorker(script.WorkerOptions, (job, _) =>
        {
            started.Add(job.Id);
            return ValueTask.FromResult(started.Count == 1 ? JobResult.Fail("closed") : JobResult.Success());
        }).RunAsync(CancellationToken.None);
        await script.WaitAsync(3 * Second);
        return started;
    }

    private static async Task<string> MoveAllAsync(SchedClient client, bool isBulk, bool force)
    {
        if (!isBulk)
        {
            var results = await client.MoveManyAsync(["a", "b", "c", "keyless"], "other", force);
            return results.Select(static result => result.Error?.Reason).FirstOrDefault() ?? "";
        }

        var started = await client.BulkOperations.MoveAsync(new JobFilter { Queue = "default" }, "other", force);
        return (await client.BulkOperations.WaitAsync(started.Id)).Rejections.SingleOrDefault()?.Reason ?? "";
    }

    private static Task<long> PutAsync(SchedClient client, QueueOrdering ordering) =>
        client.Admin.PutQueueAsync("default", new QueuePolicy { Ordering = ordering });

    private static async Task SubmitAsync(SchedClient client) => Assert.All(
        await client.TrySubmitManyAsync(
            [.. "abc".Select(static id => new JobRequest { Id = $"{id}", Type = "t", Key = "acme" })]),
        static result => Assert.Null(result.Error));

    private static async Task<QueueInfo> QueueAsync(ScriptContext script) =>
        Assert.Single(await script.Client.Admin.FindQueuesAsync("default"));

    private static async Task<V1.KeyBacklog> KeyAsync(ScriptContext script) => Assert.Single(
        (await new V1.QueueService.QueueServiceClient(script.Client.Invoker).GetKeyBacklogAsync(new())).Keys);
}
