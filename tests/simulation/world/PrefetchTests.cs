using Sched.Sdk;
using Sched.Tests.Simulator;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>Tests prefetching by workers with default options, on a simulated cluster.</summary>
public sealed class PrefetchTests
{
    private const int Slots = 16;

    private static readonly TimeSpan Row = TimeSpan.FromMilliseconds(500);

    [Theory]
    [InlineData(5_000)]
    [InlineData(5_130)]
    [InlineData(5_420)]
    public void An_urgent_job_in_another_queue_waits_at_most_one_handler_duration_during_an_import(int afterMs) =>
        Simulator.World.Play(async script =>
        {
            var started = new TaskCompletionSource<DateTimeOffset>();
            await StartImportAsync(script, _ => started.SetResult(script.Time.GetUtcNow()));
            await script.WaitAsync(TimeSpan.FromMilliseconds(afterMs));

            var submitted = script.Time.GetUtcNow();
            await script.Client.SubmitAsync(new JobRequest { Type = "t", Queue = "other", Priority = 0 });

            Assert.InRange(await started.Task - submitted, TimeSpan.Zero, Row + TimeSpan.FromMilliseconds(100));
        });

    [Fact]
    public void A_tenant_with_a_rate_limit_gets_its_rate_during_an_import() => Simulator.World.Play(async script =>
    {
        var limits = new QueueLimits { KeyRate = new RateLimit { Count = 2 } };
        await script.Client.Admin.PutQueueAsync("other", new QueuePolicy { Limits = limits });
        var started = 0;
        await StartImportAsync(script, _ => started++);
        await script.WaitAsync(TimeSpan.FromSeconds(3));

        await SubmitAsync(script, 100, new JobRequest { Type = "t", Queue = "other", Key = "tenant" });
        await script.WaitAsync(TimeSpan.FromSeconds(20));

        Assert.InRange(started, 38, 42);
    });

    [Fact]
    public void Quick_handlers_grow_the_window_and_prefetched_jobs_are_reported_separately() =>
        Simulator.World.Play(async script =>
        {
            var worker = new SwitchingWorker(script);
            await SubmitAsync(script, 3_000, new JobRequest { Type = "t" });

            await worker.SlowDownAsync(after: 1_000);
            await script.WaitAsync(TimeSpan.FromMilliseconds(100));

            var queue = await QueueAsync(script);
            Assert.InRange(queue.Prefetched, 100, 50 * Slots);
            Assert.Equal(Slots, queue.Leased - queue.Prefetched);
            var workers = new V1.WorkerService.WorkerServiceClient(script.Client.Invoker);
            var listed = Assert.Single((await workers.ListWorkersAsync(new V1.ListWorkersRequest())).Workers);
            Assert.Equal((Slots, queue.Prefetched), (listed.Running, listed.Prefetched));
        });

    [Fact]
    public void A_worker_whose_handlers_become_slow_releases_its_prefetched_jobs_within_a_second() =>
        Simulator.World.Play(async script =>
        {
            var worker = new SwitchingWorker(script);
            await SubmitAsync(script, 3_000, new JobRequest { Type = "t" });

            await worker.SlowDownAsync(after: 1_000);
            await script.WaitAsync(TimeSpan.FromSeconds(1));

            var queue = await QueueAsync(script);
            Assert.Equal((Slots, 0, 0), (queue.Leased, queue.Prefetched, queue.Failed));

            // The released jobs are not leased again while the handlers are slow.
            var leased = queue.Total.Started;
            await script.WaitAsync(TimeSpan.FromSeconds(8));
            Assert.Equal(leased, (await QueueAsync(script)).Total.Started);
        });

    [Fact]
    public void Quick_jobs_are_not_released_repeatedly_while_most_slots_run_long_jobs() =>
        Simulator.World.Play(async script =>
        {
            const int Quick = 3_000;
            await SubmitAsync(script, Slots - 1, new JobRequest { Type = "long" });
            await SubmitAsync(script, Quick, new JobRequest { Type = "quick" });
            _ = new JobWorker(script.WorkerOptions, async (job, _) =>
            {
                await script.WaitAsync(TimeSpan.FromMilliseconds(job.Type == "long" ? 60_000 : 2));
                return JobResult.Success();
            }).RunAsync(CancellationToken.None);

            await script.WaitAsync(TimeSpan.FromSeconds(8));

            // Each released job is leased again, so extra leases count the releases. Allow some, because the worker
            // prefetches too much until it detects that the handlers are slow.
            var queue = await QueueAsync(script);
            Assert.Equal(Quick, queue.Succeeded);
            Assert.InRange(queue.Total.Started - Quick, 0, 25 * Slots);
        });

