using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Invalid submits to a real node. Each error states the problem and the fix.</summary>
[Collection(nameof(OneNode))]
public sealed class SubmitLimitTests(OneNode shared)
{
    private const int Year = 365 * 24 * 3_600;

    private readonly ScheddNode _node = shared.Node;

    /// <summary>Columns: field, text expected in the error, and a change that makes the job invalid.</summary>
    public static TheoryData<string, string, Action<JobSpec>> Malformed => new()
    {
        { "job.id", "128", job => job.Id = new string('i', 129) },
        { "job.id", "control character", job => job.Id = "a\nb" },
        { "job.id", "control character", job => job.Id = "a\u007fb" },
        { "job.id", "looks like a server-generated ID", job => job.Id = "53636865-6400-8000-8000-000000000007" },
        { "job.type", "empty", job => job.Type = "" },
        { "job.queue", "128", job => job.Queue = new string('q', 129) },
        { "job.queue", "control character", job => job.Queue = "a\tb" },
        { "job.key", "128", job => job.Key = new string('k', 129) },
        { "job.priority", "7", job => job.Priority = 8 },
        { "job.due", "timestamp", job => job.Due = new Timestamp { Seconds = 1, Nanos = -1 } },
        { "job.delay", "duration", job => job.Delay = new Duration { Seconds = long.MaxValue } },
        { "job.headers", "32", job => AddMany(job) },
    };

    [Theory]
    [MemberData(nameof(Malformed))]
    public async Task An_invalid_field_is_reported_with_its_constraint(
        string field, string words, Action<JobSpec> spoil)
    {
        var rejection = await RejectedAsync(spoil);

        Assert.Equal((StatusCode.InvalidArgument, "INVALID_FIELD"), (rejection.Code, rejection.Reason));
        Assert.Equal(field, rejection.Field);
        MessageAssert.Has(rejection.Message, words);
    }

    [Fact]
    public async Task All_invalid_fields_are_reported_together()
    {
        var rejection = await RejectedAsync(static job => (job.Type, job.Priority, job.Queue) = ("", 8, "a\tb"));

        Assert.Equal("job.type job.queue job.priority", rejection.Field);
        Assert.Equal(3, rejection.Message.Split('\n').Length);
    }

    [Fact]
    public async Task A_payload_has_at_most_256_KiB()
    {
        await SubmitAsync(job => job.Payload = Bytes(256 << 10));

        var rejection = await RejectedAsync(job => job.Payload = Bytes((256 << 10) + 1));

        Assert.Equal((StatusCode.InvalidArgument, "PAYLOAD_TOO_LARGE"), (rejection.Code, rejection.Reason));
        Assert.Equal("262144", rejection.Facts["limit"]);
        MessageAssert.Has(rejection.Message, "262145", "262144");
    }

    [Fact]
    public async Task A_job_due_in_the_past_is_ready_now()
    {
        foreach (var spoil in (Action<JobSpec>[])
        [
            job => job.Due = new Timestamp { Seconds = 1_000_000_000 },
            job => job.Due = new Timestamp { Seconds = -1_000_000_000 },
            job => job.Delay = new Duration { Seconds = -Year },
        ])
        {
            var submitted = await SubmitAsync(spoil);
            Assert.Equal(JobState.Ready, (await _node.Api.GetAsync(submitted.Id)).State);
        }
    }

    [Fact]
    public async Task A_due_time_beyond_the_clocks_range_is_rejected()
    {
        foreach (var spoil in (Action<JobSpec>[])
        [
            job => job.Delay = new Duration { Seconds = 40L * Year },
            job => job.Delay = new Duration { Seconds = 315_576_000_000 },
            job => job.Due = new Timestamp { Seconds = 253_402_300_799 },
        ])
        {
            var rejection = await RejectedAsync(spoil);
            Assert.Equal((StatusCode.OutOfRange, "DUE_OUT_OF_RANGE"), (rejection.Code, rejection.Reason));
            Assert.Contains("33 years", rejection.Message, StringComparison.Ordinal);
        }

        Assert.NotNull(await SubmitAsync(job => job.Delay = new Duration { Seconds = 33L * Year }));
    }

    [Fact]
    public async Task A_reused_ID_is_a_duplicate_if_the_content_matches_and_rejected_otherwise()
    {
        var first = await SubmitAsync(job => job.Id = "once", type: "a");
        var second = await SubmitAsync(job => job.Id = "once", type: "a");
        var rejection = await RejectedAsync(job => job.Id = "once", type: "b");

        Assert.False(first.Duplicate);
        Assert.True(second.Duplicate);
        Assert.Equal(first.DueAt, second.DueAt);
        Assert.Equal((StatusCode.AlreadyExists, "JOB_ID_REUSED"), (rejection.Code, rejection.Reason));
        Assert.Equal("once", rejection.Facts["id"]);
        MessageAssert.Has(rejection.Message, "'once'");
    }

