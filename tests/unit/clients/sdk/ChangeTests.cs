using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Sdk;

/// <summary>Job options, changes to existing jobs, and queue policies.</summary>
public sealed class ChangeTests
{
    private readonly PumpedScheduler _pump = new();
    private readonly FakeCluster _cluster;

    public ChangeTests() => _cluster = new FakeCluster(_pump);

    private static CancellationToken Never => TestContext.Current.CancellationToken;

    [Fact]
    public void All_options_of_a_job_are_sent()
    {
        using var client = NewClient();
        var submitted = client.SubmitAsync(
            new JobRequest
            {
                Type = "bill",
                Delivery = Delivery.AtMostOnce,
                StartDeadline = TimeSpan.FromHours(1),
                RunTimeout = TimeSpan.FromMinutes(2),
                OnSuccess = new JobRequest
                {
                    Type = "ship",
                    Queue = "out",
                    Payload = "17"u8.ToArray(),
                    ContentType = "a/b",
                },
                OnDead = new JobRequest { Type = "tell" },
                Unique = new UniqueKey
                {
                    Key = "order-17",
                    Scope = UniqueScope.WhilePending,
                    OnConflict = UniqueConflict.ReturnExisting,
                },
                Retry = new RetryPolicy
                {
                    MaxAttempts = 4,
                    Delays = [TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1)],
                    MaxAge = TimeSpan.FromDays(1),
                },
            },
            Never);
        var call = _cluster.NextCall();
        var job = call.Request<V1.SubmitJobsRequest>().Jobs.Single();
        Assert.Equal(V1.Delivery.AtMostOnce, job.Delivery);
        Assert.Equal((3_600, 120), (job.StartDeadline.Seconds, job.RunTimeout.Seconds));
        Assert.Equal(
            ("ship", "out", "17", "a/b"),
            (job.OnSuccess.Type, job.OnSuccess.Queue, job.OnSuccess.Payload.ToStringUtf8(), job.OnSuccess.ContentType));
        Assert.Equal(("tell", ""), (job.OnDead.Type, job.OnDead.Queue));
        Assert.Equal(
            ("order-17", V1.UniqueScope.WhilePending, V1.UniqueConflict.ReturnExisting),
            (job.Unique.Key, job.Unique.Scope, job.Unique.OnConflict));
        Assert.Equal((4, 86_400), (job.Retry.MaxAttempts, job.Retry.MaxAge.Seconds));
        Assert.Equal([1, 60], job.Retry.Delays.Select(static pause => pause.Seconds));
        Assert.Null(job.Retry.Backoff);

