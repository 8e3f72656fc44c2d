using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Sched.Sdk;
using Sched.Tests.Integration.Server;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Http;

/// <summary>Long chains of follow-ups, through gRPC, HTTP and the SDK.</summary>
[Collection(nameof(HttpWorkerNode))]
public sealed class NestingTests(OneNode node)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_chain_of_50_follow_ups_is_accepted_and_read_back()
    {
        using var http = new PlainHttp(node.Http);
        using var client = new SchedClient(new SchedClientOptions { Endpoints = [node.Endpoint] });

        var (status, response) = await http.PostAsync("/v1/jobs", JsonChain(50));

        Assert.Equal(HttpStatusCode.OK, status);
        var job = await client.GetAsync($"{response["id"]}", Stop);
        Assert.Equal(50, job.Request!.ToJson().Split("on_success").Length - 1);
        Assert.Equal(job.Id, $"{(await http.GetAsync($"/v1/jobs/{job.Id}"))["id"]}");
        await SubmitBytesAsync(ProtobufChain(50));
        await client.SubmitAsync(job.Request with { Id = null }, Stop);
    }

    [Theory]
    [InlineData(51)]
    [InlineData(80)]
    [InlineData(200)]
    [InlineData(100_000)]
    public async Task A_longer_chain_gets_the_same_error_with_the_limit_through_gRPC_and_HTTP(int followUps)
    {
        using var http = new PlainHttp(node.Http);

        var byGrpc = await Rejection.OfAsync(() => SubmitBytesAsync(ProtobufChain(followUps)));
        var (status, byHttp) = await http.PostAsync("/v1/jobs", JsonChain(followUps));

        Assert.Equal((StatusCode.InvalidArgument, "INVALID_FIELD"), (byGrpc.Code, byGrpc.Reason));
        MessageAssert.Has(byGrpc.Message, "50");
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Equal((byGrpc.Reason, byGrpc.Message), ($"{byHttp["reason"]}", $"{byHttp["message"]}"));
    }

    [Fact]
    public async Task The_SDK_rejects_a_longer_chain_before_it_shares_a_request_or_reaches_the_outbox()
    {
        using var client = new SchedClient(new SchedClientOptions { Endpoints = [node.Endpoint] });
        var step = new JobRequest { Type = "step" };
        var chain = Enumerable.Range(0, 51).Aggregate(step, (next, _) => step with { OnDead = next });

        SchedException[] errors =
        [
            await Assert.ThrowsAsync<SchedException>(() => client.SubmitAsync(chain, Stop)),
            Assert.Throws<SchedException>(() => client.PrepareSubmit(chain)),
        ];

        Assert.All(errors, static error => Assert.Equal(ErrorReasons.InvalidField, error.Reason));
        MessageAssert.Has(errors[0].Message, "50");
    }

    private static string JsonChain(int followUps) =>
        string.Concat(Enumerable.Repeat("""{"type":"t","on_success":""", followUps))
        + """{"type":"t"}""" + new string('}', followUps);

    // Encodes a job with nested follow-ups manually, innermost first, because the protobuf library's recursive encoder
    // would overflow the stack.
    private static byte[] ProtobufChain(int followUps)
    {
        var type = new JobSpec { Type = "t" }.ToByteArray();
        var reversed = new List<byte>(Enumerable.Reverse(type));
        for (var level = followUps; level >= 0; level--)
        {
            using var head = new MemoryStream();
            using (var output = new CodedOutputStream(head, leaveOpen: true))
            {
                head.Write(level > 0 ? type : []);
                var field = level > 0 ? JobSpec.OnSuccessFieldNumber : SubmitJobRequest.JobFieldNumber;
                output.WriteTag(field, WireFormat.WireType.LengthDelimited);
                output.WriteLength(reversed.Count);
            }

            reversed.AddRange(Enumerable.Reverse(head.ToArray()));
        }

        reversed.Reverse();
        return [.. reversed];
    }

    private async Task<byte[]> SubmitBytesAsync(byte[] request)
    {
        var bytes = Marshallers.Create(static (byte[] message) => message, static message => message);
        var method = new Method<byte[], byte[]>(MethodType.Unary, "sched.v1.JobService", "SubmitJob", bytes, bytes);
        using var channel = GrpcChannel.ForAddress(node.Endpoint);
        return await channel.CreateCallInvoker().AsyncUnaryCall(method, null, new(cancellationToken: Stop), request);
    }
}
