using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Sdk;

/// <summary>Submits are batched, each gets its own result, and retries reuse the ID.</summary>
public sealed class SubmitTests
{
    private readonly PumpedScheduler _pump = new();
    private readonly FakeTimeProvider _time = new();
    private readonly FakeCluster _cluster;

    public SubmitTests() => _cluster = new FakeCluster(_pump);

    private static readonly JobRequest Mail = new() { Type = "mail", Queue = "mail" };

    [Fact]
    public void Submissions_that_arrive_during_a_request_share_the_next_request()
    {
        using var client = NewClient();
        var first = client.SubmitAsync(Mail with { Id = "a" }, Cancelled);
        var firstCall = _cluster.NextCall();

        var others = Enumerable.Range(0, 100)
            .Select(i => client.SubmitAsync(Mail with { Id = $"job-{i}" }, Cancelled)).ToList();
        Assert.False(_cluster.HasCall);

        firstCall.Answer.SetResult(Accept(firstCall));
        var shared = _cluster.NextCall();
        Assert.Equal(100, shared.Request<SubmitJobsRequest>().Jobs.Count);
        Assert.Equal("a", _pump.Run(first).Id);
        Assert.DoesNotContain(others, static other => other.IsCompleted);

        shared.Answer.SetResult(Accept(shared));
        var answers = _pump.Run(Task.WhenAll(others));
        Assert.Equal(Enumerable.Range(0, 100).Select(i => $"job-{i}"), answers.Select(job => job.Id));
    }

    [Fact]
    public void Only_a_full_request_is_sent_concurrently_and_at_most_two_are_in_flight()
    {
        using var client = NewClient();
        _ = client.SubmitAsync(Mail, Cancelled);
        _cluster.NextCall();

        SubmitSingly(client, 255);
        Assert.False(_cluster.HasCall);
        SubmitSingly(client, 1);
        Assert.Equal(256, _cluster.NextCall().Request<SubmitJobsRequest>().Jobs.Count);
        SubmitSingly(client, 1_000);
        Assert.False(_cluster.HasCall);
    }

    [Fact]
    public void Callers_that_submit_again_on_completion_share_the_next_request()
    {
        using var client = NewClient();
        for (var caller = 0; caller < 64; caller++)
        {
            _ = client.SubmitAsync(Mail, Cancelled).ContinueWith(
                _ => client.SubmitAsync(Mail, Cancelled),
                Cancelled,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default);
        }

        var first = _cluster.NextCall();
        first.Answer.SetResult(Accept(first));

        Assert.Equal(64, _cluster.NextCall().Request<SubmitJobsRequest>().Jobs.Count);
    }

    [Fact]
    public void A_request_holds_no_more_than_256_jobs_and_512_KiB()
    {
        using var client = NewClient();
        SubmitSingly(client, 300);
        SubmitSingly(client, 30, Mail with { Payload = new byte[60_000] });

        var first = _cluster.NextCall();
        Assert.Equal(256, first.Request<SubmitJobsRequest>().Jobs.Count);
        first.Answer.SetResult(Accept(first));
        Assert.InRange(_cluster.NextCall().Request<SubmitJobsRequest>().CalculateSize(), 450_000, 512 << 10);
    }

    [Theory, InlineData(""), InlineData("id")]
    public void A_submit_many_call_sends_at_most_512_KiB_per_request(string idPrefix)
    {
        var sizes = new List<int>();
        _cluster.Serve = call =>
        {
            var request = call.Request<SubmitJobsRequest>();
            sizes.Add(request.CalculateSize());
            Assert.Equal(idPrefix.Length == 0, request.Block is not null);
            return request.Block is null
                ? Accept(call)
                : new SubmitJobsResponse { BlockResult = new() { DueAt = new() } };
        };
        using var client = NewClient(static options => options with { MaxJobsPerRequest = 1_000 });
        var jobs = Enumerable.Range(0, 1_000).Select(
            i => Mail with { Id = idPrefix.Length == 0 ? null : $"{idPrefix}{i}", Payload = new byte[1_500] });

        var results = _pump.Run(client.TrySubmitManyAsync([.. jobs], Cancelled));

        Assert.Equal(1_000, results.Count(static result => result.Job is not null));
        Assert.InRange(sizes.Max(), 400_000, 512 << 10);
    }

