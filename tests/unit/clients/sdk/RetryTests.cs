using System.Net.Sockets;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Sdk;

/// <summary>Tests which node a call retries on and when it gives up.</summary>
public sealed class RetryTests
{
    private static readonly string[] ManyEndpoints = [.. Enumerable.Range(1, 10).Select(port => $"http://node:{port}")];

    private readonly PumpedScheduler _pump = new();
    private readonly FakeTimeProvider _time = new();
    private readonly FakeCluster _cluster;

    public RetryTests() => _cluster = new FakeCluster(_pump);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public void If_a_node_does_not_respond_the_next_one_is_tried()
    {
        using var client = NewClient();
        var get = client.Admin.GetClusterAsync(Cancelled);
        Assert.Equal("http://one:1", _cluster.NextCall().Endpoint);

        _time.Advance(TimeSpan.FromSeconds(4.9));
        Assert.False(_cluster.HasCall);
        AdvanceUntil(() => _cluster.HasCall);
        var second = _cluster.NextCall();
        Assert.Equal("http://two:2", second.Endpoint);
        second.Answer.SetResult(new Cluster { Name = "c" });
        Assert.Equal("c", _pump.Run(get).Name);
    }

    [Fact]
    public void Every_node_is_tried_even_if_a_refused_connection_takes_the_whole_connect_timeout()
    {
        using var client = NewClient(connectTimeout: TimeSpan.FromSeconds(1));
        var get = client.Admin.GetClusterAsync(Cancelled);
        var first = _cluster.NextCall();
        _time.Advance(TimeSpan.FromSeconds(2));
        first.Answer.SetException(new RpcException(
            new Status(StatusCode.Unavailable, "", new SocketException((int)SocketError.ConnectionRefused))));

        AdvanceUntil(() => _cluster.HasCall);
        _cluster.NextCall().Answer.SetResult(new Cluster { Name = "c" });
        Assert.Equal("c", _pump.Run(get).Name);
    }

    [Theory]
    [InlineData("get")]
    [InlineData("wait")]
    [InlineData("watch")]
    public void A_call_tries_every_endpoint_within_a_second(string kind)
    {
        var finished = new Job { Spec = new JobSpec { Id = "a" }, State = V1.JobState.Succeeded };
        _cluster.Serve = call =>
            call.Endpoint == ManyEndpoints[^1] ? finished : throw FakeCluster.Error(StatusCode.Unavailable, "");
        using var client = NewClient(endpoints: ManyEndpoints);
        var began = _time.GetUtcNow();

        var call = Task.Factory.StartNew(CallAsync, Cancelled, TaskCreationOptions.None, _pump).Unwrap();
        AdvanceUntil(() => call.IsCompleted);

        _pump.Run(call);
        Assert.InRange(_time.GetUtcNow() - began, TimeSpan.Zero, TimeSpan.FromSeconds(1));

        Task CallAsync() => kind switch
        {
            "get" => client.GetAsync("a", Cancelled),
            "wait" => client.WaitAsync("a", Cancelled),
            _ => client.WatchAsync("a", Cancelled).GetAsyncEnumerator(Cancelled).MoveNextAsync().AsTask(),
        };
    }

    [Fact]
    public void More_endpoints_do_not_make_a_call_retry_an_overloaded_node_more_often()
    {
        _cluster.Serve = _ => throw FakeCluster.Error(StatusCode.ResourceExhausted, ErrorReasons.Overloaded);

        Assert.Equal(CountAttempts(ManyEndpoints[..1]), CountAttempts(ManyEndpoints));

        int CountAttempts(string[] endpoints)
        {
            _cluster.Endpoints.Clear();
            using var client = NewClient(endpoints: endpoints);
            var get = client.Admin.GetClusterAsync(Cancelled);
            AdvanceUntil(() => get.IsFaulted);
            return _cluster.Endpoints.Count;
        }
    }

    [Fact]
    public void A_generated_client_retries_and_throws_like_the_SDK()
    {
        _cluster.Serve = call => call.Endpoint == "http://one:1"
            ? throw FakeCluster.Error(StatusCode.Unavailable, ErrorReasons.NoLeader)
            : throw FakeCluster.Error(StatusCode.NotFound, ErrorReasons.QueueNotFound);
        using var client = NewClient();
        var call = new QueueService.QueueServiceClient(client.Invoker).GetStatsAsync(
            new GetStatsRequest(), cancellationToken: Cancelled).ResponseAsync;
        AdvanceUntil(() => call.IsCompleted);

        Assert.Equal(ErrorReasons.QueueNotFound, Assert.Throws<SchedException>(() => _pump.Run(call)).Reason);
        Assert.Equal(["http://one:1", "http://two:2"], _cluster.Endpoints);
    }

