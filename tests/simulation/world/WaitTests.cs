using System.Text;
using Sched.Sdk;
using Sched.Tests.Simulator;
using Sched.Tests.Simulator.Plan;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>Tests waits, watches and results with the real SDK, on a simulated cluster.</summary>
public sealed class WaitTests
{
    // Far less than a long poll, so a missing notification fails the test.
    private static readonly TimeSpan Promptly = TimeSpan.FromMilliseconds(500);

    private static readonly JobRequest Job = new() { Id = "a", Type = "t" };

    [Theory]
    [InlineData("plain success", JobState.Succeeded)]
    [InlineData("result", JobState.Succeeded)]
    [InlineData("failure", JobState.Dead)]
    [InlineData("cancel", JobState.Cancelled)]
    [InlineData("bulk cancel", JobState.Cancelled)]
    [InlineData("delete", JobState.Cancelled)]
    [InlineData("replace", JobState.Cancelled)]
    [InlineData("deadline", JobState.Expired)]
    [InlineData("release", JobState.Unknown)]
    public void Every_way_to_finish_wakes_waiters_and_watchers(string way, JobState state) => Play(async script =>
    {
        var client = script.Client;
        var job = way switch
        {
            "replace" => Job with { Unique = new UniqueKey { Key = "k", OnConflict = UniqueConflict.Replace } },
            "deadline" => Job with { StartDeadline = TimeSpan.FromSeconds(2) },
            "release" => Job with { Delivery = Delivery.AtMostOnce },
            _ => Job,
        };
        await client.SubmitAsync(job);
        var (waiting, watching) = (client.WaitAsync("a"), CollectAsync(client.WatchAsync("a")));
        await script.WaitAsync(TimeSpan.FromSeconds(1.9));
        Assert.False(waiting.IsCompleted || watching.IsCompleted);

        await (way switch
        {
            "plain success" => Work(script, static _ => JobResult.Success()),
            "result" => Work(script, static _ => JobResult.Success("42"u8)),
            "failure" => Work(script, static _ => JobResult.Fail("no")),
            "release" => Work(script, static _ => JobResult.Release("leaving")),
            "cancel" => client.CancelAsync("a"),
            "bulk cancel" => client.BulkOperations.CancelAsync(new JobFilter { Queue = "default" }),
            "delete" => client.DeleteAsync("a"),
            "replace" => client.SubmitAsync(job with { Id = "b" }),
            _ => Task.CompletedTask,
        });

        Assert.Equal(state, (await SoonAsync(script, waiting)).State);
        Assert.Equal(state, Assert.Single(await SoonAsync(script, watching), static it => it.IsFinished).State);
    });

    // The timing wheel hands over the jobs that are due on the minute as one list.
    [Theory]
    [InlineData(0)]
    [InlineData(7)]
    public void A_watch_reports_that_a_scheduled_job_has_become_ready(int second) => Play(async script =>
    {
        var now = script.Time.GetUtcNow();
        var due = now.AddTicks(-(now.UtcTicks % TimeSpan.TicksPerMinute)).AddSeconds(180 + second);
        await script.Client.SubmitAsync(Job with { Due = due });
        await script.WaitAsync(TimeSpan.FromSeconds((due - script.Time.GetUtcNow()).TotalSeconds - 10));
        await using var updates = script.Client.WatchAsync("a").GetAsyncEnumerator();
        Assert.True(await updates.MoveNextAsync());
        Assert.Equal(JobState.Scheduled, updates.Current.State);

        Assert.True(await updates.MoveNextAsync());

        Assert.Equal(JobState.Ready, updates.Current.State);
        Assert.InRange(script.Time.GetUtcNow(), due.AddSeconds(-5), due.AddSeconds(5));
    });

    [Fact]
    public void A_wait_outlasts_a_snooze_and_a_new_wait_follows_a_requeued_job() => Play(async script =>
    {
        var runs = 0;
        await script.Client.SubmitAsync(Job);
        var (waiting, watching) = (script.Client.WaitAsync("a"), CollectAsync(script.Client.WatchAsync("a")));
        await Work(script, _ => ++runs switch
        {
            1 or 3 => JobResult.Snooze(TimeSpan.FromSeconds(5)),
            2 => JobResult.Fail("no"),
            _ => JobResult.Success("42"u8),
        });
        await script.WaitAsync(TimeSpan.FromSeconds(4));
        Assert.False(waiting.IsCompleted);
        await script.WaitAsync(TimeSpan.FromSeconds(1.5));
        Assert.Equal(JobState.Dead, (await SoonAsync(script, waiting)).State);
        Assert.Contains(await SoonAsync(script, watching), static it => it.State == JobState.Scheduled);

        await script.Client.RequeueAsync("a");
        var result = script.Client.GetResultAsync("a");
        await script.WaitAsync(TimeSpan.FromSeconds(5.5));

        Assert.Equal("42"u8.ToArray(), (await SoonAsync(script, result)).ToArray());
    });