    [Theory, InlineData("413"), InlineData("403"), InlineData("reset")]
    public void Jobs_whose_shared_request_a_proxy_rejects_are_sent_in_smaller_requests(string rejection)
    {
        _cluster.Serve = call => call.Request<SubmitJobsRequest>().CalculateSize() > 50_000
            ? throw ProxyError(rejection)
            : Accept(call);
        using var client = NewClient();
        JobRequest[] jobs = [.. Enumerable.Repeat(Mail with { Payload = new byte[1_500] }, 200)];

        var singles = Finish(Task.WhenAll(jobs.Select(job => client.SubmitAsync(job, Cancelled))));
        var many = Finish(client.TrySubmitManyAsync(jobs, Cancelled));

        Assert.Equal(200, singles.DistinctBy(static job => job.Id).Count());
        Assert.Equal(200, many.Count(static result => result.Job is not null));
    }

    [Fact]
    public void A_job_that_a_proxy_rejects_fails_alone()
    {
        _cluster.Serve = call => call.Request<SubmitJobsRequest>().Jobs.Any(static job => job.Id == "3")
            ? throw ProxyError("403")
            : Accept(call);
        using var client = NewClient();

        Task[] jobs = [.. Enumerable.Range(0, 8).Select(i => client.SubmitAsync(Mail with { Id = $"{i}" }, Cancelled))];
        _time.AdvanceUntil(_pump, () => Array.TrueForAll(jobs, static job => job.IsCompleted));

        Assert.Equal([3], jobs.Index().Where(static each => each.Item.IsFaulted).Select(static each => each.Index));
    }

    [Fact]
    public void A_quota_in_the_first_half_of_a_split_request_stops_a_submit_many_call()
    {
        var stored = new List<string>();
        _cluster.Serve = call => call.Request<SubmitJobsRequest>().Jobs.Count > 2
            ? throw ProxyError("413")
            : Accept(call, job =>
            {
                stored.AddRange(job.Id == "1" ? [] : [job.Id]);
                return job.Id == "1" ? Full : null;
            });
        using var client = NewClient();

        var results = Finish(client.TrySubmitManyAsync(
            [.. Enumerable.Range(0, 4).Select(static i => Mail with { Id = $"{i}" })], Cancelled));

        Assert.Equal(["0"], stored);
        Assert.All(results.Skip(1), static result => Assert.Equal(ErrorReasons.QuotaExceeded, result.Error?.Reason));
    }

    [Fact]
    public void Only_an_id_that_the_caller_chose_can_be_a_duplicate()
    {
        _cluster.Serve = call => new SubmitJobsResponse
        {
            Results =
            {
                call.Request<SubmitJobsRequest>().Jobs.Select(static job => new V1.SubmitResult
                {
                    Submitted = new SubmitJobResponse { Id = job.Id, Duplicate = true },
                }),
            },
        };
        using var client = NewClient();

        Assert.True(_pump.Run(client.SubmitAsync(Mail with { Id = "a" }, Cancelled)).IsDuplicate);
        Assert.False(_pump.Run(client.SubmitAsync(Mail, Cancelled)).IsDuplicate);
        var many = _pump.Run(client.TrySubmitManyAsync([Mail with { Id = "a" }, Mail], Cancelled));
        Assert.Equal([true, false], many.Select(static result => result.Job?.IsDuplicate));
    }