    [Fact]
    public async Task Items_of_a_block_are_independent()
    {
        var response = await _node.Api.SubmitManyAsync(
            new JobSpec { Id = "twice", Type = "a" },
            new JobSpec { Id = "twice", Type = "a" },
            new JobSpec { Id = "twice", Type = "b" },
            new JobSpec { Id = "", Type = "a" },
            new JobSpec { Id = "bad\0", Type = "a" },
            new JobSpec { Id = "late", Type = "a", Delay = new Duration { Seconds = 40L * Year } },
            new JobSpec { Id = "fine", Type = "a" });

        var answers = response.Results.Select(result => result.Error is { } error
            ? Rejection.Of(error).Reason
            : result.Submitted.Duplicate ? "duplicate" : result.Submitted.RetrySafe ? "new" : "new, unsafe to repeat");
        Assert.Equal(
            [
                "new", "duplicate", "JOB_ID_REUSED", "new, unsafe to repeat", "INVALID_FIELD", "DUE_OUT_OF_RANGE",
                "new",
            ],
            answers);
        Assert.Equal("jobs[4].id", Rejection.Of(response.Results[4].Error).Field);
    }

    [Fact]
    public async Task A_submission_that_returns_an_existing_job_is_not_safe_to_repeat()
    {
        var unique = new UniqueKey { Key = "held", OnConflict = UniqueConflict.ReturnExisting };

        var response = await _node.Api.SubmitManyAsync(
            new JobSpec { Id = "holder", Type = "a", Unique = unique },
            new JobSpec { Id = "other", Type = "a", Unique = unique });

        Assert.Equal(
            [(false, true), (true, false)],
            response.Results.Select(static result => (result.Submitted.Existing, result.Submitted.RetrySafe)));
    }

    [Fact]
    public async Task Concurrent_submits_of_one_id_create_one_job_and_report_duplicates()
    {
        // Submit concurrently, so that most requests land in the same log entry.
        var answers = await Task.WhenAll(Enumerable.Range(0, 64).Select(
            _ => _node.Api.SubmitAsync(new JobSpec { Id = "contested", Type = "t" })));

        Assert.Single(answers, answer => !answer.Duplicate);
        Assert.True(answers.Select(answer => answer.Revision).Distinct().Count() < 64, "none shared an entry");
    }

    [Fact]
    public async Task Blocks_and_messages_have_a_maximum_size()
    {
        var most = await _node.Api.SubmitManyAsync(Block(1_000, payloadBytes: 0));
        Assert.Equal(1_000, most.Results.Count(result => result.Submitted is not null));

        await AssertAsync(Block(0, 0), "INVALID_FIELD", "jobs", "empty");
        await AssertAsync(Block(1_001, 0), "REQUEST_TOO_LARGE", "1001", "1000");
        await AssertAsync(Block(70, 64_000), "REQUEST_TOO_LARGE", "4194304");
        var rejection = await AssertAsync(Block(200, 64_000), "MESSAGE_TOO_LARGE", "5242880");
        Assert.Equal(StatusCode.ResourceExhausted, rejection.Code);
        Assert.Equal("5242880", rejection.Facts["limit"]);

        async Task<Rejection> AssertAsync(IEnumerable<JobSpec> block, string reason, params string[] values)
        {
            var rejection = await Rejection.OfAsync(() => _node.Api.SubmitManyAsync(block));
            Assert.Equal(reason, rejection.Reason);
            MessageAssert.Has(rejection.Message, values);
            return rejection;
        }
    }