    [Fact]
    public void A_job_reports_its_last_failure_as_its_error_even_after_a_release() =>
        Simulator.World.Play(async script =>
        {
            var started = 0;
            _ = new JobWorker(script.WorkerOptions, async (_, _) =>
            {
                await script.WaitAsync(++started < 3 ? TimeSpan.Zero : TimeSpan.FromMinutes(1));
                return started == 1 ? JobResult.Retry(TimeSpan.FromSeconds(1), "smtp down") : JobResult.Release("busy");
            }).RunAsync(CancellationToken.None);
            await script.Client.SubmitAsync(new JobRequest { Id = "mail", Type = "t" });

            await script.WaitAsync(TimeSpan.FromSeconds(3));

            var job = await script.Client.GetAsync("mail");
            Assert.Equal(
                [AttemptOutcome.Released, AttemptOutcome.Failed], job.History.Select(static lease => lease.Outcome));
            Assert.Equal("smtp down", job.Error);
        });

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 50)]
    public void Prefetching_uses_no_attempt_and_leaves_out_jobs_with_one_attempt(int maxAttempts, int releases) =>
        Simulator.World.Play(async script =>
        {
            var once = new JobRequest { Id = "once", Type = "once", Retry = new() { MaxAttempts = maxAttempts } };
            var attempts = new List<int>();
            var options = script.WorkerOptions with { Slots = 1 };
            var slowStarted = new TaskCompletionSource();
            var slowEnded = new TaskCompletionSource();
            _ = new JobWorker(options)
                .On("quick", static (_, _) => ValueTask.FromResult(JobResult.Success()))
                .On("slow", async (_, _) =>
                {
                    slowStarted.SetResult();
                    await slowEnded.Task;
                    return JobResult.Success();
                })
                .On("once", (job, _) =>
                {
                    attempts.Add(job.Attempt);
                    return ValueTask.FromResult(JobResult.Success());
                })
                .RunAsync(CancellationToken.None);
            await script.Client.SubmitAsync(once with { Delay = TimeSpan.FromDays(1) });

            var tokens = new HashSet<long>();
            for (var round = 0; round < 50; round++)
            {
                await SubmitAsync(script, 200, new JobRequest { Type = "quick" });
                await script.Client.SubmitAsync(new JobRequest { Type = "slow" });
                await slowStarted.Task;
                await script.Client.RescheduleAsync("once", TimeSpan.Zero);
                await script.WaitAsync(TimeSpan.FromMilliseconds(500));

                var job = await script.Client.GetAsync("once");
                Assert.Equal((JobState.Ready, 0), (job.State, job.Attempts));
                Assert.All(job.History, static lease => Assert.Equal(AttemptOutcome.Released, lease.Outcome));
                tokens.UnionWith(job.History.Select(static lease => lease.FencingToken));
                await script.Client.RescheduleAsync("once", TimeSpan.FromDays(1));
                var ended = slowEnded;
                (slowStarted, slowEnded) = (new TaskCompletionSource(), new TaskCompletionSource());
                ended.SetResult();
            }

            Assert.Equal(releases, tokens.Count);
            await script.Client.RescheduleAsync("once", TimeSpan.Zero);
            await script.WaitAsync(TimeSpan.FromSeconds(1));
            Assert.Equal(JobState.Succeeded, (await script.Client.GetAsync("once")).State);
            Assert.Equal([1], attempts);
        });

    private static async Task StartImportAsync(ScriptContext script, Action<JobContext> onOther)
    {
        await SubmitAsync(script, 2_000, new JobRequest { Type = "t", Queue = "import" });
        _ = new JobWorker(script.WorkerOptions with { Queues = ["import", "other"] }, async (job, _) =>
        {
            if (job.Queue == "other")
            {
                onOther(job);
            }
            else
            {
                await script.WaitAsync(Row);
            }

            return JobResult.Success();
        }).RunAsync(CancellationToken.None);
    }

    private static async Task SubmitAsync(ScriptContext script, int count, JobRequest job) => Assert.All(
        await script.Client.TrySubmitManyAsync([.. Enumerable.Repeat(job, count)]),
        static result => Assert.Null(result.Error));

    private static async Task<QueueInfo> QueueAsync(ScriptContext script) =>
        (await script.Client.Admin.ListQueuesAsync()).Single(static queue => queue.Name == "default");

    /// <summary>A worker whose handlers take 1 ms at first, and later 10 s.</summary>
    private sealed class SwitchingWorker
    {
        private readonly TaskCompletionSource _slow = new();
        private int _quickLeft = int.MaxValue;

        public SwitchingWorker(ScriptContext script) => _ = new JobWorker(script.WorkerOptions, async (_, _) =>
        {
            var isQuick = _quickLeft-- > 0;
            if (!isQuick)
            {
                _slow.TrySetResult();
            }

            await script.WaitAsync(TimeSpan.FromMilliseconds(isQuick ? 1 : 10_000));
            return JobResult.Success();
        }).RunAsync(CancellationToken.None);

        /// <summary>
        /// Makes the handlers slow after the given number of further jobs. The task completes when the first slow
        /// handler starts.
        /// </summary>
        public Task SlowDownAsync(int after)
        {
            _quickLeft = after;
            return _slow.Task;
        }
    }
}