    [Fact]
    public void One_rejected_job_does_not_fail_its_neighbours()
    {
        _cluster.Serve = call => Accept(call, job => job.Id != "b" ? null : new ItemError
        {
            Code = (int)StatusCode.AlreadyExists,
            Reason = ErrorReasons.JobIdReused,
            Message = "The id belongs to another job.",
            Metadata = { ["id"] = "b" },
        });
        using var client = NewClient();
        var a = client.SubmitAsync(Mail with { Id = "a" }, Cancelled);
        var b = client.SubmitAsync(Mail with { Id = "b" }, Cancelled);

        Assert.Equal("a", _pump.Run(a).Id);
        var error = Assert.Throws<SchedException>(() => _pump.Run(b));
        Assert.Equal((ErrorCode.AlreadyExists, ErrorReasons.JobIdReused), (error.Code, error.Reason));
        Assert.Equal("b", error.Metadata["id"]);
    }

    [Theory]
    [InlineData(ErrorReasons.CommitUnknown)]
    [InlineData(ErrorReasons.NoLeader)]
    [InlineData(ErrorReasons.Stopping)]
    public void A_retry_uses_the_same_id(string reason)
    {
        List<string> ids = [];
        _cluster.Serve = call =>
        {
            ids.Add(call.Request<SubmitJobsRequest>().Jobs.Single().Id);
            return ids.Count < 3 ? throw FakeCluster.Error(StatusCode.Unavailable, reason) : Accept(call);
        };
        using var client = NewClient();
        var job = Finish(client.SubmitAsync(Mail, Cancelled));

        Assert.Equal([job.Id, job.Id, job.Id], ids);
        Assert.Equal(7, Guid.Parse(job.Id).Version);
        Assert.Equal(job.Id, Guid.Parse(job.Id).ToString("D"));
    }

    [Theory]
    [InlineData(StatusCode.InvalidArgument, ErrorReasons.InvalidField)]
    [InlineData(StatusCode.ResourceExhausted, ErrorReasons.LogFull)]
    [InlineData(StatusCode.NotFound, ErrorReasons.NamespaceNotFound)]
    public void Rejected_requests_are_not_retried(StatusCode code, string reason)
    {
        _cluster.Serve = _ => throw FakeCluster.Error(code, reason, ("field", "type"));
        using var client = NewClient();
        var error = Assert.Throws<SchedException>(() => Finish(client.SubmitAsync(Mail, Cancelled)));

        Assert.Equal(((ErrorCode)code, reason), (error.Code, error.Reason));
        Assert.Equal("type", error.Metadata["field"]);
        Assert.Single(_cluster.Endpoints);
    }

    [Fact]
    public void Only_the_items_whose_outcome_is_not_known_are_sent_again()
    {
        List<string[]> sent = [];
        _cluster.Serve = call =>
        {
            sent.Add([.. call.Request<SubmitJobsRequest>().Jobs.Select(job => job.Id)]);
            return Accept(call, job => sent.Count > 1 || job.Id != "b" ? null : new ItemError
            {
                Code = (int)StatusCode.Unavailable,
                Reason = ErrorReasons.CommitUnknown,
                Message = "Not known.",
            });
        };
        using var client = NewClient();
        var results = Finish(client.TrySubmitManyAsync(
            [Mail with { Id = "a" }, Mail with { Id = "b" }, Mail with { Id = "c" }], Cancelled));

        Assert.Equal([["a", "b", "c"], ["b"]], sent);
        Assert.Equal(["a", "b", "c"], results.Select(result => result.Job!.Id));
    }

    [Fact]
    public void Many_jobs_are_split_into_requests_and_results_keep_their_order()
    {
        List<int> sizes = [];
        _cluster.Serve = call =>
        {
            sizes.Add(call.Request<SubmitJobsRequest>().Jobs.Count);
            return Accept(call);
        };
        using var client = NewClient(options => options with { MaxJobsPerRequest = 300 });
        var results = Finish(client.TrySubmitManyAsync(
            [.. Enumerable.Range(0, 1_000).Select(i => Mail with { Id = $"{i}" })], Cancelled));

        Assert.Equal([300, 300, 300, 100], sizes);
        Assert.Equal(Enumerable.Range(0, 1_000).Select(i => $"{i}"), results.Select(result => result.Job!.Id));
    }

