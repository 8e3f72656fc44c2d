using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.Time.Testing;
using Sched.Sdk;
using Sched.Sdk.Internal;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Sdk;

/// <summary>Concurrent calls share requests, and each still behaves as if it were alone.</summary>
public sealed class MultiplexerTests : IDisposable
{
    private readonly PumpedScheduler _pump = new();
    private readonly FakeTimeProvider _clock = new();
    private readonly FakeCluster _cluster;
    private readonly SchedClient _client;

    public MultiplexerTests()
    {
        _cluster = new FakeCluster(_pump);
        _client = new(new SchedClientOptions { Connect = Connect, Scheduler = _pump, TimeProvider = _clock });

        CallInvoker Connect(string endpoint) => _cluster.Connect(endpoint)
            .Intercept(new Multiplexer(_cluster.Connect(endpoint), new SerialExecutor(_pump), _clock));
    }

    private static CancellationToken Never => TestContext.Current.CancellationToken;

    public void Dispose() => _client.Dispose();

    [Fact]
    public void Each_call_of_a_shared_request_finishes_with_its_own_result()
    {
        var (slow, missing, quick) = (Get("slow"), Get("missing"), Get("quick"));

        var first = _cluster.NextCall();
        Assert.Equal(["slow", "missing", "quick"], IdsOf(first));
        Answer(first, Found(2, "quick"), Failed(1, StatusCode.NotFound, ErrorReasons.JobNotFound));

        Assert.Equal("quick", _pump.Run(quick).Spec.Id);
        Assert.Equal(ErrorReasons.JobNotFound, Assert.Throws<SchedException>(() => _pump.Run(missing)).Reason);
        Assert.False(slow.IsCompleted);
        Answer(_cluster.NextCall(), Found(0, "slow"));
        Assert.Equal("slow", _pump.Run(slow).Spec.Id);
    }

    [Fact]
    public void A_lone_call_a_long_poll_and_a_large_call_are_sent_as_themselves()
    {
        _ = Get("lone");
        _ = Jobs.GetJobAsync(new() { Id = "poll", Wait = new() { Seconds = 1 } }, cancellationToken: Never);
        _ = Get(new string('x', 20_000));

        Assert.Equal(
            [4, 4, 20_000],
            Enumerable.Range(0, 3).Select(_ => _cluster.NextCall().Request<V1.GetJobRequest>().Id.Length).Order());
    }

    [Theory]
    [InlineData(StatusCode.Unimplemented)]
    [InlineData(StatusCode.PermissionDenied)]
    public void After_a_rejected_multicall_calls_are_sent_alone_for_a_while(StatusCode code)
    {
        List<string> sent = [];
        _cluster.Serve = call =>
        {
            sent.Add(call.Request<object>().GetType().Name);
            return call.Request<object>() is V1.GetJobRequest get
                ? new V1.Job { Spec = new() { Id = get.Id } }
                : throw new RpcException(new Status(code, "A proxy's rejection."));
        };

        foreach (var pause in new[] { TimeSpan.Zero, TimeSpan.Zero, Multiplexer.AloneDuration })
        {
            _clock.Advance(pause);
            Assert.Equal(["a", "b"], _pump.Run(Task.WhenAll(Get("a"), Get("b"))).Select(static job => job.Spec.Id));
        }

        Assert.Equal(
            [0, 5], sent.Index().Where(static it => it.Item == "MulticallRequest").Select(static it => it.Index));
    }

    [Fact]
    public void Only_idempotent_calls_share_a_request_and_they_are_repeated_with_their_numbers()
    {
        _ = Get("a");
        _ = Jobs.CancelJobsAsync(new() { Ids = { "b" } }, cancellationToken: Never);
        _ = Jobs.RequeueJobsAsync(new() { Ids = { "c" } }, cancellationToken: Never);
        var lost = new[] { _cluster.NextCall(), _cluster.NextCall() }
            .Single(static call => call.Request<object>() is not V1.RequeueJobsRequest);

        lost.Answer.SetException(new RpcException(new Status(StatusCode.Unavailable, "The connection was reset.")));

        _pump.RunAll();
        _clock.Advance(TimeSpan.FromSeconds(1));
        var sent = lost.Request<V1.MulticallRequest>().Calls;
        Assert.Equal(2, sent.Select(static call => call.Number).Distinct().Count());
        Assert.Equal(
            sent.OrderBy(static call => call.Number),
            _cluster.NextCall().Request<V1.MulticallRequest>().Calls.OrderBy(static call => call.Number));
    }

    [Fact]
    public void Calls_wait_only_briefly_behind_hung_requests_and_a_cancelled_call_is_not_sent()
    {
        using var abandon = new CancellationTokenSource();
        for (var i = 0; i < Multiplexer.MaxRequestsInFlight; i++)
        {
            _ = Get($"hung-{i}");
            _cluster.NextCall();
        }

        var (_, abandoned, _) = (Get("a"), Get("abandoned", abandon), Get("b"));
        _pump.RunAll();
        Assert.False(_cluster.HasCall);
        abandon.Cancel();
        _clock.Advance(Multiplexer.MaxWait);

        Assert.Equal(["a", "b"], IdsOf(_cluster.NextCall()));
        Assert.True(abandoned.IsCanceled);
    }

    [Fact]
    public void A_shared_request_is_cancelled_with_its_last_call()
    {
        using CancellationTokenSource first = new(), second = new();
        _ = (Get("a", first), Get("b", second));
        var request = _cluster.NextCall();

        first.Cancel();
        _pump.RunAll();
        Assert.False(request.Answer.Task.IsCompleted);

        second.Cancel();
        _pump.RunAll();
        Assert.True(request.Answer.Task.IsFaulted);
    }

    private V1.JobService.JobServiceClient Jobs => new(_client.Invoker);

    private static IEnumerable<string> IdsOf(FakeCall multicall) => multicall.Request<V1.MulticallRequest>().Calls
        .Select(static call => V1.GetJobRequest.Parser.ParseFrom(call.Request).Id);

    private static V1.MulticallResult Found(int index, string id) =>
        new() { Index = index, Response = new V1.Job { Spec = new() { Id = id } }.ToByteString() };

    private static V1.MulticallResult Failed(int index, StatusCode code, string reason) =>
        new() { Index = index, Error = new() { Code = (int)code, Reason = reason } };

    private static void Answer(FakeCall call, params V1.MulticallResult[] results) =>
        call.Answer.SetResult(new V1.MulticallResponse { Results = { results } });

    private Task<V1.Job> Get(string id, CancellationTokenSource? abandon = null) =>
        Jobs.GetJobAsync(new() { Id = id }, cancellationToken: abandon?.Token ?? Never).ResponseAsync;
}
