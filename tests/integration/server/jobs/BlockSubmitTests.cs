using Google.Protobuf;
using Sched.Sdk;
using Sched.V1;
using Xunit;
using JobRequest = Sched.Sdk.JobRequest;

namespace Sched.Tests.Integration.Server;

/// <summary>
/// Similar jobs are stored as a block internally, but clients see the same behavior as for single jobs.
/// </summary>
[Collection(nameof(OneNode))]
public sealed class BlockSubmitTests(OneNode shared)
{
    private const int Jobs = 600;

    private readonly ScheddNode _node = shared.Node;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_job_of_a_block_can_be_read_and_cancelled_individually()
    {
        using var client = Client("default");
        var results = await client.TrySubmitManyAsync([.. Enumerable.Range(0, Jobs).Select(NewJob)], Stop);

        Assert.All(results, static result => Assert.Null(result.Error));
        Assert.Equal(Jobs, results.Select(static result => result.Id).Distinct().Count());
        foreach (var i in new[] { 0, 63, 64, 255, 256, 511, 599 })
        {
            var job = await client.GetAsync(results[i].Id, Stop);
            Assert.Equal($"{i}", System.Text.Encoding.UTF8.GetString(job.Payload.Span));
            Assert.Equal(results[i].Job!.Due, job.DueAt);
        }

        Assert.Null((await client.CancelManyAsync([results[300].Id], cancellationToken: Stop))[0].Error);
        Assert.Equal(Sdk.JobState.Cancelled, (await client.GetAsync(results[300].Id, Stop)).State);
        Assert.Equal(Sdk.JobState.Scheduled, (await client.GetAsync(results[301].Id, Stop)).State);
    }

    [Fact]
    public async Task A_resent_block_creates_no_duplicates()
    {
        var block = new JobBlock
        {
            Common = new JobSpec { Id = "0197f1b2-3c4d-75b1-8a6b-7c8d9e0f1800", Type = "t", Queue = "twice-sent" },
            Lengths = { Enumerable.Repeat(1, 100) },
            Payloads = ByteString.CopyFrom(new byte[100]),
        };
        var last = new JobSpec
        {
            Id = "0197f1b2-3c4d-75b1-8a6b-7c8d9e0f1863",
            Type = "t",
            Queue = "twice-sent",
            Payload = ByteString.CopyFrom(new byte[1]),
        };

        var first = await _node.Api.SubmitBlockAsync(block);
        var second = await _node.Api.SubmitBlockAsync(block);
        var single = await _node.Api.SubmitAsync(last);

        Assert.Equal(block.Common.Id, first.BlockResult.Id);
        Assert.Null(second.BlockResult);
        Assert.All(second.Results, static result => Assert.True(result.Submitted.Duplicate));
        Assert.Equal((block.Common.Id, last.Id), (second.Results[0].Submitted.Id, second.Results[^1].Submitted.Id));
        Assert.True(single.Duplicate);
        var rejection = await Rejection.OfAsync(() => _node.Api.SubmitAsync(new JobSpec(last) { Type = "other" }));
        Assert.Equal("JOB_ID_REUSED", rejection.Reason);
    }

