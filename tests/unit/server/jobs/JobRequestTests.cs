using System.Text;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Requests;
using Sched.Tests.Fakes;
using Sched.V1;
using Sched.Wire.Format;
using Xunit;
using WireSpec = Sched.V1.JobSpec;

namespace Sched.Tests.Server;

/// <summary>Validation and conversion of submitted jobs.</summary>
public sealed class JobRequestTests
{
    private const long Epoch = 1_700_006_400_000;

    public static TheoryData<string, Action<WireSpec>> Rejected => new()
    {
        { "job.type", job => job.Type = "" },
        { "job.type", job => job.Type = new string('t', 129) },
        { "job.type", job => job.Type = "a\nb" },
        { "job.id", job => job.Id = new string('i', 129) },
        { "job.id", job => job.Id = "a\0b" },
        { "job.id", job => job.Id = JobIds.FromSeq(7).ToString() },
        { "job.queue", job => job.Queue = new string('q', 129) },
        { "job.key", job => job.Key = new string('k', 129) },
        { "job.priority", job => job.Priority = 8 },
        { "job.priority", job => job.Priority = -1 },
        { "job.due", job => job.Due = new Timestamp { Seconds = long.MaxValue } },
        { "job.delay", job => job.Delay = new Duration { Seconds = long.MaxValue } },
        { "job.headers", job => job.Headers["big"] = new string('x', 5_000) },
        { "job.headers", job => job.Headers[JobBody.DroppedPayloadHeader] = "true" },
        {
            "job.on_dead.headers",
            job => job.OnDead = new V1.JobSpec { Type = "a", Headers = { [JobBody.DroppedPayloadHeader] = "true" } }
        },
        {
            "job.on_success.on_dead.headers",
            job => (job.Headers["a"], job.OnSuccess) = (new string('x', 3_000), new V1.JobSpec
            {
                Type = "a",
                OnDead = new V1.JobSpec { Type = "b", Headers = { ["b"] = new string('x', 3_000) } },
            })
        },
        { "job.labels", job => job.Labels[""] = "nameless" },
        { "job.retry.max_attempts", job => job.Retry = new RetryPolicy { MaxAttempts = 1_001 } },
        { "job.retry.backoff", job => job.Retry = new RetryPolicy { Backoff = new Duration() } },
        {
            "job.retry.backoff_max",
            job => job.Retry = new RetryPolicy { BackoffMax = new Duration { Nanos = 1_000_000 } }
        },
        { "job.retry.max_age", job => job.Retry = new RetryPolicy { MaxAge = Seconds(0) } },
        { "job.retry.delays[1]", job => job.Retry = new RetryPolicy { Delays = { Seconds(1), Seconds(0) } } },
        { "job.retry.delays", job => job.Retry = new RetryPolicy { Delays = { Seconds(1) }, Backoff = Seconds(1) } },
        {
            "job.retry.delays",
            job => job.Retry = new RetryPolicy { Delays = { Enumerable.Repeat(Seconds(1), 17) } }
        },
        { "job.delivery", job => job.Delivery = (V1.Delivery)9 },
        { "job.start_deadline", job => job.StartDeadline = Seconds(0) },
        { "job.run_timeout", job => job.RunTimeout = Seconds(8 * 24 * 3_600) },
        { "job.on_success.type", job => job.OnSuccess = new V1.JobSpec() },
        { "job.on_dead.id", job => job.OnDead = new V1.JobSpec { Type = "a", Id = "b" } },
        {
            "job.on_success.on_success.type",
            job => job.OnSuccess = new V1.JobSpec { Type = "a", OnSuccess = new V1.JobSpec() }
        },
        { "job.id", job => (job.Id, job.Batch) = ("", "news") },
        { "job.unique.key", job => job.Unique = new UniqueKey() },
        { "job.unique.scope", job => job.Unique = new UniqueKey { Key = "a", Scope = (V1.UniqueScope)9 } },
    };

    [Theory]
    [MemberData(nameof(Rejected))]
    public void A_malformed_field_is_reported(string field, Action<WireSpec> break_)
    {
        var error = ErrorOf(break_);

        Assert.Equal(StatusCode.InvalidArgument, error!.Code);
        Assert.Equal(ErrorReason.InvalidField, error.Reason);
        Assert.Contains(field, error.FieldViolations.Select(static each => each.Path));
    }

    [Fact]
    public void Job_options_reach_the_engine()
    {
        var spec = Read(job =>
        {
            job.Delivery = V1.Delivery.AtMostOnce;
            job.RunTimeout = Seconds(60);
            job.StartDeadline = Seconds(5);
            job.Unique = new UniqueKey { Key = "order-7", OnConflict = V1.UniqueConflict.Replace };
            job.OnDead = new V1.JobSpec { Type = "tell", Payload = Bytes(3) };
        });

        Assert.Equal(
            RunPolicy.Unset with { RunTimeoutMs = 60_000, Delivery = Sched.Engine.Delivery.AtMostOnce },
            spec.Spec.Policy);
        Assert.Equal(5_000, spec.Spec.StartDeadlineMs);
        Assert.Equal(
            (Sched.Engine.UniqueScope.WhileActive, Sched.Engine.UniqueConflict.Replace),
            (spec.Spec.Unique!.Scope, spec.Spec.Unique.OnConflict));
        Assert.Equal("tell", JobBody.Read(FollowUpTemplate.Read(spec.Spec.OnDead).Job.Body).Type);
        Assert.True(spec.Spec.OnSuccess.IsEmpty);
    }

