using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Serialization;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Testing;
using Xunit;

namespace Sched.Tests.Integration.Testing;

/// <summary>Results, keys, schedules and batches through <see cref="IJobClient"/>, with an in-memory node.</summary>
public sealed partial class JobClientTests : IAsyncLifetime
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly string _database = $"Data Source={Guid.NewGuid():N};Mode=Memory;Cache=Shared";
    private readonly Journal _journal = new();
    private SchedTest _sched = null!;

    internal interface IJournal
    {
        void Note(string text, JobContext job);
    }

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private IJobClient Jobs => _sched.Services.GetRequiredService<IJobClient>();

    public async ValueTask InitializeAsync()
    {
        var application = Host.CreateEmptyApplicationBuilder(new());
        application.Services.AddSingleton(_journal).AddSingleton<IJournal>(_journal);
        application.AddSched(new JobCatalog().Add<Quotes, Quote, Price>().Add<Invoices, Invoice>(), sched =>
        {
            // As under Native AOT, only the types of the context can be serialized.
            sched.Json.TypeInfoResolver = Types.Default;
            sched.Outbox = _ => new SqliteConnection(_database);
            sched.AllowMethodCalls<IJournal>();
            sched.OnSubmit(static (_, job, _) => job.With("tenant", "acme"));
        });
        _sched = await SchedTest.StartAsync(application);
    }

    public ValueTask DisposeAsync() => _sched.DisposeAsync();

    [Fact]
    public async Task A_job_has_a_typed_result_and_a_repeated_submission_finds_it()
    {
        var (jobs, requestId, cancellationToken) = (Jobs, "request-1", Cancelled);

        var job = await jobs.EnqueueAsync(new Quote(6), new() { Id = requestId }, cancellationToken);
        Price price = await job.GetResultAsync(cancellationToken);
        await foreach (var update in jobs.WatchAsync(job.Id, cancellationToken))
        {
            Assert.Equal(JobState.Succeeded, update.State);
        }

        var again = await jobs.EnqueueAsync(new Quote(6), new() { Id = requestId }, cancellationToken);
        Assert.Equal((42, false), (price.Total, job.IsDuplicate));
        Assert.Equal((requestId, true, JobState.Succeeded), (again.Id, again.IsDuplicate, again.State));
        Assert.Equal(price, await again.GetResultAsync(cancellationToken));
    }

    [Fact]
    public async Task A_handle_from_an_ID_waits_for_a_job_that_is_submitted_later()
    {
        var price = Jobs.GetResultAsync<Price>("request-1", Cancelled);
        await _sched.RunDueAsync();

        await Jobs.EnqueueAsync(new Quote(6), new() { Id = "request-1" }, Cancelled);

        Assert.Equal(42, (await price).Total);
    }

    [Theory]
    [InlineData(-1, JobState.Dead)]
    [InlineData(256 * 1024, JobState.Succeeded)]
    public async Task A_failed_job_or_an_oversized_result_throws(int items, JobState state)
    {
        var job = await Jobs.EnqueueAsync(new Quote(items), cancellationToken: Cancelled);

        Assert.Equal(state, (await Assert.ThrowsAsync<JobResultException>(() => job.GetResultAsync(Cancelled))).State);
    }

    [Fact]
    public async Task A_continuation_reads_the_typed_result_of_its_predecessor()
    {
        await Jobs.EnqueueAsync(new Quote(3_000), new() { OnSuccess = new Invoice() }, Cancelled);
        await _sched.RunDueAsync();
        Assert.Equal(["invoice 21000 acme"], _journal.Lines);

        var orphan = await Jobs.EnqueueAsync(new Invoice(), Cancelled);
        var failed = await orphan.WaitAsync(Cancelled);
        Assert.Equal((JobState.Dead, 1), (failed.State, failed.Attempts));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Hooks_traces_and_method_calls_work_with_keys_and_schedules(bool isInTransaction)
    {
        await using var connection = new SqliteConnection(_database);
        await connection.OpenAsync(Cancelled);
        await using var transaction = await connection.BeginTransactionAsync(Cancelled);
        IJobWriter jobs = isInTransaction ? Jobs.In(transaction) : Jobs;
        var daily = ScheduleTimes.Daily(TimeOnly.FromDateTime(_sched.Now.UtcDateTime).AddHours(12), "UTC");
        using var request = new Activity("request").Start();

        await SetAsync("a", "replaced");
        await SetAsync("b", "cancelled");
        await jobs.CancelByUniqueKeyAsync("b", Cancelled);
        await jobs.CancelByUniqueKeyAsync("missing", Cancelled);
        await PutAsync("deleted");
        await jobs.DeleteScheduleAsync("deleted", Cancelled);
        await jobs.DeleteScheduleAsync("missing", Cancelled);
        await PutAsync("scheduled");
        JobHandle[] traced =
        [
            await SetAsync("a", "set"),
            await jobs.EnqueueAsync(new Quote(1), cancellationToken: Cancelled),
            .. await jobs.EnqueueManyAsync([new Quote(2), new Quote(3)], Cancelled),
        ];
        await transaction.CommitAsync(Cancelled);
        await _sched.RunDueAsync();

        foreach (var job in traced)
        {
            var headers = (await job.WatchAsync(Cancelled).FirstAsync(Cancelled)).Headers;
            Assert.Equal("acme", headers["tenant"]);
            Assert.Equal(request.TraceId, ActivityContext.Parse(headers["traceparent"], null).TraceId);
        }

        await _sched.AdvanceAsync(Day);
        Assert.Equal(["scheduled acme", "set acme"], _journal.Lines);

        Task<JobHandle> SetAsync(string key, string text) => jobs.SetByUniqueKeyAsync<IJournal>(
            key, journal => journal.Note(text, null!), new() { Delay = Day }, Cancelled);

        Task PutAsync(string name) => jobs.PutScheduleAsync<IJournal>(
            name, daily, journal => journal.Note(name, null!), cancellationToken: Cancelled);
    }

    [Fact]
    public async Task Outbox_jobs_of_one_key_run_in_order_in_an_ordered_queue()
    {
        await _sched.Services.GetRequiredService<SchedClient>().Admin
            .PutQueueAsync("default", new() { Ordering = QueueOrdering.Block }, Cancelled);
        await using var connection = new SqliteConnection(_database);
        await connection.OpenAsync(Cancelled);
        await using var transaction = await connection.BeginTransactionAsync(Cancelled);
        foreach (var text in new[] { "a", "b", "c" })
        {
            await Jobs.In(transaction).EnqueueAsync<IJournal>(
                journal => journal.Note(text, null!), new() { Key = "acme" }, Cancelled);
        }

        await transaction.CommitAsync(Cancelled);
        await _sched.RunDueAsync();

        Assert.Equal(["a acme", "b acme", "c acme"], _journal.Lines);
    }

    [Fact]
    public async Task A_job_is_rescheduled_and_cancelled_by_its_ID()
    {
        var jobs = await Jobs.EnqueueManyAsync(
            [new Quote(1), new Quote(2), new Quote(3)], new() { Delay = 9 * Day }, Cancelled);
        Assert.All(jobs, static job => Assert.Equal(JobState.Scheduled, job.State));

        await Jobs.RescheduleAsync(jobs[0].Id, Day, Cancelled);
        await Jobs.RescheduleAsync(jobs[1].Id, _sched.Now + Day, Cancelled);
        await Jobs.CancelAsync(jobs[2].Id, Cancelled);
        await _sched.AdvanceAsync(Day);

        Assert.Equal(
            [JobState.Succeeded, JobState.Succeeded, JobState.Cancelled],
            (await Task.WhenAll(jobs.Select(static job => job.WaitAsync(Cancelled)))).Select(static job => job.State));
    }

    [Fact]
    public async Task A_delayed_job_is_read_by_its_ID_and_its_unique_key()
    {
        var due = _sched.Now + Day;
        var delayed = await Jobs.ScheduleAsync(new Invoice(), Day, new() { UniqueKey = "u", Key = "k" }, Cancelled);
        var timed = await Jobs.ScheduleAsync(new Invoice(), due, Cancelled);

        var found = await Jobs.FindByUniqueKeyAsync("u", Cancelled);
        Assert.NotNull(found);
        Assert.Equal((delayed.Id, "k", JobState.Scheduled), (found.Id, found.Key, found.State));
        Assert.Equal(due, (await Jobs.GetAsync(timed.Id, Cancelled)).DueAt);
        Assert.Null(await Jobs.FindByUniqueKeyAsync("k", Cancelled));
        await Assert.ThrowsAsync<ArgumentException>(
            () => Jobs.ScheduleAsync(new Invoice(), Day, new() { Due = due }, Cancelled));
        await Assert.ThrowsAsync<ArgumentException>(
            () => Jobs.EnqueueAsync(new Invoice(), new() { OnConflict = UniqueConflict.Latest }, Cancelled));
    }

    [Fact]
    public async Task A_dead_job_is_requeued()
    {
        var job = await Jobs.EnqueueAsync(new Quote(-1), new() { MaxAttempts = 1 }, Cancelled);
        var dead = await job.WaitAsync(Cancelled);

        await Jobs.RequeueAsync(job.Id, Cancelled);

        Assert.Equal(1, dead.Request!.Retry!.MaxAttempts);
        Assert.True((await job.WaitAsync(Cancelled)).FencingToken > dead.FencingToken);
    }

    [Fact]
    public async Task A_schedule_is_paused_resumed_and_triggered()
    {
        var times = ScheduleTimes.Elapsed(Day);
        await Jobs.PutScheduleAsync<IJournal>("s", times, journal => journal.Note("run", null!), Cancelled);
        await Jobs.PauseScheduleAsync("s", Cancelled);
        await _sched.AdvanceAsync(Day);
        Assert.Empty(_journal.Lines);

        await Jobs.ResumeScheduleAsync("s", Cancelled);
        await Jobs.TriggerScheduleAsync("s", Cancelled);
        await _sched.RunDueAsync();
        await _sched.AdvanceAsync(Day);

        Assert.Equal(["run acme", "run acme"], _journal.Lines);
    }

    [Fact]
    public async Task Many_jobs_share_options_but_no_identity()
    {
        Quote[] quotes = [new(1), new(2)];
        await Jobs.EnqueueManyAsync(quotes, new() { Key = "k", Delay = Day }, Cancelled);
        await Jobs.EnqueueManyAsync(quotes, static quote => new() { Key = $"{quote.Items}", Delay = Day }, Cancelled);

        var listed = Jobs.ListAsync(new() { Key = "k", States = [JobState.Scheduled] }, Cancelled);
        Assert.Equal(2, await listed.CountAsync(Cancelled));
        await Assert.ThrowsAsync<ArgumentException>(() => Jobs.EnqueueManyAsync(quotes, new() { Id = "a" }, Cancelled));
        await Assert.ThrowsAsync<ArgumentException>(
            () => Jobs.EnqueueManyAsync(quotes, new() { UniqueKey = "a" }, Cancelled));
    }

    [Fact]
    public async Task A_schedule_is_read_with_its_options()
    {
        await Jobs.PutScheduleAsync(
            "s", ScheduleTimes.Elapsed(Day), new Invoice(), new() { MaxAttempts = 2 }, Cancelled);

        var stored = (await Jobs.GetScheduleAsync("s", Cancelled)).Request;

        Assert.Equal(2, stored.Job.Retry!.MaxAttempts);
    }

    [Fact]
    public async Task A_batch_skips_only_the_jobs_of_failed_calls_and_of_earlier_openings()
    {
        var batch = await Jobs.OpenBatchAsync("import", Cancelled);
        Quote[] quotes = [new(1), new(1)];

        Assert.Equal(new BatchEnqueueResult(2, 0), await batch.EnqueueManyAsync(quotes, Cancelled));
        Assert.Equal(new BatchEnqueueResult(1, 0), await batch.EnqueueAsync(quotes[0], Cancelled));

        batch = await Jobs.OpenBatchAsync("import", Cancelled);
        await Assert.ThrowsAsync<FormatException>(() => batch.EnqueueManyAsync(
            quotes.Select(static (quote, index) => index == 0 ? quote : throw new FormatException()), Cancelled));
        Assert.Equal(new BatchEnqueueResult(1, 3), await batch.EnqueueManyAsync([.. quotes, .. quotes], Cancelled));
        Assert.Equal(new BatchEnqueueResult(1, 0), await batch.EnqueueAsync(quotes[0], new() { Key = "k" }, Cancelled));

        batch = await Jobs.OpenBatchAsync("import", Cancelled);
        var delayed = await batch.EnqueueAsync(quotes[0], new() { Delay = TimeSpan.FromDays(7) }, Cancelled);
        Assert.Equal(new BatchEnqueueResult(1, 0), delayed);
    }

    [Fact]
    public async Task A_batch_reports_its_counts()
    {
        var batch = await Jobs.OpenBatchAsync("import", cancellationToken: Cancelled);
        await batch.EnqueueManyAsync([new Quote(1), new Quote(2), new Quote(-1)], Cancelled);
        await batch.CloseAsync(Cancelled);

        BatchInfo[] views =
        [
            await Jobs.WatchBatchAsync("import", Cancelled).LastAsync(Cancelled),
            await batch.WaitAsync(Cancelled),
            await Jobs.GetBatchAsync("import", Cancelled),
        ];

        Assert.All(views, static view => Assert.Equal((2, 1), (view.Succeeded, view.Dead)));
    }

    internal sealed record Quote(int Items) : IReturns<Price>;

    internal sealed record Price(int Total, string Text);

    internal sealed record Invoice;

    private sealed class Quotes : IJob<Quote, Price>
    {
        public Task<Price> RunAsync(Quote message, JobContext job, CancellationToken cancellationToken) =>
            message.Items < 0
                ? throw new JobFailedException("No items.")
                : Task.FromResult(new Price(message.Items * 7, new string('x', message.Items)));
    }

    private sealed class Invoices(Journal journal) : IJob<Invoice>
    {
        public Task RunAsync(Invoice message, JobContext job, CancellationToken cancellationToken)
        {
            journal.Note($"invoice {job.GetPredecessorResult<Price>().Total}", job);
            return Task.CompletedTask;
        }
    }

    private sealed class Journal : IJournal
    {
        private readonly ConcurrentQueue<string> _lines = [];

        public void Note(string text, JobContext job) => _lines.Enqueue($"{text} {job.Headers["tenant"]}");

        public string[] Lines => [.. _lines];
    }

    [JsonSerializable(typeof(Quote))]
    [JsonSerializable(typeof(Price))]
    [JsonSerializable(typeof(Invoice))]
    private sealed partial class Types : JsonSerializerContext;
}