    // Otherwise the retry would create these jobs behind those of the call that came after the queue was created.
    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, 4)]
    public async Task A_retried_block_gets_its_first_answer(bool isColumnar, int series)
    {
        await shared.CreateClosedNamespaceAsync();
        JobSpec Job(int i) =>
            new() { Id = $"0197f1b2-3c4d-75b1-8a6b-7c8d9e0f{series}8{i:x2}", Type = "t", Queue = $"late-{series}" };
        var request = new SubmitJobsRequest
        {
            Namespace = "closed",
            Block = isColumnar ? new JobBlock { Common = Job(0), Lengths = { new int[100] } } : null,
            Jobs = { Enumerable.Range(0, isColumnar ? 0 : 100).Select(Job) },
        };
        var first = await _node.Repeating(7).SubmitManyAsync(request);
        await _node.Api.PutAsync(new PutQueueRequest { Namespace = "closed", Name = Job(0).Queue });

        var retried = await _node.Repeating(7).SubmitManyAsync(request);
        var other = await _node.Api.SubmitManyAsync(request);

        Assert.Equal(
            Enumerable.Repeat("QUEUE_NOT_FOUND", 200),
            first.Results.Concat(retried.Results).Select(static result => result.Error?.Reason));
        Assert.False((other.BlockResult ?? other.Results[0].Submitted).Duplicate);
    }

    [Fact]
    public async Task A_retry_from_another_trace_is_a_duplicate_and_the_job_keeps_its_first_trace()
    {
        var common = new JobSpec { Id = "0197f1b2-3c4d-75b1-8a6b-7c8d9e0f2800", Type = "t", Queue = "traced" };
        common.Headers.Add("tenant", "7");
        JobSpec With(string name, string value) => new(common) { Headers = { [name] = value } };
        var block = new JobBlock { Common = With("traceparent", "first"), Lengths = { new int[100] } };
        Assert.NotNull((await _node.Api.SubmitBlockAsync(block)).BlockResult);

        foreach (var retry in new[] { common, With("traceparent", "second"), With("tracestate", "vendor=1") })
        {
            Assert.True((await _node.Api.SubmitAsync(retry)).Duplicate);
        }

        using var client = Client("default");
        Assert.Equal("first", (await client.GetAsync(common.Id, Stop)).Request!.Headers!["traceparent"]);
        Assert.Equal(
            "JOB_ID_REUSED", (await Rejection.OfAsync(() => _node.Api.SubmitAsync(With("tenant", "8")))).Reason);
    }

    [Fact]
    public async Task A_bulk_operation_cannot_take_the_ID_of_a_batch_cancellation()
    {
        var rejection = await Rejection.OfAsync(
            () => _node.Api.ChangeAsync(new StartBulkOperationRequest { Id = "cancel-batch-7", Cancel = new() }));

        Assert.Equal(("INVALID_FIELD", "id"), (rejection.Reason, rejection.Field));
    }

    [Fact]
    public async Task An_invalid_request_is_rejected_before_it_allocates_memory()
    {
        var block = new JobBlock
        {
            Common = new JobSpec { Id = "0197f1b2-3c4d-75b1-8a6b-7c8d9e0f1c00", Type = "t" },
            Lengths = { new int[1_000] },
        };
        var both = await Rejection.OfAsync(() => _node.Api.SubmitBlockAsync(block, new JobSpec { Type = "t" }));
        Assert.Equal("jobs", both.Field);

        block.Common.Labels.Add(Enumerable.Range(0, 1_000).ToDictionary(static i => $"label-{i}", static _ => ""));
        var many = await Rejection.OfAsync(() => _node.Api.SubmitBlockAsync(block));
        Assert.Equal("REQUEST_TOO_LARGE", many.Reason);
    }

    [Fact]
    public async Task A_limit_in_the_middle_of_a_block_rejects_the_jobs_after_it()
    {
        const int maxJobs = 100;
        await _node.Api.PutAsync(new PutNamespaceRequest
        {
            Name = "narrow",
            Limits = new V1.NamespaceLimits { Jobs = maxJobs },
        });
        using var client = Client("narrow");

        var results = await client.TrySubmitManyAsync([.. Enumerable.Range(0, Jobs).Select(NewJob)], Stop);

        Assert.All(results.Take(maxJobs), static result => Assert.False(result.Job!.IsDuplicate));
        Assert.All(results.Skip(maxJobs), static result => Assert.Equal("QUOTA_EXCEEDED", result.Error!.Reason));
    }

    [Fact]
    public async Task Only_the_invalid_job_in_a_block_is_rejected()
    {
        using var client = Client("default");
        JobRequest[] jobs = [.. Enumerable.Range(0, Jobs).Select(NewJob)];
        jobs[77] = jobs[77] with { Type = "" };

        var results = await client.TrySubmitManyAsync(jobs, Stop);

        var rejected = Assert.Single(results, static result => result.Error is not null);
        Assert.Equal((results[77].Id, ErrorReasons.InvalidField), (rejected.Id, rejected.Error!.Reason));
    }

    private static JobRequest NewJob(int number) => new()
    {
        Type = "t",
        Queue = "alike",
        Due = DateTimeOffset.UnixEpoch.AddYears(80).AddMilliseconds(number),
        Payload = System.Text.Encoding.UTF8.GetBytes($"{number}"),
    };

    private SchedClient Client(string space) =>
        new(new() { Endpoints = [$"http://{_node.Address}"], Namespace = space, MaxJobsPerRequest = Jobs });
}
