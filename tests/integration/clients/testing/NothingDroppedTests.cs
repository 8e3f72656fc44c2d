using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Testing;
using Xunit;

namespace Sched.Tests.Integration.Testing;

/// <summary>A job either runs, or its loss fails a call, an attempt or a strict test.</summary>
public sealed class NothingDroppedTests : IDisposable
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 27, 12, 0, 0, TimeSpan.Zero);

    private readonly SqliteConnection _database = new($"Data Source={Guid.NewGuid():N};Mode=Memory;Cache=Shared");
    private readonly Notes _notes;

    public NothingDroppedTests()
    {
        var connectionString = _database.ConnectionString;
        _notes = new Notes { Connect = () => new SqliteConnection(connectionString) };
        _database.Open();
    }

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose() => _database.Dispose();

    [Theory]
    [InlineData(false, JobState.Scheduled)]
    [InlineData(true, JobState.Succeeded)]
    public async Task An_attempt_with_unsaved_operations_fails_unless_they_are_allowed(bool isAllowed, JobState state)
    {
        var application = _notes.NewApplication();
        application.Services.Configure<SchedOptions>(options => options.OnRun((_, services, next) =>
        {
            var operations = new List<OutboxOperation>();
            services.GetRequiredService<IJobClient>().RecordTo(operations.Add).Enqueue(new Countdown(0));
            if (isAllowed)
            {
                operations[0].AllowUnsaved();
            }

            return next();
        }));
        await using var sched = await SchedTest.StartAsync(application, Noon);
        await JobsOf(sched).EnqueueAsync(new Try("a", 0), cancellationToken: Cancelled);

        await sched.RunDueAsync();

        Assert.Equal(state, (await sched.AssertEnqueuedAsync<Try>()).Job.State);
    }

    [Fact]
    public async Task A_step_a_cursor_a_wait_or_children_with_unsaved_operations_is_rejected()
    {
        var application = _notes.NewApplication();
        application.Services.Configure<SchedOptions>(options => options.OnRun(async (job, services, next) =>
        {
            var operations = new List<OutboxOperation>();
            services.GetRequiredService<IJobClient>().RecordTo(operations.Add).Enqueue(new Countdown(0));
            var stop = TestContext.Current.CancellationToken;
            Func<Task>[] calls =
            [
                () => job.StepAsync("a", static () => 1, stop),
                () => job.StepAsync("a", token => job.SaveCursorAsync(1, token), stop),
                () => job.StepAsync("a", token => job.WaitForAsync(WaitTargets.ForJobs("other"), null, token), stop),
                () => job.RunChildrenAsync("a", [new Countdown(0)], stop),
            ];
            foreach (var call in calls)
            {
                await Assert.ThrowsAsync<InvalidOperationException>(call);
            }

            operations[0].AllowUnsaved();
            await next();
        }));
        await using var sched = await SchedTest.StartAsync(application, Noon);
        await JobsOf(sched).EnqueueAsync(new Try("a", 0), cancellationToken: Cancelled);

        await sched.RunDueAsync();

        Assert.Equal(JobState.Succeeded, (await sched.AssertEnqueuedAsync<Try>()).Job.State);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(600)]
    public async Task A_batch_in_a_transaction_runs_once_even_if_it_is_sent_again(int count)
    {
        await using var sched = await SchedTest.StartAsync(_notes.NewApplication(), Noon);
        sched.FailOnDeadJobs = true;
        var parts = Enumerable.Range(0, count).Select(static i => new Try($"{i}".PadLeft(200), 0));
        foreach (var runs in new[] { count + 1, 0 })
        {
            await CommitAsync(
                sched,
                jobs => jobs.EnqueueBatchAsync("video", parts, new() { OnSuccess = new Countdown(0) }, Cancelled));
            await sched.RunDueAsync();

            var notes = _notes.Take();
            Assert.Equal((runs, runs == 0 ? null : "0"), (notes.Length, notes.LastOrDefault()));
        }
    }

    [Theory]
    [InlineData("other", "countdown")]
    [InlineData("default", "other")]
    public async Task In_strict_mode_a_due_job_without_a_worker_or_handler_fails_once(string queue, string type)
    {
        await using var sched = await SchedTest.StartAsync(_notes.NewApplication(("Queue", "default")), Noon);
        sched.FailOnDeadJobs = true;
        await sched.Services.GetRequiredService<SchedClient>().SubmitAsync(
            new JobRequest { Id = "x", Queue = queue, Type = type, Delay = TimeSpan.FromHours(1) }, Cancelled);
        await sched.RunDueAsync();

        var failure = await Assert.ThrowsAsync<SchedAssertionException>(
            () => sched.AdvanceAsync(TimeSpan.FromHours(1)));

        Assert.Equal("x", Assert.Single(failure.Jobs).Id);
        await sched.RunDueAsync();
    }

    [Fact]
    public async Task During_an_outage_requests_fail_and_jobs_and_the_outbox_wait()
    {
        await using var sched = await SchedTest.StartAsync(_notes.NewApplication(), Noon);
        var soon = new JobOptions { Delay = TimeSpan.FromMinutes(10) };
        await JobsOf(sched).EnqueueAsync(new Try("late", 0), soon, Cancelled);
        await CommitAsync(sched, jobs => jobs.SetByUniqueKeyAsync("key", new Try("cancelled", 0), soon, Cancelled));
        await sched.RunDueAsync();

        await using (sched.Disconnect())
        {
            var error = await Assert.ThrowsAsync<SchedException>(
                () => JobsOf(sched).EnqueueAsync(new Countdown(0), cancellationToken: Cancelled));
            Assert.True(error.IsTransient);
            await CommitAsync(sched, jobs => jobs.CancelByUniqueKeyAsync("key", Cancelled));
            await CommitAsync(sched, jobs => jobs.EnqueueAsync(new Try("stored", 0), cancellationToken: Cancelled));
            await sched.AdvanceAsync(TimeSpan.FromHours(1));
            Assert.Empty(_notes.Take());
        }

        await sched.RunDueAsync();
        Assert.Equal(["late 1 at 13:00:00", "stored 1 at 13:00:00"], _notes.Take());
    }

    private static IJobClient JobsOf(SchedTest sched) => sched.Services.GetRequiredService<IJobClient>();

    private async Task CommitAsync(SchedTest sched, Func<IOutboxWriter, Task> write)
    {
        await using var transaction = await _database.BeginTransactionAsync(Cancelled);
        await write(JobsOf(sched).In(transaction));
        await transaction.CommitAsync(Cancelled);
    }
}