    [Theory]
    [InlineData("key", false)]
    [InlineData("unique key", false)]
    [InlineData("key in another queue", true)]
    [InlineData("none", true)]
    public void The_requests_of_a_call_are_concurrent_unless_they_share_a_key(string shared, bool isConcurrent)
    {
        using var client = NewClient(options => options with { MaxJobsPerRequest = 1 });
        var (keyed, unique) = (Mail with { Key = "k" }, Mail with { Unique = new() { Key = "k" } });
        JobRequest[] jobs = shared switch
        {
            "key" => [keyed, keyed],
            "unique key" => [unique, unique with { Queue = "other" }],
            "key in another queue" => [keyed, keyed with { Queue = "other" }],
            _ => [keyed, unique],
        };

        _ = client.TrySubmitManyAsync(jobs, Cancelled);

        var first = _cluster.NextCall();
        Assert.Equal(isConcurrent, _cluster.HasCall);
        first.Answer.SetResult(Accept(first));
        Assert.Single(_cluster.NextCall().Request<SubmitJobsRequest>().Jobs);
    }

    [Theory]
    [InlineData(StatusCode.Unavailable, ErrorReasons.CommitUnknown, "")]
    [InlineData(StatusCode.Internal, ErrorReasons.InternalError, "")]
    [InlineData(StatusCode.ResourceExhausted, ErrorReasons.QuotaExceeded, "")]
    [InlineData(StatusCode.ResourceExhausted, ErrorReasons.MessageTooLarge, "bcd")]
    [InlineData(StatusCode.InvalidArgument, ErrorReasons.InvalidField, "bcd")]
    public void Only_a_job_that_can_be_resubmitted_stops_its_call(StatusCode code, string reason, string expected)
    {
        var accepted = "";
        _cluster.Serve = call => Accept(call, job =>
        {
            accepted += job.Id == "a" ? "" : job.Id;
            return job.Id == "a" ? new ItemError { Code = (int)code, Reason = reason } : null;
        });
        using var client = NewClient(options => options with { MaxJobsPerRequest = 1 });
        var unique = new Sched.Sdk.UniqueKey { Key = "u" };

        var results = Finish(client.TrySubmitManyAsync(
            [
                Mail with { Id = "a", Key = "k" }, Mail with { Id = "b", Key = "k", Unique = unique },
                Mail with { Id = "c", Key = "other" }, Mail with { Id = "d", Unique = unique },
            ],
            Cancelled));

        Assert.Equal(expected, accepted);
        Assert.Equal(
            "abcd".Select(id => ($"{id}", expected.Contains(id, StringComparison.Ordinal) ? null : reason)),
            results.Select(static result => (result.Id, result.Error?.Reason)));
    }

    [Fact]
    public void A_request_that_is_in_flight_when_its_call_stops_keeps_its_results()
    {
        using var client = NewClient(options => options with { MaxJobsPerRequest = 1 });
        var results = client.TrySubmitManyAsync([Mail, Mail, Mail], Cancelled);
        var (first, second) = (_cluster.NextCall(), _cluster.NextCall());

        first.Answer.SetResult(Accept(first, static _ => Full));
        second.Answer.SetResult(Accept(second));

        Assert.Equal([true, false, true], _pump.Run(results).Select(static result => result.CanResubmit));
        Assert.False(_cluster.HasCall);
    }

    [Fact]
    public void A_quota_holds_back_neither_other_prepared_jobs_nor_other_callers()
    {
        _cluster.Serve = call => Accept(call, static job => job.Id == "0" ? Full : null);
        using var client = NewClient(options => options with { MaxJobsPerRequest = 1 });
        JobRequest[] jobs = [.. Enumerable.Range(0, 600).Select(static i => Mail with { Id = $"{i}" })];

        var errors = Finish(client.ApplyPreparedAsync(Array.ConvertAll(jobs, client.PrepareSubmit), Cancelled));
        var singles = Array.ConvertAll(jobs, job => client.SubmitAsync(job, Cancelled));

        Assert.Equal(ErrorReasons.QuotaExceeded, Assert.Single(errors.OfType<SchedException>()).Reason);
        Assert.Equal(599, Finish(Task.WhenAll(singles[1..])).Length);
        Assert.Equal(ErrorReasons.QuotaExceeded, Assert.Throws<SchedException>(() => Finish(singles[0])).Reason);
    }

