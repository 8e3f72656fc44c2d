using Sched.Sdk;
using Sched.Tests.Simulator;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>Tests lists and counts of unfinished jobs by state, on a simulated cluster.</summary>
public sealed class JobFilterTests
{
    private static readonly JobRequest Job = new() { Type = "t" };

    [Theory]
    [InlineData(JobState.Ready)]
    [InlineData(JobState.Scheduled)]
    public void A_list_by_state_reads_no_jobs_in_the_other_state(JobState state) => Simulator.World.Play(async script =>
    {
        var client = script.Client;
        var now = script.Time.GetUtcNow();
        var minute = now.AddTicks(-(now.Ticks % TimeSpan.TicksPerMinute));

        // The scheduled jobs are in every tier of the timing wheel, and a limit blocks some of the ready jobs.
        JobRequest[] scheduled =
        [
            Job with { Delay = TimeSpan.FromSeconds(50) }, Job with { Delay = TimeSpan.FromMinutes(30) },
            Job with { Delay = TimeSpan.FromDays(5) }, Job with { Delay = TimeSpan.FromDays(300), Key = "k" },
            Job with { Due = minute.AddMinutes(2) }, Job with { Due = minute.AddMinutes(40) },
        ];
        JobRequest[] ready = [Job, Job with { Key = "k" }, Job with { Priority = 0 }, Job with { Queue = "other" }];
        var (wanted, others) = state == JobState.Ready ? (ready, scheduled) : (scheduled, ready);
        await client.TrySubmitManyAsync([.. Enumerable.Repeat(others[0], 1_200)]);
        await client.TrySubmitManyAsync([.. wanted.Select(static (job, i) => job with { Id = $"wanted-{i}" })]);

        var page = await client.ListPageAsync(new JobFilter { States = [state] });

        Assert.Equal(wanted.Select(static (_, i) => $"wanted-{i}"), page.Jobs.Select(static job => job.Id));
        Assert.Equal((wanted.Length, ""), (page.Scanned, page.NextPageToken));
    });

    [Fact]
    public void A_count_by_state_and_type_sees_each_job_once() => Simulator.World.Play(async script =>
    {
        // More jobs than one scan of the engine keeps, and a job that has left a stale ticket behind.
        var (client, later) = (script.Client, Job with { Delay = TimeSpan.FromHours(1) });
        await client.SubmitAsync(later with { Id = "moved" });
        await client.RescheduleAsync("moved", TimeSpan.FromHours(2));
        await client.TrySubmitManyAsync([.. Enumerable.Repeat(later, 4_200)]);

        Assert.Equal(4_201, (await client.CountAsync(new() { States = [JobState.Scheduled], Type = "t" })).Total);
    });

    [Fact]
    public void Retrying_running_and_prefetched_jobs_are_told_apart() => Simulator.World.Play(async script =>
    {
        var client = script.Client;
        var never = new TaskCompletionSource<JobResult>();
        var options = script.WorkerOptions with { Slots = 1, Prefetch = 2 };
        _ = new JobWorker(options, async (job, _) => job.Id switch
        {
            "retrying" => JobResult.Retry("no"),
            "permanent" => JobResult.Fail("no"),
            "exhausted" => JobResult.Retry("no"),
            _ => await never.Task,
        }).RunAsync(CancellationToken.None);
        await client.TrySubmitManyAsync(
        [
            Job with { Id = "scheduled", Delay = TimeSpan.FromHours(1) },
            Job with { Id = "retrying", Retry = new() { Delays = [TimeSpan.FromHours(1)] } },
            Job with { Id = "permanent" }, Job with { Id = "exhausted", Retry = new() { MaxAttempts = 1 } },
            Job with { Id = "running" }, Job with { Id = "next-1" }, Job with { Id = "next-2" },
        ]);
        await script.WaitAsync(TimeSpan.FromSeconds(5));

        await FindsAsync(script, new() { States = [JobState.Scheduled], WithoutFailed = true }, "scheduled");
        await FindsAsync(script, new() { States = [JobState.Scheduled], Failed = true }, "retrying");
        await FindsAsync(script, new() { Running = true }, "running");
        await FindsAsync(script, new() { Prefetched = true }, "next-1", "next-2");
        await FindsAsync(script, new() { WithoutFailed = true }, "scheduled", "running", "next-1", "next-2");
        Assert.True((await client.GetAsync("permanent")).HasFailedPermanently);
        Assert.False((await client.GetAsync("exhausted")).HasFailedPermanently);
        var group = Assert.Single((await client.CountErrorsAsync(new() { Failed = true })).Errors);
        Assert.Equal((3, 1), (group.Count, group.FailedPermanently));
        var error = await Assert.ThrowsAsync<SchedException>(
            () => client.CountAsync(new() { Running = true, Prefetched = true }, null, CancellationToken.None));
        Assert.Equal("filter.prefetched", Assert.Single(error.Fields).Path);
    });

