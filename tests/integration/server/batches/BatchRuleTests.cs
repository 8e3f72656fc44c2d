using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Testing;
using Xunit;

namespace Sched.Tests.Integration.Batches;

/// <summary>Batch behavior implemented outside the engine, on a node with a virtual clock.</summary>
public sealed class BatchRuleTests : IAsyncLifetime
{
    private SchedTest _sched = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private SchedClient Client => _sched.Services.GetRequiredService<SchedClient>();

    private IJobClient Jobs => _sched.Services.GetRequiredService<IJobClient>();

    public async ValueTask InitializeAsync()
    {
        var application = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "batches" });
        application.AddSched(new JobCatalog().Add<Crawler, Crawl>());
        _sched = await SchedTest.StartAsync(application);
    }

    public ValueTask DisposeAsync() => _sched.DisposeAsync();

    [Fact]
    public async Task A_duplicate_ID_keeps_the_first_payload_if_type_and_queue_match()
    {
        await Client.Batches.OpenAsync("b", cancellationToken: Stop);
        var first = new JobRequest { Type = "t", Id = "a", Batch = "b", Payload = "old"u8.ToArray() };
        await Client.SubmitAsync(first, Stop);

        var results = await Client.TrySubmitManyAsync(
            [
                first with { Payload = "new"u8.ToArray(), Priority = 1 },
                first with { Type = "other" },
                first with { Queue = "other" },
            ],
            Stop);

        Assert.True(results[0].Job!.IsDuplicate);
        Assert.All(results.Skip(1), static result => Assert.Equal(ErrorReasons.JobIdReused, result.Error!.Reason));
        Assert.Equal("old"u8.ToArray(), (await Client.GetAsync("b/a", Stop)).Payload.ToArray());
    }

    [Fact]
    public async Task A_job_adds_to_its_own_batch_and_duplicates_are_counted()
    {
        var batch = await Jobs.OpenBatchAsync("site", new() { OnSuccess = new Crawl(Depth: 0) }, Stop);
        Assert.Equal(new BatchEnqueueResult(1, 0), await batch.EnqueueAsync(new Crawl(2), new() { Id = "2" }, Stop));
        await batch.CloseAsync(Stop);

        await _sched.AdvanceAsync(TimeSpan.FromMinutes(1));

        var done = await Client.Batches.GetAsync("site", Stop);
        Assert.Equal((BatchState.Done, 3, false), (done.State, done.Counts[JobState.Succeeded], done.HasFailed));
        Assert.Equal(new BatchEnqueueResult(0, 1), await batch.EnqueueAsync(new Crawl(7), new() { Id = "2" }, Stop));
    }

    [Theory]
    [InlineData("job", false)]
    [InlineData("job", true)]
    [InlineData("batch", false)]
    [InlineData("batch", true)]
    public async Task A_follow_up_inherits_queue_key_and_headers_unless_it_has_its_own(string predecessor, bool hasOwn)
    {
        var next = !hasOwn ? new JobRequest { Type = "next" } : new JobRequest
        {
            Type = "next",
            Queue = "own",
            Key = "own",
            Headers = new Dictionary<string, string> { ["tenant"] = "own" },
        };
        var job = new JobRequest
        {
            Type = "crawl",
            Payload = """{"depth": 0}"""u8.ToArray(),
            Id = "a",
            Queue = "theirs",
            Key = "theirs",
            Headers = new Dictionary<string, string> { ["tenant"] = "theirs" },
        };
        await Client.Batches.OpenAsync("b", predecessor == "batch" ? next : null, cancellationToken: Stop);
        await Client.SubmitAsync(job with { Batch = "b", OnSuccess = predecessor == "job" ? next : null }, Stop);
        await Client.Batches.CloseAsync("b", Stop);

        await _sched.AdvanceAsync(TimeSpan.FromSeconds(1));

        var followUp = await Client.ListAsync(new() { Type = "next" }, cancellationToken: Stop).SingleAsync(Stop);
        var expected = hasOwn ? "own" : "theirs";
        Assert.Equal((expected, expected, expected), (followUp.Queue, followUp.Key, followUp.Headers["tenant"]));
    }

    [Fact]
    public async Task A_batch_with_an_expired_job_is_failed_until_accepted()
    {
        await Client.Batches.OpenAsync("b", new JobRequest { Type = "next" }, cancellationToken: Stop);
        var job = new JobRequest { Type = "t", Id = "a", Batch = "b", Queue = "idle" };
        await Client.SubmitAsync(job with { StartDeadline = TimeSpan.FromSeconds(1) }, Stop);
        var early = await Assert.ThrowsAsync<SchedException>(() => Client.Batches.AcceptAsync("b", Stop));
        await Client.Batches.CloseAsync("b", Stop);
        await _sched.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(ErrorReasons.InvalidState, early.Reason);
        Assert.True((await Client.Batches.GetAsync("b", Stop)).HasFailed);
        Assert.Equal(0, await CountFollowUpsAsync());

        Assert.True((await Client.Batches.AcceptAsync("b", Stop)).IsAccepted);
        await Client.Batches.AcceptAsync("b", Stop);
        await _sched.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(1, await CountFollowUpsAsync());
    }

    [Fact]
    public async Task After_retention_an_open_batchs_job_is_still_deduplicated_and_shows_only_its_outcome()
    {
        var batch = await Jobs.OpenBatchAsync("b", cancellationToken: Stop);
        await batch.EnqueueAsync(new Crawl(0), new() { Id = "a" }, Stop);

        await _sched.AdvanceAsync(TimeSpan.FromHours(25));

        Assert.Equal(new BatchEnqueueResult(0, 1), await batch.EnqueueAsync(new Crawl(0), new() { Id = "a" }, Stop));
        var job = await Client.GetAsync("b/a", Stop);
        Assert.Equal((JobState.Succeeded, "b", 0), (job.State, job.Proto.BatchName, job.Payload.Length));
    }

    [Fact]
    public async Task A_follow_up_due_beyond_the_maximum_time_is_rejected_immediately()
    {
        var late = new JobRequest { Type = "next", Due = _sched.Now.AddYears(50) };

        var error = await Assert.ThrowsAsync<SchedException>(() => Client.Batches.OpenAsync(
            "b", new JobRequest { Type = "next" }.Then(late), cancellationToken: Stop));

        Assert.Equal(ErrorReasons.InvalidField, error.Reason);
        Assert.EndsWith("on_success.on_success.due", Assert.Single(error.Fields).Path, StringComparison.Ordinal);
    }

    private ValueTask<int> CountFollowUpsAsync() =>
        Client.ListAsync(new() { Type = "next" }, cancellationToken: Stop).CountAsync(Stop);

    [Job("crawl", Queue = "theirs")]
    internal sealed record Crawl(int Depth);

    internal sealed class Crawler : IJob<Crawl>
    {
        public Task RunAsync(Crawl message, JobContext job, CancellationToken cancellationToken) => message.Depth == 0
            ? Task.CompletedTask
            : job.Batch.EnqueueAsync(
                new Crawl(message.Depth - 1), new() { Id = $"{message.Depth - 1}" }, cancellationToken);
    }
}
