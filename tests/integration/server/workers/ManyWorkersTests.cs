using System.Net;
using Grpc.Core;
using Grpc.Net.Client;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>A client opens as many worker streams as possible.</summary>
[Collection(nameof(SerialCollection))]
public sealed class ManyWorkersTests
{
    private const int Streams = 10_000;
    private const int MaxStreamsPerClient = 5_000;

    // The streams send no keep-alives.
    private const long SessionTtlMs = Engine.Limits.MaxSessionTtlMs;

    // The number of streams opened at a time on one connection. It is low enough that each can send its hello within
    // the server's five-second timeout, even on a busy machine.
    private const int ConcurrentStreams = 500;

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_client_with_ten_thousand_streams_is_limited_while_other_clients_are_served()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var node = cluster[0];
        var channels = new List<GrpcChannel>();
        var rejections = new List<Rejection?>();
        try
        {
            while (rejections.Count < Streams)
            {
                var channel = ScheddNode.Open($"http://{node.Address}", new SocketsHttpHandler());
                channels.Add(channel);
                rejections.AddRange(await EnterAsync(new Api(channel.CreateCallInvoker())));
            }

            Assert.All(rejections.Take(MaxStreamsPerClient), Assert.Null);
            Assert.All(rejections.Skip(MaxStreamsPerClient), rejection =>
            {
                Assert.Equal((StatusCode.ResourceExhausted, "LIMIT_REACHED"), (rejection?.Code, rejection?.Reason));
                Assert.Equal("streams", rejection!.Facts["limit"]);
            });
            await AssertServesAnotherClientAsync(node);
        }
        finally
        {
            channels.ForEach(channel => channel.Dispose());
        }
    }

    // Opens many worker streams and sends a hello on each. The streams remain open until their gRPC channel is
    // disposed.
    private static Task<Rejection?[]> EnterAsync(Api api) => Task.WhenAll(Enumerable.Range(0, ConcurrentStreams).Select(
        _ => TestWorker.Open(api).TryEnterAsync(new Hello { Queues = { "crowd" }, TtlMs = SessionTtlMs })));

    private static async Task AssertServesAnotherClientAsync(ScheddNode node)
    {
        using var channel = ScheddNode.Open($"http://{node.Address}", ScheddNode.From(IPAddress.Parse("127.0.0.2")));
        var api = new Api(channel.CreateCallInvoker());
        using var worker = TestWorker.Open(api);
        Assert.Null(await worker.TryEnterAsync(new Hello { Queues = { "other" } }));
        await worker.SendAsync(new WorkerMessage { Credit = new Credit { Slots = 1 } });
        await api.SubmitAsync(new JobSpec { Id = "other-1", Type = "t", Queue = "other" });
        Assert.Empty(await worker.AckAsync(await worker.LeasesAsync(), AckKind.AckSuccess));
    }
}