    [Fact]
    public void Jobs_of_one_key_that_exceed_the_request_size_are_sent_one_request_at_a_time()
    {
        using var client = NewClient();
        var large = Mail with { Key = "k", Payload = new byte[60_000] };

        _ = client.TrySubmitManyAsync([.. Enumerable.Repeat(large, 100)], Cancelled);

        Assert.InRange(_cluster.NextCall().Request<SubmitJobsRequest>().Jobs.Count, 1, 99);
        Assert.False(_cluster.HasCall);
    }

    [Theory]
    [InlineData(400, false, "block 256, block 144, block 256, block 144")]
    [InlineData(128, false, "block 128, block 128")]
    [InlineData(127, false, "keyed block 254")]
    [InlineData(300, false, "block 256, keyed block 256, block 88")]
    [InlineData(400, true, "list 256, list 256, list 256, list 32")]
    public void A_half_full_block_ends_where_the_key_changes(int jobsPerKey, bool hasIds, string expected)
    {
        List<string> sent = [];
        _cluster.Serve = call =>
        {
            var request = call.Request<SubmitJobsRequest>();
            sent.Add(request.Block is not { } block ? $"list {request.Jobs.Count}"
                : block.Keys.Count > 0 ? $"keyed block {block.Keys.Count}"
                : $"block {block.Lengths.Count}");
            return request.Block is null
                ? Accept(call)
                : new SubmitJobsResponse { BlockResult = new SubmitJobResponse { DueAt = request.Block.Common.Due } };
        };
        using var client = NewClient();
        JobRequest[] jobs =
        [
            .. Enumerable.Range(0, 2 * jobsPerKey).Select(i =>
                Mail with { Id = hasIds ? $"{i}" : null, Key = $"{i / jobsPerKey}", Due = DateTimeOffset.UnixEpoch }),
        ];

        var results = Finish(client.TrySubmitManyAsync(jobs, Cancelled));

        Assert.Equal(expected, string.Join(", ", sent));
        Assert.Equal(jobs.Length, results.Count(static result => result.Job is not null));
    }

    [Fact]
    public void A_submit_cancelled_while_queued_sends_nothing()
    {
        using var client = NewClient();
        _ = client.SubmitAsync(Mail, Cancelled);
        var first = _cluster.NextCall();
        using var impatient = new CancellationTokenSource();
        var abandoned = client.SubmitAsync(Mail with { Id = "abandoned" }, impatient.Token);
        var kept = client.SubmitAsync(Mail with { Id = "kept" }, Cancelled);
        _pump.RunAll();
        impatient.Cancel();
        Assert.ThrowsAny<OperationCanceledException>(() => _pump.Run(abandoned));

        first.Answer.SetResult(Accept(first));
        var next = _cluster.NextCall();
        Assert.Equal(["kept"], next.Request<SubmitJobsRequest>().Jobs.Select(job => job.Id));
        Assert.False(kept.IsCompleted);
    }

    [Fact]
    public void A_submission_that_times_out_does_not_cut_short_the_request_that_it_shares()
    {
        using var client = NewClient(static options => options with { Timeout = TimeSpan.FromSeconds(4) });
        var shared = ShareRequest(client, out var older, out var newer);
        var sentAt = _time.GetUtcNow();

        Assert.Equal(ErrorCode.Unavailable, Assert.Throws<SchedException>(() => Finish(older)).Code);
        Assert.InRange(_time.GetUtcNow() - sentAt, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1.2));