        call.Answer.SetResult(new V1.SubmitJobsResponse
        {
            Results =
            {
                new V1.SubmitResult { Submitted = new V1.SubmitJobResponse { Id = "first", Existing = true } },
            },
        });
        var answer = _pump.Run(submitted);
        Assert.Equal(("first", true), (answer.Id, answer.IsExisting));
    }

    [Fact]
    public void A_job_without_options_sends_only_defaults()
    {
        using var client = NewClient();
        _ = client.SubmitAsync(new JobRequest { Type = "t", Id = "a" }, Never);
        Assert.Equal(
            new V1.JobSpec { Id = "a", Type = "t" },
            _cluster.NextCall().Request<V1.SubmitJobsRequest>().Jobs.Single());
    }

    [Fact]
    public void Changes_are_sent_in_chunks_of_a_thousand_with_a_result_per_job()
    {
        List<int> parts = [];
        _cluster.Serve = call =>
        {
            var request = call.Request<V1.RequeueJobsRequest>();
            Assert.True(request.AllowDuplicateRun);
            parts.Add(request.Ids.Count);
            return Answer(request.Ids);
        };
        using var client = NewClient();
        var ids = Enumerable.Range(0, 1_500).Select(static i => $"job-{i}").ToList();
        var results = _pump.Run(client.RequeueManyAsync(ids, allowDuplicateRun: true, Never));
        Assert.Equal([1_000, 500], parts);
        Assert.Equal(ids, results.Select(static result => result.Id));
        Assert.Equal((null, ErrorReasons.InvalidState), (results[7].State, results[7].Error!.Reason));
        Assert.Equal((JobState.Ready, null), (results[8].State, results[8].Error));
    }

    [Fact]
    public void A_new_due_time_is_a_timestamp_or_a_delay()
    {
        List<V1.RescheduleJobsRequest> requests = [];
        _cluster.Serve = call =>
        {
            requests.Add(call.Request<V1.RescheduleJobsRequest>());
            return Answer(requests[^1].Ids);
        };
        using var client = NewClient();
        var due = DateTimeOffset.UnixEpoch.AddTicks(1);
        _pump.Run(client.RescheduleManyAsync(["a"], due, cancellationToken: Never));
        _pump.Run(client.RescheduleManyAsync(["a"], TimeSpan.FromMinutes(1), allowDuplicateRun: true, Never));
        Assert.Equal(new Timestamp { Nanos = 1_000_000 }, requests[0].Due);
        Assert.Equal((60, true), ((int)requests[1].Delay.Seconds, requests[1].AllowDuplicateRun));
    }

    [Fact]
    public void A_move_names_the_queue()
    {
        _cluster.Serve = call =>
        {
            Assert.Equal(("ns", "slow"), Named(call.Request<V1.MoveJobsRequest>()));
            return Answer(call.Request<V1.MoveJobsRequest>().Ids);
        };
        using var client = NewClient();
        Assert.Equal(JobState.Ready, _pump.Run(client.MoveManyAsync(["a"], "slow", false, Never)).Single().State);

        static (string, string) Named(V1.MoveJobsRequest request) => (request.Namespace, request.Queue);
    }

    [Fact]
    public void A_queue_policy_round_trips()
    {
        var rules = new QueuePolicy
        {
            Retry = new RetryPolicy { Delays = [TimeSpan.FromSeconds(5)] },
            RunTimeout = TimeSpan.FromMinutes(5),
            Limits = new QueueLimits
            {
                MaxConcurrency = 50,
                Rate = new RateLimit { Count = 100, Burst = 20 },
                MaxConcurrencyPerKey = 1,
                KeyRate = new RateLimit { Count = 1, Period = TimeSpan.FromMinutes(1) },
            },
        };
        V1.PutQueueRequest? put = null;
        _cluster.Serve = call => call.Method switch
        {
            "PutQueue" => Keep(put = call.Request<V1.PutQueueRequest>()),
            "ListQueues" => new V1.ListQueuesResponse
            {
                Queues =
                {
                    new V1.Queue
                    {
                        Name = put!.Name,
                        Retry = put.Retry,
                        RunTimeout = put.RunTimeout,
                        Limits = put.Limits,
                    },
                },
            },
            _ => new V1.PutQueueResponse { Revision = call.Method == "PauseQueue" ? 8 : 9 },
        };
        using var client = NewClient();
        Assert.Equal(7, _pump.Run(client.Admin.PutQueueAsync("q", rules, Never)));
        var queue = _pump.RunHere(() => client.Admin.ListQueuesAsync(Never)).Single();
        Assert.Equal((rules.RunTimeout, rules.Limits), (queue.RunTimeout, queue.Limits));
        Assert.Equal(rules.Retry.Delays, queue.Retry!.Delays);
        Assert.Equal(8, _pump.Run(client.Admin.PauseQueueAsync("q", cancellationToken: Never)));
        Assert.Equal(9, _pump.Run(client.Admin.ResumeQueueAsync("q", Never)));

        static V1.PutQueueResponse Keep(V1.PutQueueRequest _) => new() { Revision = 7 };
    }

    [Fact]
    public async Task A_limit_of_zero_is_rejected()
    {
        using var client = NewClient();
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(
            () => client.Admin.PutQueueAsync(
                "q", new QueuePolicy { Limits = new QueueLimits { MaxConcurrency = 0 } }, Never));
    }

    [Fact]
    public void A_job_exposes_its_history_progress_and_worker()
    {
        var at = Timestamp.FromDateTimeOffset(DateTimeOffset.UnixEpoch.AddSeconds(5));
        _cluster.Serve = _ => new V1.Job
        {
            Spec = new V1.JobSpec { Id = "a", Delivery = V1.Delivery.AtMostOnce },
            Worker = "host/1",
            Progress = new V1.JobProgress { Percent = 40, Note = "half", At = at },
            History =
                {
                    new V1.Attempt
                    {
                        FencingToken = 3,
                        FinishedAt = at,
                        Outcome = V1.AttemptOutcome.TimedOut,
                        Worker = "w",
                    },
                },
        };
        using var client = NewClient();
        var job = _pump.Run(client.GetAsync("a", Never));
        Assert.Equal((Delivery.AtMostOnce, "host/1"), (job.Delivery, job.Worker));
        Assert.Equal(new JobProgress(40, "half", at.ToDateTimeOffset()), job.Progress);
        var attempt = Assert.Single(job.History);
        Assert.Equal((3, AttemptOutcome.TimedOut, "w"), ((int)attempt.FencingToken, attempt.Outcome, attempt.Worker));
    }

    private static V1.ChangeJobsResponse Answer(IEnumerable<string> ids) => new()
    {
        Results =
        {
            ids.Select(static id => id == "job-7"
                ? new V1.ChangeResult { Error = new V1.ItemError { Code = 9, Reason = ErrorReasons.InvalidState } }
                : new V1.ChangeResult { Changed = new V1.ChangedJob { Id = id, State = V1.JobState.Ready } }),
        },
    };

    private SchedClient NewClient() => new(new SchedClientOptions
    {
        Namespace = "ns",
        Connect = _cluster.Connect,
        Scheduler = _pump,
    });
}
