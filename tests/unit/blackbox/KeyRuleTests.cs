using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.BlackBox;

/// <summary>The rules for limits, pauses and rate-limited acks accept good histories and report bad ones.</summary>
public sealed class KeyRuleTests
{
    private const string Key = "acme";

    private readonly History _history = new(static () => At(0)) { ClockTolerance = TimeSpan.Zero };

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void Two_leases_at_a_time_need_an_override_above_the_default(int maxConcurrency, bool isViolation)
    {
        Add(0, new PutQueueRequest { Name = Queues.Plain, Limits = new() { MaxConcurrencyPerKey = 1 } });
        Override(new KeyLimits { MaxConcurrency = maxConcurrency, Weight = 2 });
        AddJob("a", 10, new Lease(1, 100));
        AddJob("b", 20, new Lease(2, 150));

        AssertViolation(KeyLimitRule.WithinLimits, isViolation);
    }

    [Fact]
    public void A_handler_that_lost_its_lease_does_not_count_toward_the_limit()
    {
        Override(new KeyLimits { MaxConcurrency = 1 });
        AddJob("a", 10, new Lease(1, 100, Record: AttemptOutcome.WorkerLost));
        AddJob("b", 20, new Lease(2, 150));

        AssertViolation(KeyLimitRule.WithinLimits, isViolation: false);
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(1_000, false)]
    public void Starts_above_the_rate_are_reported(int intervalMs, bool isViolation)
    {
        Override(new KeyLimits { Rate = new Rate { Count = 1, Period = JobGenerator.Ms(1_000), Burst = 1 } });
        for (var i = 0; i < 3; i++)
        {
            AddJob($"job-{i}", 10, new Lease(i + 1, 100 + (i * intervalMs)));
        }

        AssertViolation(KeyLimitRule.WithinLimits, isViolation);
    }

    [Theory]
    [InlineData(60, 500, true)]
    [InlineData(60, 1_000, false)]
    [InlineData(10, 500, false)]
    public void Only_a_lease_granted_during_a_timed_pause_is_reported(int submitMs, int startMs, bool isViolation)
    {
        Add(50, new PauseQueueRequest { Name = Queues.Plain, Until = Timestamp.FromDateTimeOffset(At(1_000)) });
        AddJob("a", submitMs, new Lease(1, startMs));

        AssertViolation(PauseRules.Paused, isViolation);
    }

    [Theory]
    [InlineData(PauseSource.Application, true)]
    [InlineData(PauseSource.Operator, false)]
    public void Only_its_own_source_ends_a_pause(PauseSource resumed, bool isViolation)
    {
        Add(0, new PauseKeyRequest { Key = Key, Source = PauseSource.Operator });
        Add(50, new ResumeKeyRequest { Key = Key, Source = resumed });
        AddJob("a", 10, new Lease(1, 100));

        AssertViolation(PauseRules.Paused, isViolation);
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(1, false)]
    public void Waiting_jobs_must_keep_their_order(long firstToken, bool isViolation)
    {
        Override(new KeyLimits { MaxConcurrency = 1 });
        AddJob("a", 10, new Lease(firstToken, (int)firstToken * 200));
        AddJob("b", 20, new Lease(2, 400));

        AssertViolation(PauseRules.Paused, isViolation);
    }

    [Theory]
    [InlineData(2, 2_200, 1, false)]
    [InlineData(2, 2_200, 2, true)]
    [InlineData(2, 1_000, 1, true)]
    [InlineData(4, 4_000, 1, true)]
    public void A_rate_limited_job_keeps_its_attempt_and_place_and_pauses_its_key(
        long token, int startMs, int attempt, bool isViolation)
    {
        Override(new KeyLimits { MaxConcurrency = 1 });
        AddJob("a", 10, Limited(AttemptOutcome.RateLimited), new Lease(token, startMs, attempt));
        AddJob("b", 20, new Lease(3, 3_000));

        AssertViolation(PauseRules.RateLimited, isViolation);
    }

    [Theory]
    [InlineData(AttemptOutcome.WorkerLost, true)]
    [InlineData(AttemptOutcome.RateLimited, false)]
    public void A_pause_by_a_stale_lease_is_reported(AttemptOutcome record, bool isViolation)
    {
        AddJob("a", 10, Limited(record), new Lease(2, 3_000));
        Add(500, new GetKeyRequest { Key = Key }, new KeySettings
        {
            Pauses = { new Pause { Source = PauseSource.Handler, Key = Key } },
        });

        AssertViolation(PauseRules.RateLimited, isViolation);
    }

    private static DateTimeOffset At(int ms) => DateTimeOffset.UnixEpoch.AddMilliseconds(ms);

    private static Lease Limited(AttemptOutcome record) =>
        new(1, 100, Outcome: HandlerOutcome.RateLimited, Record: record);

    private void AssertViolation(Func<Observations, IEnumerable<Finding>> rule, bool isViolation) =>
        Assert.Equal(isViolation, rule(new Observations(_history)).Any());

    private void Override(KeyLimits limits) => Add(0, new PutKeyOverrideRequest { Key = Key, Limits = limits });

    private void Add(int atMs, IMessage request, IMessage? response = null) => _history.Calls.Add(
        new Call("client", "", request, At(atMs)) { End = At(atMs + 1), Reply = new Reply(response ?? new Empty()) });

    // Adds a job that succeeds with its last lease. Each handler runs for 100 ms.
    private void AddJob(string id, int submitMs, params Lease[] leases)
    {
        var spec = new JobSpec { Id = id, Queue = Queues.Plain, Key = Key };
        var accepted = new SubmitJobsResponse { Results = { new SubmitResult { Submitted = new() } } };
        Add(submitMs, new SubmitJobsRequest { Jobs = { spec } }, accepted);
        var (worker, job) = (new WorkerProcess("worker", 1), new Job { Spec = spec, State = JobState.Succeeded });
        foreach (var lease in leases)
        {
            job.FencingToken = lease.Token;
            _history.AddRun(new HandlerRun(worker, id, Queues.Plain, lease.Token, lease.Attempt, At(lease.StartMs))
            {
                End = At(lease.StartMs + 100),
                Outcome = lease.Outcome,
            });
            if (lease.Record is { } record)
            {
                job.History.Insert(0, new Attempt { FencingToken = lease.Token, Outcome = record });
            }
        }

        Add(10_000, new GetJobRequest { Id = id }, job);
    }

    private sealed record Lease(
        long Token,
        int StartMs,
        int Attempt = 1,
        HandlerOutcome Outcome = HandlerOutcome.Success,
        AttemptOutcome? Record = null);
}
