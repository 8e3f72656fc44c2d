using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Sched.Sdk;
using Sched.Sdk.Internal;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Sdk;

/// <summary>Concurrent changes of single jobs share requests, and still have their own results.</summary>
public sealed class CoalescedChangeTests : IDisposable
{
    private readonly PumpedScheduler _pump = new();
    private readonly FakeTimeProvider _clock = new();
    private readonly FakeCluster _cluster;
    private readonly SchedClient _client;

    public CoalescedChangeTests()
    {
        _cluster = new FakeCluster(_pump);
        _client = new(new SchedClientOptions { Connect = _cluster.Connect, Scheduler = _pump, TimeProvider = _clock });
    }

    private static CancellationToken Never => TestContext.Current.CancellationToken;

    public void Dispose() => _client.Dispose();

    [Fact]
    public void Only_calls_with_the_same_namespace_and_options_share_a_request()
    {
        List<string> sent = [];
        _cluster.Serve = call =>
        {
            var request = call.Request<V1.CancelJobsRequest>();
            sent.Add($"{request.Namespace}/{request.Force}/{string.Join(',', request.Ids)}");
            return Cancelled(request);
        };

        Task<CancelResult>[] calls =
        [
            Cancel("a"), _client.CancelAsync("b", force: true, Never), Cancel("missing"), Cancel("c"),
            _client.InNamespace("other").CancelAsync("d", force: false, Never),
        ];

        Assert.Equal(ErrorReasons.JobNotFound, Assert.Throws<SchedException>(() => _pump.Run(calls[2])).Reason);
        Assert.Equal(["a", "b", "c", "d"], calls.Except([calls[2]]).Select(call => _pump.Run(call).Id));
        Assert.Equal(["/False/a,missing,c", "/True/b", "other/False/d"], sent);
    }

    [Fact]
    public void Calls_wait_only_briefly_behind_hung_requests_and_a_cancelled_call_is_not_sent()
    {
        using var abandon = new CancellationTokenSource();
        for (var i = 0; i < CallCoalescer.MaxRequestsInFlight; i++)
        {
            _ = Cancel($"hung-{i}");
            _cluster.NextCall();
        }

        var (kept, abandoned) = (Cancel("kept"), _client.CancelAsync("abandoned", force: false, abandon.Token));
        _pump.RunAll();
        Assert.False(_cluster.HasCall);
        abandon.Cancel();
        _clock.Advance(TimeSpan.FromMilliseconds(50));

        var call = _cluster.NextCall();
        Assert.Equal(["kept"], call.Request<V1.CancelJobsRequest>().Ids);
        call.Answer.SetResult(Cancelled(call.Request<V1.CancelJobsRequest>()));
        Assert.Equal(JobState.Cancelled, _pump.Run(kept).State);
        Assert.True(abandoned.IsCanceled);
    }

    [Fact]
    public void A_retry_leaves_out_a_call_that_was_cancelled_during_the_attempt()
    {
        using var abandon = new CancellationTokenSource();
        var (kept, _) = (Cancel("kept"), _client.CancelAsync("abandoned", force: false, abandon.Token));
        var first = _cluster.NextCall();
        abandon.Cancel();

        first.Answer.SetException(FakeCluster.Error(StatusCode.Unavailable, ErrorReasons.CommitUnknown));
        _pump.RunAll();
        _clock.Advance(TimeSpan.FromSeconds(1));

        var retry = _cluster.NextCall();
        Assert.Equal(["kept", "abandoned"], first.Request<V1.CancelJobsRequest>().Ids);
        Assert.Equal(["kept"], retry.Request<V1.CancelJobsRequest>().Ids);
        retry.Answer.SetResult(Cancelled(retry.Request<V1.CancelJobsRequest>()));
        Assert.Equal(JobState.Cancelled, _pump.Run(kept).State);
    }

    [Theory]
    [InlineData(StatusCode.ResourceExhausted)]
    [InlineData(StatusCode.PermissionDenied)]
    public void An_item_that_a_proxy_rejects_fails_alone_and_the_others_are_applied_once(StatusCode status)
    {
        List<string> applied = [];
        _cluster.Serve = call =>
        {
            var request = call.Request<V1.CancelJobsRequest>();
            applied.AddRange(request.Ids.Contains("bad") ? throw new RpcException(new(status, "")) : request.Ids);
            return Cancelled(request);
        };

        Task<CancelResult>[] calls = [Cancel("a"), Cancel("b"), Cancel("bad"), Cancel("c")];

        Assert.Throws<SchedException>(() => _pump.Run(calls[2]));
        Assert.Equal(["a", "b", "c"], calls.Except([calls[2]]).Select(call => _pump.Run(call).Id));
        Assert.Equal(["a", "b", "c"], applied);
    }

