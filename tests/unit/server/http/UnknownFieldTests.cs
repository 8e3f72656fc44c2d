using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Sched.Server.Http;
using Sched.Server.Requests;
using Sched.Server.Workers;
using Sched.V1;
using Sched.Wire.Api.Json;
using Xunit;

namespace Sched.Tests.Server;

public sealed class UnknownFieldTests
{
    // Field 999 with the value 1.
    private static readonly byte[] NewerField = [0xB8, 0x3E, 0x01];

    [Fact]
    public void Every_public_request_is_rejected_only_with_an_unknown_field()
    {
        foreach (var type in PublicCalls.All.Select(static method => method.InputType))
        {
            Assert.Null(UnknownFieldValidator.Validate(type.Parser.ParseFrom(ByteString.Empty)));
            AssertRejected(type.Parser.ParseFrom(NewerField), "request", $"{type.FullName} has no field 999");
        }
    }

    [Fact]
    public void Unknown_fields_and_enum_values_are_found_at_any_depth()
    {
        var newer = new V1.JobSpec { OnDead = V1.JobSpec.Parser.ParseFrom(NewerField) };
        var known = new V1.JobSpec { Type = "t", Labels = { ["a"] = "b" } };

        AssertRejected(new SubmitJobsRequest { Jobs = { known, newer } }, "jobs.on_dead", "999");
        AssertRejected(new SubmitJobRequest { Job = new() { Delivery = (V1.Delivery)9 } }, "job.delivery", "9");
        AssertRejected(new ListJobsRequest { Filter = new() { States = { (V1.JobState)99 } } }, "filter.states", "99");
    }

    // UnknownFieldInterceptor does not check client streams, so each needs its own check.
    [Fact]
    public void The_worker_stream_is_the_only_public_client_stream() =>
        Assert.Equal("Work", Assert.Single(PublicCalls.All, static method => method.IsClientStreaming).Name);

    [Theory]
    [InlineData("""{"newer": 1}""", "UNKNOWN_FIELD")]
    [InlineData("""{"delay": "soon", "retry": {"newer": 1}}""", "UNKNOWN_FIELD")]
    [InlineData("""{"delivery": "newer"}""", "UNKNOWN_FIELD")]
    [InlineData("""{"delay": "soon"}""", "INVALID_FIELD")]
    public void JSON_gets_the_same_reason(string json, string reason)
    {
        var failure = Assert.Throws<JsonFieldException>(
            () => JsonReader.Read(Encoding.UTF8.GetBytes(json), new V1.JobSpec()));

        Assert.Equal(reason, JsonCall.ToApiError(failure).ToItemError().Reason);
    }

    [Theory]
    [InlineData(16, 64, true)]
    [InlineData(17, 1, false)]
    [InlineData(1, 65, false)]
    public void Unknown_capabilities_are_accepted_within_limits(int count, int chars, bool isValid)
    {
        var names = Enumerable.Repeat(new string('c', chars), count).ToArray();
        var hello = new Hello { Queues = { "q" }, Capabilities = { names } };
        var poll = new PollJobsRequest { Queue = "q", Capabilities = { names } };

        Assert.Equal(isValid, WorkerMapper.Validate(hello) is null);
        Assert.Equal(isValid, WorkerEndpoint.Validate(poll) is null);
    }

    private static void AssertRejected(IMessage request, string path, string mention)
    {
        var error = UnknownFieldValidator.Validate(request);

        Assert.NotNull(error);
        Assert.Equal((StatusCode.InvalidArgument, ErrorReason.UnknownField), (error.Code, error.Reason));
        Assert.Equal(path, Assert.Single(error.FieldViolations).Path);
        Assert.Contains(mention, error.Message, StringComparison.Ordinal);
    }
}