    [Fact]
    public void Deleting_the_namespace_ends_a_wait() => Play(async script =>
    {
        var queues = new V1.QueueService.QueueServiceClient(script.Client.Invoker);
        await queues.PutNamespaceAsync(new V1.PutNamespaceRequest { Name = "shop" });
        using var shop = script.Client.InNamespace("shop");
        await shop.SubmitAsync(Job);
        var waiting = shop.GetResultAsync("a");
        await script.WaitAsync(TimeSpan.FromSeconds(1));

        await queues.DeleteNamespaceAsync(new V1.DeleteNamespaceRequest { Name = "shop", Force = true });

        Assert.True(await Record.ExceptionAsync(() => SoonAsync(script, waiting))
            is JobResultException { State: JobState.Cancelled }
            or SchedException { Reason: ErrorReasons.NamespaceNotFound });
    });

    [Fact]
    public void A_watch_reports_attempts_and_progress_and_a_wait_outlasts_a_retry() => Play(async script =>
    {
        await script.Client.SubmitAsync(Job with { Payload = "in"u8.ToArray() });
        var (result, watching) = (script.Client.GetResultAsync("a"), CollectAsync(script.Client.WatchAsync("a")));
        _ = new JobWorker(script.WorkerOptions, async (job, _) =>
        {
            await script.WaitAsync(TimeSpan.FromSeconds(2));
            job.ReportProgress(10 * job.Attempt);
            await script.WaitAsync(TimeSpan.FromSeconds(3));
            return job.Attempt == 1 ? JobResult.Retry(TimeSpan.FromSeconds(40), "down") : JobResult.Success("42"u8);
        }).RunAsync(CancellationToken.None);

        Assert.Equal("42"u8.ToArray(), (await result).ToArray());
        var updates = await watching;
        Assert.Equal(
            [(1, 10), (2, 20)],
            updates.Where(static it => it.Progress is not null)
                .Select(static it => (it.Attempts, it.Progress!.Percent)).Distinct());
        Assert.Contains(updates, static it => it is { State: JobState.Scheduled, Error: "down" });
        Assert.All(updates, static it => Assert.True(it.Payload.IsEmpty));
        Assert.Equal("42"u8.ToArray(), updates[^1].Result.ToArray());
    });

    [Theory]
    [InlineData(nameof(FaultKind.CrashNode))]
    [InlineData(nameof(FaultKind.IsolateNode))]
    public void Waits_and_watches_resume_after_the_leader_is_lost(string fault) => Play(async script =>
    {
        await script.Client.SubmitAsync(Job);
        var (waiting, watching) = (script.Client.WaitAsync("a"), CollectAsync(script.Client.WatchAsync("a")));
        await script.WaitAsync(TimeSpan.FromSeconds(1));

        script.InjectIntoLeader(Enum.Parse<FaultKind>(fault));
        await script.WaitAsync(TimeSpan.FromSeconds(15));
        await script.Client.CancelAsync("a");

        Assert.Equal(JobState.Cancelled, (await SoonAsync(script, waiting)).State);
        Assert.Single(await SoonAsync(script, watching), static it => it.IsFinished);
    });