    [Fact]
    public void After_a_forwarded_request_the_next_one_goes_to_the_leader()
    {
        _cluster.Serve = _ => new Cluster();
        _cluster.Headers = new Metadata { { "sched-leader", "three:3" } };
        using var client = NewClient();
        _pump.Run(client.Admin.GetClusterAsync(Cancelled));
        _pump.Run(client.Admin.GetClusterAsync(Cancelled));
        Assert.Equal(["http://one:1", "http://three:3"], _cluster.Endpoints);
    }

    [Theory]
    [InlineData("http://three:3")]
    [InlineData("unix:/var/lib/sched/admin.sock")]
    public void A_leader_hint_that_leaves_TLS_is_ignored(string leader)
    {
        using var connections = new Sched.Sdk.Internal.Connections(
            ["https://one:1"], connect: null, new(null, null, TimeProvider.System), caFile: null, new(null),
            TimeProvider.System);

        Assert.False(connections.Follow(leader));
        Assert.Equal("https://one:1", connections.Current);
    }

    [Fact]
    public void An_unreachable_leader_is_tried_once()
    {
        _cluster.Serve = call => call.Endpoint == "http://three:3"
            ? throw FakeCluster.Error(StatusCode.Unavailable, "")
            : new Cluster();
        _cluster.Headers = new Metadata { { "sched-leader", "three:3" } };
        using var client = NewClient();
        for (var i = 0; i < 4; i++)
        {
            var get = client.Admin.GetClusterAsync(Cancelled);
            AdvanceUntil(() => get.IsCompleted);
            _pump.Run(get);
        }

        Assert.Equal(1, _cluster.Endpoints.Count(endpoint => endpoint == "http://three:3"));
    }

    [Fact]
    public void A_call_that_reaches_its_total_timeout_reports_the_last_error()
    {
        _cluster.Serve = _ => throw FakeCluster.Error(StatusCode.Unavailable, ErrorReasons.NoLeader);
        using var client = NewClient();
        var began = _time.GetUtcNow();
        var get = client.Admin.GetClusterAsync(Cancelled);

        AdvanceUntil(() => get.IsCompleted);
        var error = Assert.Throws<SchedException>(() => _pump.Run(get));
        Assert.Equal((ErrorCode.Unavailable, ErrorReasons.NoLeader), (error.Code, error.Reason));
        Assert.Contains("30 s", error.Message, StringComparison.Ordinal);
        Assert.InRange(_time.GetUtcNow() - began, TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(30.1));
        Assert.Equal(2, _cluster.Endpoints.Distinct().Count());
    }

    [Fact]
    public void An_attempt_cut_short_by_the_total_timeout_does_not_hide_the_earlier_error()
    {
        using var client = NewClient(TimeSpan.FromSeconds(4));
        var get = client.Admin.GetClusterAsync(Cancelled);
        _cluster.NextCall().Answer.SetException(FakeCluster.Error(StatusCode.Unavailable, ErrorReasons.NoLeader));

        AdvanceUntil(() => get.IsCompleted);

        Assert.Equal(ErrorReasons.NoLeader, Assert.Throws<SchedException>(() => _pump.Run(get)).Reason);
        Assert.True(_cluster.HasCall);
    }

    // If the first requeue succeeded, the job may already have run and died again, so retrying the request could run it
    // an extra time.
    [Fact]
    public void A_requeue_whose_response_was_lost_is_not_retried()
    {
        using var client = NewClient();
        var requeued = client.RequeueManyAsync(["a"], cancellationToken: Cancelled);
        _cluster.NextCall().Answer.SetException(FakeCluster.Error(StatusCode.Unavailable, ErrorReasons.NoLeader));
        AdvanceUntil(() => _cluster.HasCall);
        var lost = _cluster.NextCall();
        lost.Answer.SetException(FakeCluster.Error(StatusCode.Unavailable, ErrorReasons.CommitUnknown));

        Assert.Equal(ErrorReasons.CommitUnknown, Assert.Throws<SchedException>(() => _pump.Run(requeued)).Reason);
        Assert.False(_cluster.HasCall);

        // The node may be down, so the next call tries another one.
        _ = client.Admin.GetClusterAsync(Cancelled);
        Assert.NotEqual(lost.Endpoint, _cluster.NextCall().Endpoint);
    }

