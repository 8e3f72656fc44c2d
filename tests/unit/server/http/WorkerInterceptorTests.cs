using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Sched.Server.Http;
using Sched.Server.Platform;
using Sched.Server.Requests;
using Sched.Server.Workers;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>One client opens worker streams and polls on a node with 512 MiB, where its share is 625.</summary>
public sealed class WorkerInterceptorTests
{
    private readonly WorkerInterceptor _interceptor = new(new MemoryBudget(512L << 20));
    private readonly TaskCompletionSource<PollJobsResponse> _end = new();

    [Theory]
    [InlineData(0, 625)]
    [InlineData(28_000, 625 / 4)]
    public void Streams_are_limited_by_the_nodes_memory_and_their_headers(int headerChars, int expected) =>
        Assert.Equal(expected, CountAdmitted(() => OpenStreamAsync(headerChars)));

    [Theory]
    [InlineData(0, 0, 625)]
    [InlineData(28_000, 0, 625 / 4)]
    [InlineData(0, 10_000, 625 / 2)]
    public void Polls_are_limited_by_the_nodes_memory_and_their_size(int headerChars, int messageChars, int expected) =>
        Assert.Equal(expected, CountAdmitted(() => PollAsync(headerChars, messageChars)));

    [Fact]
    public async Task Streams_and_polls_share_the_limit_until_they_end()
    {
        Task[] open = [.. Enumerable.Range(0, 625).Select(i => i % 2 == 0 ? OpenStreamAsync(0) : PollAsync(0, 0))];
        Assert.Equal(0, CountAdmitted(() => PollAsync(0, 0)));

        _end.SetResult(new PollJobsResponse());
        await Task.WhenAll(open);

        await PollAsync(28_000, 0);
    }

    [Fact]
    public void Forwarded_polls_count_for_their_clients_address()
    {
        Assert.Equal(625, CountAdmitted(() => ForwardPollAsync("10.0.0.1")));
        Assert.Equal(625, CountAdmitted(() => ForwardPollAsync("10.0.0.2")));
    }

    private static int CountAdmitted(Func<Task> open) =>
        Enumerable.Range(0, 700).Select(_ => open()).Count(
            static call => call.Exception?.InnerException is not RpcException
            {
                StatusCode: StatusCode.ResourceExhausted,
            });

    private Task OpenStreamAsync(int headerChars) =>
        _interceptor.DuplexStreamingServerHandler<WorkerMessage, ServerMessage>(
            null!, null!, new CallContext(headerChars), (_, _, _) => _end.Task);

    private Task<PollJobsResponse> PollAsync(int headerChars, int messageChars) =>
        _interceptor.UnaryServerHandler<PollJobsRequest, PollJobsResponse>(
            new PollJobsRequest { HeldLeases = { new string('x', messageChars) } }, new CallContext(headerChars),
            (_, _) => _end.Task);

    private Task<PollJobsResponse> ForwardPollAsync(string address)
    {
        var onFollower = new CallContext(0);
        onFollower.GetHttpContext().Connection.RemoteIpAddress = IPAddress.Parse(address);
        onFollower.GetHttpContext().Features.Set(new Caller(Principal.Administrator, address));
        var onLeader = new CallContext(0) { Headers = CallerHeaders.CreateForwardingHeaders(onFollower) };
        onLeader.GetHttpContext().Features.Set(new RequestClass(ListenerKind.Peer, RequestKind.Grpc));
        onLeader.GetHttpContext().Features.Set(new Caller(Principal.Administrator, address)
        {
            ForwardedNetworkKey = CallerHeaders.GetForwardedNetworkKey(onLeader),
        });
        return _interceptor.UnaryServerHandler<PollJobsRequest, PollJobsResponse>(
            new PollJobsRequest(), onLeader, (_, _) => _end.Task);
    }

    private sealed class CallContext : ServerCallContext
    {
        public CallContext(int headerChars)
        {
            var http = new DefaultHttpContext();
            http.Request.Headers["x-pad"] = new string('x', headerChars);
            UserState["__HttpContext"] = http;
        }

        public Metadata Headers { get; init; } = [];

        protected override string MethodCore => StreamingWorkerService.WorkRpcPath;

        protected override Metadata RequestHeadersCore => Headers;

        protected override CancellationToken CancellationTokenCore => CancellationToken.None;

        protected override string HostCore => "";

        protected override string PeerCore => "";

        protected override DateTime DeadlineCore => DateTime.MaxValue;

        protected override Metadata ResponseTrailersCore => [];

        protected override Grpc.Core.Status StatusCore { get; set; }

        protected override WriteOptions? WriteOptionsCore { get; set; }

        protected override AuthContext AuthContextCore => new(null, []);

        protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
            throw new NotSupportedException();

        protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => Task.CompletedTask;
    }
}