    [Fact]
    public async Task Not_found_errors_identify_the_missing_resource()
    {
        var job = await Rejection.OfAsync(_node.Api.GetAsync("nobody"));
        Assert.Equal((StatusCode.NotFound, "JOB_NOT_FOUND"), (job.Code, job.Reason));
        Assert.Equal("nobody", job.Facts["id"]);

        var cancel = await _node.Api.CancelAsync("nobody", "");
        Assert.Equal("JOB_NOT_FOUND", cancel.Results[0].Error.Reason);
        Assert.Equal("ids[1]", Rejection.Of(cancel.Results[1].Error).Field);

        var space = await Rejection.OfAsync(_node.Api.ListAsync(new ListJobsRequest { Namespace = "nowhere" }));
        Assert.Equal((StatusCode.NotFound, "NAMESPACE_NOT_FOUND"), (space.Code, space.Reason));
        Assert.Contains("schedctl namespace list", space.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unknown_queue_is_rejected_if_the_namespace_disables_queue_creation()
    {
        await shared.CreateClosedNamespaceAsync();
        var request = new SubmitJobRequest
        {
            Namespace = "closed",
            Job = new JobSpec { Id = "q", Type = "t", Queue = "mail" },
        };

        var rejection = await Rejection.OfAsync(_node.Api.SubmitAsync(request));

        Assert.Equal((StatusCode.NotFound, "QUEUE_NOT_FOUND"), (rejection.Code, rejection.Reason));
        Assert.Equal("mail", rejection.Facts["queue"]);
        Assert.Contains("schedctl queue put", rejection.Message, StringComparison.Ordinal);
        await _node.Api.PutAsync(new PutQueueRequest { Namespace = "closed", Name = "mail" });
        Assert.Equal("q", (await _node.Api.SubmitAsync(request)).Id);
    }

    [Fact]
    public async Task Out_of_range_list_parameters_are_reported()
    {
        await AssertAsync(new ListJobsRequest { PageSize = 1_001 }, "page_size");
        await AssertAsync(new ListJobsRequest { PageSize = -1 }, "page_size");
        await AssertAsync(new ListJobsRequest { PageToken = "not ours" }, "page_token");
        await AssertAsync(
            new ListJobsRequest { Filter = new JobFilter { States = { (JobState)99 } } }, "filter.states");
        await AssertAsync(
            new ListJobsRequest { Filter = new JobFilter { Text = new string('t', 257) } }, "filter.text");

        async Task AssertAsync(ListJobsRequest request, string field)
        {
            var rejection = await Rejection.OfAsync(_node.Api.ListAsync(request));
            Assert.Equal((StatusCode.InvalidArgument, field), (rejection.Code, rejection.Field));
        }
    }

    [Fact]
    public async Task An_unknown_method_returns_Unimplemented()
    {
        var method = new Method<GetJobRequest, Job>(
            MethodType.Unary, "sched.v1.JobService", "TriggerSchedule",
            Marshallers.Create(request => request.ToByteArray(), bytes => GetJobRequest.Parser.ParseFrom(bytes)),
            Marshallers.Create(job => job.ToByteArray(), bytes => Job.Parser.ParseFrom(bytes)));

        var rejection = await Rejection.OfAsync(_node.Api.CallAsync(method, new GetJobRequest()));

        Assert.Equal((StatusCode.Unimplemented, "NOT_SUPPORTED"), (rejection.Code, rejection.Reason));
        Assert.Contains("TriggerSchedule", rejection.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_malformed_message_returns_InvalidArgument()
    {
        var method = new Method<byte[], byte[]>(
            MethodType.Unary, "sched.v1.JobService", "GetJob",
            Marshallers.Create(bytes => bytes, bytes => bytes), Marshallers.Create(bytes => bytes, bytes => bytes));

        var rejection = await Rejection.OfAsync(_node.Api.CallAsync(method, [0xff, 0xff, 0xff, 0xff]));

        Assert.Equal((StatusCode.InvalidArgument, "INVALID_FIELD"), (rejection.Code, rejection.Reason));
    }

    [Fact]
    public async Task Garbage_on_one_connection_does_not_affect_other_connections()
    {
        var garbage = new byte[10_000];
        foreach (var port in (IPEndPoint[])[IPEndPoint.Parse(_node.Address), _node.Raft])
        {
            for (var i = 0; i < 20; i++)
            {
                Random.Shared.NextBytes(garbage);
                using var client = new TcpClient();
                await client.ConnectAsync(port, TestContext.Current.CancellationToken);
                await Record.ExceptionAsync(() => client.GetStream().WriteAsync(
                    garbage.AsMemory(0, i * 500), TestContext.Current.CancellationToken).AsTask());
            }
        }

        await SubmitAsync(job => job.Id = "after-garbage");
        Assert.False(_node.Process.HasExited);
    }

    private static void AddMany(JobSpec job)
    {
        for (var i = 0; i < 33; i++)
        {
            job.Headers[$"h{i}"] = "x";
        }
    }

    private static ByteString Bytes(int count) => ByteString.CopyFrom(new byte[count]);

    private static IEnumerable<JobSpec> Block(int jobs, int payloadBytes) =>
        Enumerable.Range(0, jobs).Select(_ => new JobSpec { Type = "t", Payload = Bytes(payloadBytes) });

    private async Task<SubmitJobResponse> SubmitAsync(Action<JobSpec> change, string type = "t") =>
        await _node.Api.SubmitAsync(JobOf(change, type));

    private Task<Rejection> RejectedAsync(Action<JobSpec> change, string type = "t") =>
        Rejection.OfAsync(_node.Api.SubmitAsync(JobOf(change, type)));

    private static JobSpec JobOf(Action<JobSpec> change, string type)
    {
        var job = new JobSpec { Type = type };
        change(job);
        return job;
    }
}