    [Fact]
    public void Reschedules_share_a_request_with_offsets_and_are_not_repeated_after_a_lost_response()
    {
        Task<ChangeResult>[] calls = [Reschedule("a", 5_000.1), Reschedule("b", -1_500)];

        var call = _cluster.NextCall();
        call.Answer.SetException(FakeCluster.Error(StatusCode.Unavailable, ErrorReasons.CommitUnknown));

        var request = call.Request<V1.RescheduleJobsRequest>();
        Assert.Equal(DateTimeOffset.UnixEpoch.AddMilliseconds(-1_500), request.Due.ToDateTimeOffset());
        Assert.Equal([6_501, 0], request.DueOffsetsMs);
        Assert.All(calls, each =>
            Assert.Equal(ErrorReasons.CommitUnknown, Assert.Throws<SchedException>(() => _pump.Run(each)).Reason));
        Assert.False(_cluster.HasCall);
    }

    [Theory]
    [InlineData(1, "CancelByUniqueKey")]
    [InlineData(2, "CancelByUniqueKeys")]
    public void Only_cancels_by_unique_key_with_a_version_are_repeated_after_a_lost_response(int count, string method)
    {
        string[] keys = [.. Enumerable.Range(0, count).Select(static i => $"key-{i}")];
        var unversioned = Array.ConvertAll(keys, key => _client.CancelByUniqueKeyAsync(key, Never));
        var versioned = Array.ConvertAll(keys, key => _client.CancelByUniqueKeyAsync(key, version: 7, Never));

        foreach (var call in new[] { _cluster.NextCall(), _cluster.NextCall() })
        {
            Assert.Equal(method, call.Method);
            call.Answer.SetException(FakeCluster.Error(StatusCode.Unavailable, ErrorReasons.CommitUnknown));
        }

        _pump.RunAll();
        _clock.Advance(TimeSpan.FromSeconds(1));
        var retry = _cluster.NextCall();
        Assert.False(_cluster.HasCall);
        var superseded = new V1.UniqueKeyCancellationResult { Cancelled = new() { Superseded = true } };
        retry.Answer.SetResult(count == 1
            ? superseded.Cancelled
            : new V1.CancelByUniqueKeysResponse { Results = { superseded, superseded } });

        Assert.All(versioned, each => Assert.True(_pump.Run(each).Superseded));
        Assert.All(unversioned, each =>
            Assert.Equal(ErrorReasons.CommitUnknown, Assert.Throws<SchedException>(() => _pump.Run(each)).Reason));
    }

    [Fact]
    public void An_older_cluster_gets_each_call_in_its_own_request()
    {
        _cluster.Serve = call => call.Method switch
        {
            "CancelByUniqueKeys" => throw FakeCluster.Error(StatusCode.Unimplemented, ErrorReasons.NotSupported),
            "CancelByUniqueKey" => new V1.CancelByUniqueKeyResponse
            {
                Jobs = { new V1.CancelledJob { Id = call.Request<V1.CancelByUniqueKeyRequest>().UniqueKey } },
            },
            _ when call.Request<V1.RescheduleJobsRequest>().DueOffsetsMs.Count > 0 =>
                throw FakeCluster.Error(StatusCode.InvalidArgument, ErrorReasons.UnknownField),
            _ => new V1.ChangeJobsResponse { Results = { new V1.ChangeResult { Changed = new() } } },
        };

        Task<ChangeResult>[] reschedules = [Reschedule("a", 1), Reschedule("b", 2)];
        Task<CancelByUniqueKeyResult>[] cancels =
            [_client.CancelByUniqueKeyAsync("c", Never), _client.CancelByUniqueKeyAsync("d", Never)];

        Assert.Equal(["a", "b"], reschedules.Select(call => _pump.Run(call).Id));
        Assert.Equal(["c", "d"], cancels.Select(call => _pump.Run(call).Jobs.Single().Id));
        Assert.Equal(6, _cluster.Endpoints.Count);
    }

    private static V1.CancelJobsResponse Cancelled(V1.CancelJobsRequest request) => new()
    {
        Results =
        {
            request.Ids.Select(static id => id == "missing"
                ? new V1.CancelResult { Error = new() { Code = 5, Reason = ErrorReasons.JobNotFound } }
                : new V1.CancelResult { Cancelled = new() { Id = id, State = V1.JobState.Cancelled } }),
        },
    };

    private Task<CancelResult> Cancel(string id) => _client.CancelAsync(id, force: false, Never);

    private Task<ChangeResult> Reschedule(string id, double unixMs) =>
        _client.RescheduleAsync(id, DateTimeOffset.UnixEpoch.AddMilliseconds(unixMs), allowDuplicateRun: false, Never);
}
