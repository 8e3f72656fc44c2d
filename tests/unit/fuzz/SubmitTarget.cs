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

namespace Sched.Tests.Fuzz;

/// <summary>
/// Fuzzes the submit path from request bytes to the engine. Invalid requests must be rejected. Valid requests are
/// applied, and the job body must be readable afterwards.
/// </summary>
internal static class SubmitTarget
{
    private const long Epoch = 1_700_006_400_000;

    public static FuzzTarget Target { get; } = new("submit", Read,
    [
        ("plain", new SubmitJobsRequest { Jobs = { new V1.JobSpec { Id = "j1", Type = "mail" } } }.ToByteArray()),
        ("everything", Everything().ToByteArray()),
    ]);

    public static bool Read(ReadOnlySpan<byte> input)
    {
        try
        {
            return Submit(SubmitJobsRequest.Parser.ParseFrom(input));
        }
        catch (InvalidProtocolBufferException)
        {
            return false;
        }
        catch (RpcException rejected) when (rejected.StatusCode == StatusCode.InvalidArgument)
        {
            return false;
        }
    }

    private static bool Submit(SubmitJobsRequest request)
    {
        var space = RequestDefaults.NamespaceOrDefault(request.Namespace);
        if (FieldValidator.ValidateNamespace("namespace", space) is { } error)
        {
            throw error.ToException();
        }

        RequestDefaults.ValidateItemCount("jobs", request.Jobs.Count);
        RequestDefaults.ValidateSubmitSize(request.CalculateSize());
        var requests = new JobRequestConverter(Epoch, AnyCaller.Anna, "default");
        var specs = new List<Sched.Engine.NewJob>();
        foreach (var job in request.Jobs)
        {
            if (requests.ValidateAndConvert(job, "jobs[0]", out var spec) is { } rejected)
            {
                Assert.NotEmpty(rejected.ToItemError().Message);
                continue;
            }

            Assert.Equal(job.Payload.Span, JobBody.Read(spec.Spec.Body).Payload.Span);
            specs.Add(spec);
        }

        Apply(new SubmitJobs(space, requests.QueueNames, [.. specs]), specs.Count);
        return specs.Count > 0;
    }

    private static void Apply(SubmitJobs submit, int count)
    {
        using var engine = new FuzzedEngine();
        Assert.Equal(count, engine.Apply(submit).Items.Length);
        foreach (var result in engine.Apply(submit).Items)
        {
            Assert.NotEqual(ResultCode.JobNotFound, result.Code);
        }
    }

    private static SubmitJobsRequest Everything() => new()
    {
        Namespace = "default",
        Jobs =
        {
            new V1.JobSpec
            {
                Id = "order-1",
                Type = "mail",
                Queue = "mail",
                Key = "eu",
                Priority = 7,
                ContentType = "text/plain",
                Payload = ByteString.CopyFromUtf8("hello"),
                Headers = { ["a"] = "1" },
                Labels = { ["b"] = "2" },
                Due = new Timestamp
                {
                    Seconds = (Epoch / 1_000) + 5,
                    Nanos = 1,
                },
                Retry = new RetryPolicy
                {
                    MaxAttempts = 3,
                    Backoff = new Duration { Seconds = 1 },
                    BackoffMax = new Duration { Seconds = 9 },
                },
            },
            new V1.JobSpec { Type = "mail", Delay = new Duration { Seconds = 3, Nanos = 7 } },
        },
    };
}