        shared.Answer.SetResult(Accept(shared));
        Assert.Equal("newer", _pump.Run(newer).Id);
        Assert.False(_cluster.HasCall);
    }

    [Fact]
    public void An_accepted_job_succeeds_even_if_its_timeout_passes_while_its_neighbour_is_retried()
    {
        using var client = NewClient(static options => options with { Timeout = TimeSpan.FromSeconds(4) });
        var shared = ShareRequest(client, out var older, out _);
        var busy = new ItemError { Code = (int)StatusCode.ResourceExhausted, Reason = ErrorReasons.Overloaded };

        shared.Answer.SetResult(Accept(shared, job => job.Id == "newer" ? busy : null));

        Assert.Equal("older", Finish(older).Id);
        Assert.Equal("newer", Assert.Single(_cluster.NextCall().Request<SubmitJobsRequest>().Jobs).Id);
    }

    [Fact]
    public void A_job_with_due_and_delay_is_rejected_before_anything_is_sent()
    {
        using var client = NewClient();
        Assert.Throws<ArgumentException>(() => Finish(client.SubmitAsync(
            Mail with { Due = DateTimeOffset.UnixEpoch, Delay = TimeSpan.FromSeconds(1) }, Cancelled)));
        Assert.Empty(_cluster.Endpoints);
    }

    [Fact]
    public void A_due_time_between_two_milliseconds_is_rounded_up_never_down()
    {
        _cluster.Serve = call => Accept(call);
        using var client = NewClient();
        var due = DateTimeOffset.UnixEpoch.AddTicks(1);
        Assert.Equal(
            DateTimeOffset.UnixEpoch.AddMilliseconds(1),
            Finish(client.SubmitAsync(Mail with { Due = due }, Cancelled)).Due);
    }

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private static ItemError Full =>
        new() { Code = (int)StatusCode.ResourceExhausted, Reason = ErrorReasons.QuotaExceeded };

    private static RpcException ProxyError(string rejection) => new(rejection switch
    {
        "reset" => new Status(StatusCode.Unavailable, "", new HttpIOException(HttpRequestError.ResponseEnded)),
        "403" => new Status(StatusCode.PermissionDenied, "Bad gRPC response. HTTP status code: 403"),
        _ => new Status(StatusCode.Unknown, "Bad gRPC response. HTTP status code: 413"),
    });

    private static SubmitJobsResponse Accept(FakeCall call, Func<V1.JobSpec, ItemError?>? reject = null)
    {
        var response = new SubmitJobsResponse();
        foreach (var job in call.Request<SubmitJobsRequest>().Jobs)
        {
            response.Results.Add(reject?.Invoke(job) is { } error
                ? new V1.SubmitResult { Error = error }
                : new V1.SubmitResult { Submitted = new SubmitJobResponse { Id = job.Id, DueAt = job.Due } });
        }

        return response;
    }

    // Returns one request with two jobs that were submitted three seconds apart.
    private FakeCall ShareRequest(SchedClient client, out Task<SubmittedJob> older, out Task<SubmittedJob> newer)
    {
        _ = client.SubmitAsync(Mail, Cancelled);
        var first = _cluster.NextCall();
        older = client.SubmitAsync(Mail with { Id = "older" }, Cancelled);
        _time.Advance(TimeSpan.FromSeconds(3));
        newer = client.SubmitAsync(Mail with { Id = "newer" }, Cancelled);
        _pump.RunAll();
        first.Answer.SetResult(Accept(first));
        return _cluster.NextCall();
    }

    private T Finish<T>(Task<T> task)
    {
        _time.AdvanceUntil(_pump, () => task.IsCompleted);
        return _pump.Run(task);
    }

    private static void SubmitSingly(SchedClient client, int count, JobRequest? job = null)
    {
        for (var i = 0; i < count; i++)
        {
            _ = client.SubmitAsync(job ?? Mail, Cancelled);
        }
    }

    private SchedClient NewClient(Func<SchedClientOptions, SchedClientOptions>? change = null)
    {
        var options = new SchedClientOptions
        {
            Endpoints = ["http://one:1", "http://two:2"],
            Connect = _cluster.Connect,
            TimeProvider = _time,
            Scheduler = _pump,
        };
        return new SchedClient(change?.Invoke(options) ?? options);
    }
}