    [Fact]
    public void Error_groups_and_batches_name_the_keys_of_their_jobs() => Simulator.World.Play(async script =>
    {
        var client = script.Client;
        _ = new JobWorker(script.WorkerOptions, static (_, _) => ValueTask.FromResult(JobResult.Fail("no")))
            .RunAsync(CancellationToken.None);
        await client.Batches.OpenAsync("import");
        await client.Batches.OpenAsync("empty");
        await client.SubmitAsync(Job with { Id = "a", Key = "acme", Batch = "import" });
        await client.TrySubmitManyAsync([Job with { Key = "zeta" }, Job]);
        await script.WaitAsync(TimeSpan.FromSeconds(5));

        var group = Assert.Single((await client.CountErrorsAsync(new() { Failed = true })).Errors);
        Assert.Equal(["acme", "zeta"], group.Keys);
        Assert.Equal(["", "acme"], (await client.Batches.ListAsync()).Select(static batch => batch.Key));
        Assert.Equal("acme", (await client.Batches.GetAsync("import")).Key);
    });

    [Fact]
    public void A_queue_filter_includes_the_jobs_of_deleted_queues_of_its_name() => Simulator.World.Play(async script =>
    {
        var client = script.Client;
        await FailAndDeleteQueueAsync(script, [Job with { Id = "first" }]);
        await FailAndDeleteQueueAsync(script, [Job with { Id = "second" }]);
        await client.TrySubmitManyAsync([Job with { Id = "ready" }, Job with { Id = "elsewhere", Queue = "other" }]);

        await FindsAsync(script, new() { Queue = "default" }, "ready", "second", "first");
        await FindsAsync(script, new() { Queue = "default", Failed = true }, "second", "first");
        await FindsAsync(script, new() { Queue = "default", States = [JobState.Ready] }, "ready");
        var errors = await client.CountErrorsAsync(new() { Queue = "default", Failed = true });
        Assert.Equal(("default", 2), Assert.Single(errors.Errors.Select(static group => (group.Queue, group.Count))));
        var stats = await new V1.JobService.JobServiceClient(client.Invoker)
            .GetJobTypeStatsAsync(new() { Queue = "default" });
        Assert.Equal(2, Assert.Single(stats.JobTypes).Current.Dead);
    });

    // The first step of 256 jobs creates the queue again.
    [Fact]
    public void A_bulk_requeue_finds_all_dead_jobs_of_a_deleted_queue() => Simulator.World.Play(async script =>
    {
        var client = script.Client;
        await FailAndDeleteQueueAsync(script, [.. Enumerable.Repeat(Job, 600)]);

        var requeue = await client.BulkOperations.RequeueAsync(new() { Queue = "default" }, startOver: false);
        await client.BulkOperations.WaitAsync(requeue.Id);

        Assert.Equal(600, (await client.CountAsync(new() { States = [JobState.Ready] })).Total);
    });

    private static async Task FailAndDeleteQueueAsync(ScriptContext script, JobRequest[] jobs)
    {
        using var stop = new CancellationTokenSource();
        var working = new JobWorker(script.WorkerOptions, static (_, _) => ValueTask.FromResult(JobResult.Fail("no")))
            .RunAsync(stop.Token);
        await script.Client.TrySubmitManyAsync(jobs);
        await script.WaitAsync(TimeSpan.FromSeconds(20));
        stop.Cancel();
        await working;

        var deletion = await new V1.QueueService.QueueServiceClient(script.Client.Invoker)
            .DeleteQueueAsync(new() { Name = "default" });
        Assert.True(deletion.IsDone);
    }

    // A filter by type is counted by a search, and a filter without it from the counters.
    private static async Task FindsAsync(ScriptContext script, JobFilter filter, params string[] ids)
    {
        Assert.Equal(ids, (await script.Client.ListPageAsync(filter)).Jobs.Select(static job => job.Id));
        Assert.Equal(ids.Length, (await script.Client.CountAsync(filter)).Total);
        Assert.Equal(ids.Length, (await script.Client.CountAsync(filter with { Type = "t" })).Total);
    }
}
