using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Outbox;

/// <content>Operations by key, and handles. Unless a test starts its host, it runs each relay pass itself.</content>
public abstract partial class OutboxTests
{
    private static readonly TimeSpan Later = TimeSpan.FromDays(3);

    // Only the cluster rejects this delay, because it counts the range of due times from its own creation.
    private static readonly TimeSpan TooLate = TimeSpan.FromMilliseconds((1L << 40) - 2);

    [Fact]
    public async Task A_later_put_keeps_the_pause_of_an_undelivered_put()
    {
        using var host = NewHost();
        var daily = ScheduleTimes.Daily(new TimeOnly(8, 0), "UTC");
        await RunInAsync(host, jobs => jobs.PutSchedule(_queue, daily, new Paid(1), new() { Paused = true }));
        await RunInAsync(host, jobs => jobs.PutSchedule(_queue, daily, new Paid(2)));

        await DrainAsync(host);

        var schedule = await host.Services.GetRequiredService<SchedClient>().Schedules.GetAsync(_queue, Cancelled);
        Assert.Equal(V1.ScheduleState.Paused, schedule.Proto.State);
        Assert.Contains('2', schedule.Proto.Spec.Job.Payload.ToStringUtf8());
    }

    [Fact]
    public async Task One_pass_sends_a_page_of_puts_of_one_schedule_in_order()
    {
        using var host = NewHost();
        var daily = ScheduleTimes.Daily(new TimeOnly(8, 0), "UTC");
        await RunInAsync(host, jobs =>
        {
            foreach (var number in Enumerable.Range(1, 300))
            {
                jobs.PutSchedule(_queue, daily, new Paid(number), number == 255 ? new() { Paused = true } : null);
            }
        });

        Assert.Equal((256, 44), (await RelayAsync(host), await RelayAsync(host)));

        var schedule = await host.Services.GetRequiredService<SchedClient>().Schedules.GetAsync(_queue, Cancelled);
        Assert.Equal(V1.ScheduleState.Paused, schedule.Proto.State);
        Assert.Contains("300", schedule.Proto.Spec.Job.Payload.ToStringUtf8(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_last_operation_on_a_key_or_schedule_takes_effect()
    {
        using var host = NewHost();
        var client = host.Services.GetRequiredService<SchedClient>();
        var (key, daily) = (_queue, ScheduleTimes.Daily(new TimeOnly(8, 0), "UTC"));
        var first = await CommitAsync(host, jobs => jobs.SetByUniqueKey(key, new Paid(1), new() { Delay = Later }));

        // Keys that differ only in case, and a schedule with a key's name, are independent.
        var other = await CommitAsync(
            host, jobs => jobs.SetByUniqueKey(key.ToUpperInvariant(), new Paid(2), new() { Delay = Later }));
        await RunInAsync(host, jobs => jobs.PutSchedule(key, daily, new Paid(3)));
        Assert.Equal(3, await RelayAsync(host));
        Assert.Equal(JobState.Scheduled, (await client.GetAsync(first.Id, Cancelled)).State);
        await client.Schedules.GetAsync(key, Cancelled);

        var second = await CommitAsync(host, jobs => jobs.SetByUniqueKey(key, new Paid(4), new() { Delay = Later }));
        await RunInAsync(host, jobs =>
        {
            jobs.CancelByUniqueKey(key);
            jobs.DeleteSchedule(key);
            jobs.DeleteSchedule($"{key}-missing");
        });
        await RelayAsync(host);

        Assert.Equal(0, await CountAsync());
        Assert.Equal(JobState.Cancelled, (await first.WaitAsync(Cancelled)).State);
        Assert.Equal(NotSubmittedReason.Superseded, await FailureOfAsync(second));
        Assert.Equal(JobState.Scheduled, (await client.GetAsync(other.Id, Cancelled)).State);
        var deleted = await Assert.ThrowsAsync<SchedException>(() => client.Schedules.GetAsync(key, Cancelled));
        Assert.Equal(ErrorReasons.ScheduleNotFound, deleted.Reason);
    }

    [Fact]
    public async Task Cancels_and_jobs_without_a_version_take_effect_in_order()
    {
        using var host = NewHost();
        var client = host.Services.GetRequiredService<SchedClient>();
        var options = new JobOptions { UniqueKey = _queue, Delay = Later };
        var first = await CommitAsync(host, jobs => jobs.Enqueue(new Paid(1), options));
        await CommitAsync(host, jobs => jobs.Enqueue(new Paid(2), options with { Delay = TooLate }));
        await RunInAsync(host, jobs => jobs.Signal($"{_queue}-missing", "go", true));
        await RelayAsync(host);
        Assert.Equal(1, await CountAsync());

        await RunInAsync(host, jobs => jobs.CancelByUniqueKey(_queue));
        var last = await CommitAsync(host, jobs => jobs.Enqueue(new Paid(3), options));
        await RelayAsync(host);

        Assert.Equal(0, await CountAsync());
        Assert.Equal(JobState.Cancelled, (await client.GetAsync(first.Id, Cancelled)).State);
        Assert.Equal(JobState.Scheduled, (await client.GetAsync(last.Id, Cancelled)).State);
    }

    [Fact]
    public async Task A_version_rises_after_a_cleanup_and_despite_a_slow_clock()
    {
        const string Version = "SELECT MAX(version) FROM sched_outbox_versions";
        using var host = NewHost();
        var database = host.Services.GetRequiredService<Sched.Hosting.Outbox>().Databases[0];
        await RunInAsync(host, jobs => jobs.CancelByUniqueKey(_queue));
        var first = (long)(await RunAsync(Version))!;
        await RelayAsync(host);
        Assert.Equal(0, await database.RemoveOldVersionsAsync(Cancelled));

        await RunInAsync(host, jobs => jobs.CancelByUniqueKey(_queue));
        await RunAsync("UPDATE sched_outbox_versions SET version = version - 90000000000");
        Assert.Equal(0, await database.RemoveOldVersionsAsync(Cancelled));
        await RelayAsync(host);
        Assert.Equal(1, await database.RemoveOldVersionsAsync(Cancelled));
        Assert.Equal(DBNull.Value, await RunAsync(Version));

        await RunInAsync(host, jobs => jobs.CancelByUniqueKey(_queue));
        Assert.InRange((long)(await RunAsync(Version))!, first + 1, first + 3_600_000_000);

        await RunAsync($"UPDATE sched_outbox_versions SET version = {first * 2}");
        await RunInAsync(host, jobs => jobs.CancelByUniqueKey(_queue));
        Assert.Equal((first * 2) + 1, await RunAsync(Version));
    }

    [Fact]
    public async Task A_rejected_job_ends_its_wait_and_is_discarded_by_a_later_cancel()
    {
        using var host = NewHost();
        var job = await CommitAsync(
            host, jobs => jobs.SetByUniqueKey(_queue, new Paid(1), new() { Delay = TooLate }));
        await RelayAsync(host);
        Assert.Equal(NotSubmittedReason.Rejected, await FailureOfAsync(job));

        await RunInAsync(host, jobs => jobs.CancelByUniqueKey(_queue));
        await RelayAsync(host);
        Assert.Equal(0, await CountAsync());
    }

    [Fact]
    public async Task A_cancel_takes_effect_even_if_a_later_operation_is_rejected()
    {
        using var host = NewHost();
        var client = host.Services.GetRequiredService<SchedClient>();
        var daily = ScheduleTimes.Daily(new TimeOnly(8, 0), "UTC");
        var first = await CommitAsync(host, jobs => jobs.SetByUniqueKey(_queue, new Paid(1), new() { Delay = Later }));
        await RunInAsync(host, jobs => jobs.PutSchedule(_queue, daily, new Paid(2)));
        await DrainAsync(host);

        await RunInAsync(host, jobs =>
        {
            jobs.CancelByUniqueKey(_queue);
            jobs.CancelByUniqueKey(_queue);
            jobs.SetByUniqueKey(_queue, new Paid(3), new() { Delay = TooLate });
            jobs.DeleteSchedule(_queue);
            jobs.PutSchedule(_queue, ScheduleTimes.Elapsed(TimeSpan.FromMilliseconds(1)), new Paid(4));
        });
        await DrainAsync(host);

        Assert.Equal(2, await CountAsync());
        Assert.Equal(JobState.Cancelled, (await client.GetAsync(first.Id, Cancelled)).State);
        var deleted = await Assert.ThrowsAsync<SchedException>(() => client.Schedules.GetAsync(_queue, Cancelled));
        Assert.Equal(ErrorReasons.ScheduleNotFound, deleted.Reason);
    }

    [Fact]
    public async Task Operations_that_are_written_again_take_effect_once()
    {
        using var host = NewHost();
        var (jobs, operations) = (host.Services.GetRequiredService<IJobClient>(), new List<OutboxOperation>());
        jobs.RecordTo(operations.Add).CancelByUniqueKey(_queue);
        var job = jobs.RecordTo(operations.Add).SetByUniqueKey(_queue, new Paid(1), new() { Delay = Later });

        foreach (var commits in new[] { false, true, true })
        {
            await WriteAsync(jobs, operations, commits);
            await DrainAsync(host);
        }

        Assert.Equal(0, await CountAsync());
        Assert.Equal(JobState.Scheduled, (await job.WatchAsync(Cancelled).FirstAsync(Cancelled)).State);
    }

    [Fact]
    public async Task Handles_with_the_same_ID_each_report_their_own_outcome()
    {
        using var host = await StartAsync();
        var (jobs, operations) = (host.Services.GetRequiredService<IJobClient>(), new List<OutboxOperation>());
        var first = await CommitAsync(host, recorder => recorder.Enqueue(new Paid(6), WithId()));
        await first.WaitAsync(Cancelled);

        var rolledBack = jobs.RecordTo(operations.Add).Enqueue(new Paid(7), WithId());
        await WriteAsync(jobs, operations, commits: false);
        Assert.Equal(NotSubmittedReason.NotCommitted, await FailureOfAsync(rolledBack));

        var reused = await CommitAsync(host, recorder => recorder.Enqueue(new Paid(8), WithId()));
        Assert.Equal(NotSubmittedReason.Rejected, await FailureOfAsync(reused));
        Assert.Equal(JobState.Succeeded, (await first.WaitAsync(Cancelled)).State);

        JobOptions WithId() => new() { Id = _queue };
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_wait_that_starts_inside_the_transaction_follows_its_outcome(bool commits)
    {
        using var host = await StartAsync();
        await using var connection = Connect(Database);
        await connection.OpenAsync(Cancelled);
        await using var transaction = await connection.BeginTransactionAsync(Cancelled);
        var jobs = host.Services.GetRequiredService<IJobClient>().In(transaction);
        JobHandle[] handles =
        [
            await jobs.EnqueueAsync(new Paid(1), Cancelled),
            await jobs.EnqueueAsync(new Paid(2), new() { Id = _queue }, Cancelled),
            await jobs.SetByUniqueKeyAsync(_queue, new Paid(3), cancellationToken: Cancelled),
        ];
        var waits = Array.ConvertAll(handles, static job => job.WaitAsync(Cancelled));
        await Raft.Eventually.NeverHolds(
            () => waits.Any(static wait => wait.IsCompleted), TimeSpan.FromMilliseconds(200));

        await (commits ? transaction.CommitAsync(Cancelled) : transaction.RollbackAsync(Cancelled));

        foreach (var wait in waits)
        {
            if (commits)
            {
                Assert.Equal(JobState.Succeeded, (await wait).State);
            }
            else
            {
                var error = await Assert.ThrowsAsync<JobNotSubmittedException>(() => wait);
                Assert.Equal(NotSubmittedReason.NotCommitted, error.Reason);
            }
        }
    }

    protected async Task CheckNoDeadlockAsync()
    {
        using var host = await StartAsync();
        string[] keys = [.. Enumerable.Range(0, 4).Select(number => $"{_queue}-{number}")];
        await RunInAsync(host, jobs => Array.ForEach(keys, jobs.CancelByUniqueKey));

        await Task.WhenAll(Enumerable.Range(0, 5).Select(async _ =>
        {
            for (var round = 0; round < 8; round++)
            {
                await RunInAsync(host, jobs => Array.ForEach([.. keys.Shuffle().Take(3)], jobs.CancelByUniqueKey));
            }
        }));

        await Raft.Eventually.HoldsAsync(async () => await CountAsync() == 0, "the table is empty");
    }

    private static async Task<NotSubmittedReason> FailureOfAsync(JobHandle job) =>
        (await Assert.ThrowsAsync<JobNotSubmittedException>(() => job.WaitAsync(Cancelled))).Reason;

    private static async Task DrainAsync(IHost host)
    {
        while (await RelayAsync(host) > 0)
        {
        }
    }

    private async Task<JobHandle> CommitAsync(IHost host, Func<JobRecorder, JobHandle> record)
    {
        JobHandle? job = null;
        await RunInAsync(host, jobs => job = record(jobs));
        return job!;
    }

    private async Task RunInAsync(IHost host, Action<JobRecorder> record)
    {
        var (jobs, operations) = (host.Services.GetRequiredService<IJobClient>(), new List<OutboxOperation>());
        record(jobs.RecordTo(operations.Add));
        await WriteAsync(jobs, operations, commits: true);
    }

    private async Task WriteAsync(IJobClient jobs, List<OutboxOperation> operations, bool commits)
    {
        await using var connection = Connect(Database);
        await connection.OpenAsync(Cancelled);
        await using var transaction = await connection.BeginTransactionAsync(Cancelled);
        await jobs.In(transaction).WriteAsync(operations, Cancelled);
        await (commits ? transaction.CommitAsync(Cancelled) : transaction.RollbackAsync(Cancelled));
    }
}