    [Fact]
    public void A_requeue_whose_last_attempt_times_out_does_not_report_an_earlier_rejection()
    {
        using var client = NewClient(timeout: TimeSpan.FromSeconds(2));
        var requeued = client.RequeueManyAsync(["a"], cancellationToken: Cancelled);
        _cluster.NextCall().Answer.SetException(FakeCluster.Error(StatusCode.Unavailable, ErrorReasons.NoLeader));
        AdvanceUntil(() => requeued.IsCompleted);

        var error = Assert.Throws<SchedException>(() => _pump.Run(requeued));
        Assert.Equal((ErrorCode.Unavailable, ""), (error.Code, error.Reason));
    }

    [Fact]
    public void The_client_follows_a_hint_to_a_leader_missing_in_its_endpoints()
    {
        _cluster.Serve = call => call.Endpoint == "http://three:3"
            ? new Cluster()
            : throw FakeCluster.Error(StatusCode.Unavailable, ErrorReasons.NoLeader, ("leader", "three:3"));
        using var client = NewClient();
        var get = client.Admin.GetClusterAsync(Cancelled);
        AdvanceUntil(() => get.IsCompletedSuccessfully);

        Assert.Equal(["http://one:1", "http://three:3"], _cluster.Endpoints);
    }

    [Fact]
    public void A_list_reads_all_pages_even_after_an_empty_one()
    {
        _cluster.Serve = call => call.Request<ListJobsRequest>().PageToken switch
        {
            "" => new ListJobsResponse { NextPageToken = "1" },
            "1" => new ListJobsResponse { NextPageToken = "2", Jobs = { NewJob("a"), NewJob("b") } },
            _ => new ListJobsResponse { Jobs = { NewJob("c") } },
        };
        using var client = NewClient();
        var ids = _pump.RunHere(async () =>
        {
            List<string> all = [];
            var filter = new Sched.Sdk.JobFilter { Queue = "q" };
            await foreach (var job in client.ListAsync(filter, cancellationToken: Cancelled))
            {
                all.Add(job.Id);
            }

            return all;
        });

        Assert.Equal(["a", "b", "c"], ids);
    }

    [Fact]
    public void Cancellation_aborts_the_request_immediately()
    {
        using var client = NewClient();
        using var source = new CancellationTokenSource();
        var get = client.GetAsync("a", source.Token);
        _cluster.NextCall();
        source.Cancel();
        Assert.ThrowsAny<OperationCanceledException>(() => _pump.Run(get));
    }

    [Theory]
    [InlineData("ftp://host:1")]
    [InlineData("")]
    public void An_invalid_endpoint_is_rejected_with_an_example(string endpoint)
    {
        var error = Assert.Throws<ArgumentException>(
            () => new SchedClient(new SchedClientOptions { Endpoints = [endpoint] }));
        Assert.Contains("http://HOST:PORT", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_endpoint_loses_its_password_because_errors_name_it()
    {
        using var connections = new Sched.Sdk.Internal.Connections(
            ["http://anna:s3cret@n1:7070/"], null, null!, null, new(null), TimeProvider.System);

        Assert.Equal("http://n1:7070", connections.Current);
    }

    [Fact]
    public void A_watch_is_reopened_only_if_its_first_update_does_not_arrive()
    {
        using var client = NewClient();
        var watching = Task.Factory.StartNew(CountUpdatesAsync, Cancelled, TaskCreationOptions.None, _pump).Unwrap();
        _cluster.NextCall();

        _time.Advance(TimeSpan.FromMinutes(1));
        _pump.RunAll();
        _time.Advance(TimeSpan.FromSeconds(5));
        _cluster.NextCall().Answer.SetResult(NewJob("a"));
        var second = _cluster.NextCall();
        _time.Advance(TimeSpan.FromHours(1));
        second.Answer.SetResult(new Job { Spec = new JobSpec { Id = "a" }, State = V1.JobState.Succeeded });

        Assert.Equal(2, _pump.Run(watching));

        async Task<int> CountUpdatesAsync()
        {
            var updates = 0;
            await foreach (var _ in client.WatchAsync("a", Cancelled))
            {
                updates++;
            }

            return updates;
        }
    }

    private static Job NewJob(string id) => new() { Spec = new JobSpec { Id = id } };

    private void AdvanceUntil(Func<bool> holds) => _time.AdvanceUntil(_pump, holds);

    private SchedClient NewClient(
        TimeSpan? timeout = null, TimeSpan? connectTimeout = null, string[]? endpoints = null) => new(new()
        {
            ConnectTimeout = connectTimeout,
            Timeout = timeout ?? TimeSpan.FromSeconds(30),
            Endpoints = endpoints ?? ["http://one:1", "http://two:2"],
            Connect = _cluster.Connect,
            TimeProvider = _time,
            Random = () => 0,
            Scheduler = _pump,
        });
}
