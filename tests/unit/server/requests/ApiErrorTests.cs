using Google.Rpc;
using Grpc.Core;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Server.Requests;
using Sched.Tests.Wording;
using Sched.V1;
using Sched.Wire.Api;
using Xunit;
using Enum = System.Enum;
using NamespaceLimits = Sched.Engine.NamespaceLimits;

namespace Sched.Tests.Server;

/// <summary>Every rejection has a canonical code and one ErrorInfo.</summary>
public sealed class ApiErrorTests
{
    public static TheoryData<ResultCode> Rejections =>
        [.. Enum.GetValues<ResultCode>().Except(
            [ResultCode.None, ResultCode.Done, ResultCode.Duplicate, ResultCode.ReturnedExisting,
                ResultCode.FollowUpGone, ResultCode.Superseded, ResultCode.ChildrenMissing,
                ResultCode.Suspended, ResultCode.WaitsForCapacity])];

    [Theory]
    [MemberData(nameof(Rejections))]
    public void Every_rejection_of_the_engine_has_a_reason(ResultCode code)
    {
        var error = new NamespaceErrors("it", static () => NamespaceLimits.Default).FromResultCode(code, "it", "it");

        Assert.NotNull(error);
        Assert.NotEqual(ErrorReason.Unspecified, error.Reason);
        Assert.NotEqual(StatusCode.Internal, error.Code);
    }

    [Fact]
    public void An_error_does_not_echo_an_api_token()
    {
        var token = $"sched_{new string('x', 43)}";
        ApiError[] errors =
        [
            ApiErrors.FromResultCode(ResultCode.NamespaceNotFound, token)!.WithContext(token, ("name", token)),
            ApiErrors.InvalidField($"labels.{token}", $"'{token}' is unknown."),
        ];

        Assert.All(errors, static error => Assert.DoesNotContain(
            "xxxx", $"{error.ToItemError()} {error.ToException().Status}", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(ResultCode.Done)]
    [InlineData(ResultCode.Duplicate)]
    [InlineData(ResultCode.ReturnedExisting)]
    [InlineData(ResultCode.ChildrenMissing)]
    [InlineData(ResultCode.Suspended)]
    [InlineData(ResultCode.WaitsForCapacity)]
    public void Success_is_not_a_rejection(ResultCode code) => Assert.Null(ApiErrors.FromResultCode(code, "it"));

    [Theory]
    [InlineData(ResultCode.JobIdReused, StatusCode.AlreadyExists, "JOB_ID_REUSED")]
    [InlineData(ResultCode.JobNotFound, StatusCode.NotFound, "JOB_NOT_FOUND")]
    [InlineData(ResultCode.LeaseLost, StatusCode.FailedPrecondition, "LEASE_LOST")]
    [InlineData(ResultCode.DueOutOfRange, StatusCode.OutOfRange, "DUE_OUT_OF_RANGE")]
    [InlineData(ResultCode.TooManyQueues, StatusCode.ResourceExhausted, "LIMIT_REACHED")]
    [InlineData(ResultCode.TooManyPolicies, StatusCode.ResourceExhausted, "LIMIT_REACHED")]
    public void A_rejection_travels_as_a_status_with_an_error_info(ResultCode code, StatusCode status, string reason)
    {
        var error = ApiErrors.FromResultCode(code, "it")!.ToException();

        Assert.Equal(status, error.StatusCode);
        var info = InfoOf(error);
        Assert.Equal(("sched", reason), (info.Domain, info.Reason));
    }

    [Theory]
    [InlineData(ResultCode.QueueQuota, "queues", "10,000 queues")]
    [InlineData(ResultCode.ScheduleQuota, "schedules", "100,000 schedules")]
    [InlineData(ResultCode.JobQuota, "jobs", "7 jobs")]
    [InlineData(ResultCode.PayloadQuota, "bytes", "8 bytes")]
    [InlineData(ResultCode.SubmitQuota, "submits", "9")]
    [InlineData(ResultCode.VersionQuota, "jobs", "700 versions")]
    [InlineData(ResultCode.BatchQuota, "bytes", "10 batches")]
    public void A_quota_error_includes_the_limit_and_the_command_that_raises_it(
        ResultCode code, string limit, string text)
    {
        var limits = new NamespaceLimits(Jobs: 7, PayloadBytes: 8, SubmitsPerSecond: 9)
            .WithDefaults(NamespaceLimits.Default);

        var info = new NamespaceErrors("shop", () => limits).FromResultCode(code, "it", "it")!;

        Assert.Equal((StatusCode.ResourceExhausted, ErrorReason.QuotaExceeded), (info.Code, info.Reason));
        Assert.Equal(("limit", limit), info.Details[0]);
        MessageAssert.Mentions(info.Message, $"'shop'|{text}");
        Assert.Contains($"schedctl namespace put shop --max-{limit} ", info.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_long_name_does_not_make_a_long_error()
    {
        var error = ApiErrors.FromResultCode(ResultCode.BulkOperationNotFound, new string('x', 100_000))!.ToException();

        Assert.InRange(error.Status.Detail.Length, 1_000, 3_000);
        Assert.InRange(error.Trailers.GetValueBytes(ErrorTrailer.Name)!.Length, 1_000, 4_000);
    }

    [Fact]
    public void Field_violations_from_several_checks_merge_into_one_error()
    {
        var (one, other) = (ApiErrors.InvalidField("a", "no."), ApiErrors.InvalidField("b", "neither."));

        var both = one | null | other;

        Assert.Equal("a: no.\nb: neither.", both!.Message);
        Assert.Equal(ApiErrors.NodeStopping(), ApiErrors.NodeStopping() | one);
        Assert.Equal(2, ErrorTrailer.Read((one | ApiErrors.NodeStopping() | other)!.ToException())!.Fields.Count);
    }

    [Fact]
    public void An_item_error_has_the_same_metadata_as_a_failed_call()
    {
        var item = ApiErrors.LogFull("n2").ToItemError();

        Assert.Equal((int)StatusCode.ResourceExhausted, item.Code);
        Assert.Equal("LOG_FULL", item.Reason);
        Assert.Equal("n2", item.Metadata["member"]);
    }

    [Fact]
    public void A_worker_that_connects_to_a_follower_gets_the_address_of_the_leader()
    {
        var info = InfoOf(ApiErrors.NotLeader("127.0.0.1:7070").ToException());

        Assert.Equal(("NOT_LEADER", "127.0.0.1:7070"), (info.Reason, info.Metadata["leader"]));
        Assert.Equal(ErrorReason.NoLeader, ApiErrors.NotLeader(null).Reason);
    }

    [Fact]
    public void Errors_of_the_leader_are_marked_as_safe_to_retry()
    {
        Assert.Equal(ErrorReason.NoLeader, ErrorTranslator.ToApiError(new NotLeaderException())!.Reason);
        Assert.Equal(ErrorReason.CommitUnknown, ErrorTranslator.ToApiError(new CommitUnknownException())!.Reason);
        Assert.Equal(ErrorReason.Overloaded, ErrorTranslator.ToApiError(new OverloadedException())!.Reason);
        Assert.Null(ErrorTranslator.ToApiError(new InvalidOperationException()));
    }

    private static ErrorInfo InfoOf(RpcException error)
    {
        var details = error.Trailers.GetValueBytes(ErrorTrailer.Name);
        var status = Google.Rpc.Status.Parser.ParseFrom(details);
        return status.Details[0].Unpack<ErrorInfo>();
    }
}