    [Fact]
    public void A_payload_has_a_limit()
    {
        Assert.Null(ErrorOf(job => job.Payload = ByteString.CopyFrom(new byte[256 * 1024])));
        Assert.Equal(
            ErrorReason.PayloadTooLarge,
            ErrorOf(job => job.Payload = ByteString.CopyFrom(new byte[(256 * 1024) + 1]))!.Reason);
    }

    [Fact]
    public void A_due_time_is_rounded_up_so_that_a_job_is_never_early()
    {
        var spec = Read(job => job.Due = new Timestamp { Seconds = (Epoch / 1_000) + 5, Nanos = 1 });

        Assert.Equal(5_001, spec.DueMs);
        Assert.False(spec.DueIsDelay);
    }

    [Fact]
    public void Missing_and_past_due_times_mean_now()
    {
        Assert.Equal(0, Read(job => job.Due = new Timestamp { Seconds = 1 }).DueMs);
        var negative = Read(job => job.Delay = new Duration { Seconds = -5 });
        Assert.Equal((0, true), (negative.DueMs, negative.DueIsDelay));
        var unsaid = Read(_ => { });
        Assert.Equal((0, true), (unsaid.DueMs, unsaid.DueIsDelay));
    }

    [Fact]
    public void Defaults_are_filled_in_and_the_body_round_trips()
    {
        var requests = new JobRequestConverter(Epoch, AnyCaller.Anna, "default");
        var job = Plain();
        job.Payload = ByteString.CopyFromUtf8("hello");
        job.Labels["b"] = "2";
        job.Labels["a"] = "1";

        Assert.Null(requests.ValidateAndConvert(job, "job", out var spec));

        Assert.Equal(["default"], requests.QueueNames);
        Assert.Equal(3, spec.Spec.Priority);
        Assert.Null(spec.Spec.Policy);
        var body = JobBody.Read(spec.Spec.Body);
        Assert.Equal("mail", body.Type);
        Assert.Equal("hello", Encoding.UTF8.GetString(body.Payload.Span));
        Assert.Equal(["a", "b"], body.Labels.Select(pair => pair.Key));
    }

    [Fact]
    public void Equal_requests_have_equal_hashes_whatever_the_order_of_a_map()
    {
        var one = Read(job =>
        {
            job.Headers["a"] = "1";
            job.Headers["b"] = "2";
        });
        var other = Read(job =>
        {
            job.Headers["b"] = "2";
            job.Headers["a"] = "1";
        });

        Assert.Equal(one.ContentHash, other.ContentHash);
        Assert.NotEqual(one.ContentHash, Read(job => job.Headers["a"] = "1").ContentHash);
    }

    [Fact]
    public void Jobs_of_one_request_share_their_queues()
    {
        var requests = new JobRequestConverter(Epoch, AnyCaller.Anna, "default");
        foreach (var (queue, position) in new[] { ("x", 0), ("y", 1), ("x", 0) })
        {
            var job = Plain();
            job.Queue = queue;
            Assert.Null(requests.ValidateAndConvert(job, "job", out var spec));
            Assert.Equal(position, spec.QueueIndex);
        }

        Assert.Equal(["x", "y"], requests.QueueNames);
    }

    [Fact]
    public void A_block_has_at_least_one_and_at_most_a_thousand_items()
    {
        RequestDefaults.ValidateItemCount("jobs", 1_000);

        Assert.Equal(StatusCode.InvalidArgument, CodeOf(() => RequestDefaults.ValidateItemCount("jobs", 0)));
        Assert.Equal(StatusCode.InvalidArgument, CodeOf(() => RequestDefaults.ValidateItemCount("jobs", 1_001)));
        Assert.Equal(StatusCode.InvalidArgument, CodeOf(() => RequestDefaults.ValidateSubmitSize((4 << 20) + 1)));
    }

    private static StatusCode CodeOf(Action action) => Assert.Throws<RpcException>(action).StatusCode;

    private static WireSpec Plain() => new() { Id = "j1", Type = "mail" };

    private static ApiError? ErrorOf(Action<WireSpec> change)
    {
        var job = Plain();
        change(job);
        return new JobRequestConverter(Epoch, AnyCaller.Anna, "default").ValidateAndConvert(job, "job", out _);
    }

    private static Sched.Engine.NewJob Read(Action<WireSpec> change)
    {
        var job = Plain();
        change(job);
        Assert.Null(
            new JobRequestConverter(Epoch, AnyCaller.Anna, "default").ValidateAndConvert(job, "job", out var spec));
        return spec;
    }

    private static Duration Seconds(long seconds) => new() { Seconds = seconds };

    private static ByteString Bytes(int count) => ByteString.CopyFrom(new byte[count]);
}