    [Fact]
    public void Cancelling_a_wait_leaves_the_job_and_other_waiters() => Play(async script =>
    {
        await script.Client.SubmitAsync(Job);
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(1), script.Time);
        var other = script.Client.GetResultAsync("a");
        var watching = CollectAsync(script.Client.WatchAsync("a", stop.Token));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => script.Client.WaitAsync("a", stop.Token));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watching);
        await script.WaitAsync(TimeSpan.FromSeconds(1));
        await Work(script, static _ => JobResult.Fail("no disk"));

        var error = await Assert.ThrowsAsync<JobResultException>(() => SoonAsync(script, other));
        Assert.Equal((JobState.Dead, "no disk"), (error.State, error.Error));
    });

    [Fact]
    public void A_pending_job_is_awaited_only_while_it_is_expected() => Play(async script =>
    {
        await Work(script, static _ => JobResult.Success());
        var (waiting, asked) = (script.Client.WaitForPendingAsync("a", isExpected: null), 0);
        var missing = await Assert.ThrowsAsync<SchedException>(
            () => script.Client.WaitForPendingAsync(
                "b", _ => Task.FromResult(++asked < 3), TestContext.Current.CancellationToken));
        Assert.Equal((ErrorReasons.JobNotFound, 3), (missing.Reason, asked));

        await script.Client.SubmitAsync(Job);

        Assert.Equal(JobState.Succeeded, (await SoonAsync(script, waiting)).State);
    });

    [Fact]
    public void A_batch_reports_its_counts_and_finishes_only_after_it_is_closed() => Play(async script =>
    {
        var batches = script.Client.Batches;
        await batches.OpenAsync("b");
        var (waiting, watching) = (batches.WaitAsync("b"), CollectAsync(batches.WatchAsync("b")));
        await Work(script, static job => job.Type == "t" ? JobResult.Success() : JobResult.Fail("no"));
        await script.Client.SubmitAsync(Job with { Batch = "b" });
        await script.WaitAsync(TimeSpan.FromSeconds(1));
        await script.Client.SubmitAsync(new JobRequest { Id = "bad", Type = "bad", Batch = "b" });
        await script.WaitAsync(TimeSpan.FromSeconds(1));
        Assert.False(waiting.IsCompleted);

        await batches.CloseAsync("b");

        Assert.True(await SoonAsync(script, waiting) is { State: BatchState.Done, Succeeded: 1, Dead: 1 });
        var updates = await SoonAsync(script, watching);
        Assert.Contains(updates, static it => it is { Succeeded: 1, Dead: 0 });
        Assert.Same(updates[^1], Assert.Single(updates, static it => it.IsFinished));
    });

    [Theory]
    [InlineData(JobResult.MaxResultBytes, false)]
    [InlineData(JobResult.MaxResultBytes + 1, true)]
    public void A_waiter_and_a_continuation_get_the_whole_result_or_learn_that_it_was_truncated(
        int bytes, bool isTruncated) => Play(async script =>
    {
        var result = Encoding.UTF8.GetBytes(new string('r', bytes));
        result[0] = 0xFF;
        var next = new TaskCompletionSource<JobContext>();
        await Work(script, job => job.Type == "next" && next.TrySetResult(job)
            ? JobResult.Success()
            : JobResult.Success(result));

        await script.Client.SubmitAsync(Job with { OnSuccess = new JobRequest { Type = "next" } });

        var predecessor = await script.Client.WaitAsync("a");
        Assert.Equal((JobState.Succeeded, isTruncated), (predecessor.State, predecessor.IsResultTruncated));
        Assert.Equal(isTruncated, Record.Exception(() => predecessor.EnsureResult()) is JobResultException);
        var followUp = await next.Task;
        Assert.Equal(isTruncated ? result[..4_096] : result, followUp.PredecessorResult.ToArray());
        Assert.Equal(isTruncated, followUp.IsPredecessorResultTruncated);
    });

    [Fact]
    public void A_job_that_only_a_dependent_keeps_is_found_for_as_long_as_it_holds_its_ID() => Play(async script =>
    {
        var (client, hour) = (script.Client, TimeSpan.FromHours(1));
        await client.Admin.PutQueueAsync("default", new QueuePolicy { SucceededRetention = hour });
        await client.TrySubmitManyAsync(
            [Job, Job with { Id = "control" }, Job with { Id = "b", After = new() { Jobs = ["a"] } }]);
        using var stop = new CancellationTokenSource();
        var worker = new JobWorker(
            script.WorkerOptions,
            static (job, _) => ValueTask.FromResult(job.Id == "b" ? JobResult.Fail("no") : JobResult.Success()));
        _ = worker.RunAsync(stop.Token);
        await client.WaitAsync("b");
        stop.Cancel();

        script.SuspendMachines(2 * hour);
        await script.WaitAsync(TimeSpan.FromSeconds(70));

        var missing = await Assert.ThrowsAsync<SchedException>(
            () => client.GetAsync("control", CancellationToken.None));
        Assert.Equal(ErrorReasons.JobNotFound, missing.Reason);
        Assert.True((await client.SubmitAsync(Job)).IsDuplicate);
        Assert.Equal(JobState.Succeeded, (await client.GetAsync("a")).State);
        Assert.Equal(JobState.Succeeded, (await client.WaitAsync("a")).State);
        Assert.Empty(await CollectAsync(client.ListAttemptsAsync("a")));
    });

    private static void Play(Func<ScriptContext, Task> script) => Simulator.World.Play(script);

    private static Task Work(ScriptContext script, Func<JobContext, JobResult> handle)
    {
        _ = new JobWorker(script.WorkerOptions, (job, _) => ValueTask.FromResult(handle(job)))
            .RunAsync(CancellationToken.None);
        return Task.CompletedTask;
    }

    private static Task<T> SoonAsync<T>(ScriptContext script, Task<T> task) => task.WaitAsync(Promptly, script.Time);

    private static async Task<List<T>> CollectAsync<T>(IAsyncEnumerable<T> updates)
    {
        var all = new List<T>();
        await foreach (var update in updates)
        {
            all.Add(update);
        }

        return all;
    }
}
