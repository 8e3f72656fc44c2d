using Sched.Engine;
using Sched.Tests.Model;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>A handler reports a rate limit for its key or its queue.</summary>
public sealed class RateLimitedAckTests : IDisposable
{
    private const long HourMs = 3_600_000;

    private readonly KeyedEngine _cluster = new();

    private PauseView[] KeyPauses => _cluster.Engine.Keys.Get(Queue, "a").Pauses;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void The_jobs_keep_their_place_and_attempts_and_the_latest_end_wins()
    {
        _cluster.Submit("a", "a", "a", "a");
        var leases = _cluster.Lease(3);
        _cluster.RateLimit(leases[1], 2_000);
        Assert.Single(_cluster.Effects.PausedKeys);
        _cluster.RateLimit(leases[0], 5_000);
        _cluster.RateLimit(leases[2], 3_000);
        Assert.Empty(_cluster.Effects.PausedKeys);
        _cluster.Submit("b");

        Assert.Equal("a", Assert.Single(_cluster.Engine.Keys.List(Queue, "", 9)).Key);
        _cluster.Advance(4_999);
        Assert.Equal([5], _cluster.LeaseSeqs());
        _cluster.Advance(1);
        Assert.Equal([1, 2, 3, 4], _cluster.LeaseSeqs());
        Assert.Equal(1, _cluster.Engine.Runs.Find(1)!.Value.Attempts);
        Assert.Equal(0, _cluster.QueueView.ConsecutiveFailures);
    }

    [Theory]
    [InlineData(0, 0, 1_000)]
    [InlineData(2 * HourMs, 0, HourMs)]
    [InlineData(2 * HourMs, 5_000, 5_000)]
    public void The_delay_is_clamped(long delayMs, long maxMs, long expectedMs)
    {
        _cluster.SetQueue(maxHandlerPauseMs: maxMs);
        _cluster.Submit("a");

        _cluster.RateLimit(_cluster.Lease(1)[0], delayMs);

        Assert.Equal([new PauseView(PauseSource.Handler, _cluster.ClockMs + expectedMs, "")], KeyPauses);
    }

    [Fact]
    public void A_plain_job_pauses_its_queue_and_goes_first_afterwards()
    {
        _cluster.Submit("", "", "");

        _cluster.RateLimit(_cluster.Lease(2)[1], 1_000, AckType.QueueRateLimited);

        Assert.Equal([Queue], _cluster.Effects.PausedQueues);
        Assert.True(_cluster.QueueView.IsPaused);
        Assert.Empty(_cluster.LeaseSeqs());
        _cluster.Advance(1_000);
        Assert.Equal([2, 3], _cluster.LeaseSeqs());
    }

    [Fact]
    public void A_job_keeps_its_place_if_its_key_is_throttled_when_the_queue_resumes()
    {
        _cluster.Override("a", rate: new Rate(1, 5_000, 1));
        _cluster.Submit("a", "a", "b");
        _cluster.RateLimit(_cluster.Lease(1)[0], 1_000, AckType.QueueRateLimited);
        _cluster.Advance(1_000);
        Assert.Equal([3], _cluster.LeaseSeqs());

        _cluster.Advance(4_000);

        Assert.Equal([1], _cluster.LeaseSeqs());
    }

    [Fact]
    public void A_job_without_a_key_is_snoozed()
    {
        _cluster.Submit("", "");

        Assert.Equal(RunState.Scheduled, _cluster.RateLimit(_cluster.Lease(1)[0], 2_000).State);

        Assert.Equal([2], _cluster.LeaseSeqs());
        _cluster.Advance(2_000);
        Assert.Equal([1], _cluster.LeaseSeqs());
    }

    [Fact]
    public void The_head_of_an_ordered_key_stays_first()
    {
        _cluster.SetQueue(ordering: KeyOrdering.Block);
        _cluster.Submit("a", "a");
        _cluster.RateLimit(_cluster.Lease(9)[0], 1_000);
        Assert.Empty(_cluster.LeaseSeqs());

        _cluster.Advance(1_000);

        var head = Assert.Single(_cluster.Lease(9));
        Assert.Equal(1, head.Seq);
        _cluster.Ack(AckType.Success, head);
        Assert.Equal([2], _cluster.LeaseSeqs());
    }

    [Fact]
    public void A_duplicate_or_stale_ack_pauses_nothing()
    {
        _cluster.Submit("a", "a");
        var leases = _cluster.Lease(2);
        _cluster.RateLimit(leases[0], 1_000);
        _cluster.Release(leases[1]);
        _cluster.Advance(1_000);

        Assert.Equal(ResultCode.Done, _cluster.RateLimit(leases[0], 1_000).Code);
        Assert.Equal(ResultCode.LeaseLost, _cluster.RateLimit(leases[1], 1_000).Code);
        Assert.Empty(KeyPauses);
    }

    [Fact]
    public void An_ack_of_an_expired_lease_pauses_nothing()
    {
        _cluster.Submit(JobWith(RunPolicy.Unset with { RunTimeoutMs = 1_000 }));
        var lease = _cluster.Lease(1)[0];
        _cluster.Advance(2_000);

        Assert.Equal(ResultCode.Done, _cluster.RateLimit(lease, 1_000).Code);
        Assert.Empty(KeyPauses);
    }

    [Fact]
    public void A_cancelling_job_is_cancelled_and_its_key_pauses()
    {
        _cluster.Submit("a");
        var lease = _cluster.Lease(1)[0];
        _cluster.Apply(new CancelJobs(Namespace, Ids(1), Force: false));

        Assert.Equal(RunState.Cancelled, _cluster.RateLimit(lease, 1_000).State);
        Assert.Single(KeyPauses);
    }

    [Theory]
    [InlineData(1, Delivery.AtLeastOnce, 0)]
    [InlineData(5, Delivery.AtMostOnce, 0)]
    [InlineData(5, Delivery.AtLeastOnce, 4_999)]
    public void A_job_that_cannot_run_again_is_dead_and_its_key_pauses(int attempts, Delivery delivery, long maxAgeMs)
    {
        _cluster.Submit(JobWith(new RunPolicy(attempts, 1_000, 1_000) { Delivery = delivery, MaxAgeMs = maxAgeMs }));

        Assert.Equal(RunState.Dead, _cluster.RateLimit(_cluster.Lease(1)[0], 5_000).State);
        Assert.Single(KeyPauses);
    }

    [Fact]
    public void After_its_free_returns_a_job_uses_attempts_and_is_reported_until_it_is_dead()
    {
        using var cluster = new KeyedEngine(hasTwin: false);
        cluster.Submit(JobWith(new RunPolicy(2, 1_000, 1_000)), Job("a"));
        for (var i = 0; i <= Limits.MaxFreeRateLimitedReturns; i++)
        {
            Assert.Empty(cluster.Engine.Keys.ListPersistentlyRateLimited());
            cluster.RateLimit(cluster.Lease(1)[0], 1_000);
            cluster.Advance(1_000);
        }

        Assert.Equal(1, cluster.Engine.Runs.Find(1)!.Value.Attempts);
        cluster.Apply(new MoveJobs(Namespace, Ids(1), "other"));
        using var restored = SnapshotBytes.Of(cluster.Engine).Restore(new InMemoryJobStore());
        Assert.Equal((2U, 1L), Assert.Single(restored.Keys.ListPersistentlyRateLimited()));

        cluster.Apply(new MoveJobs(Namespace, Ids(1), "q"));
        var lease = cluster.Lease(9).Single(static run => run.Seq == 1);
        Assert.Equal(RunState.Dead, cluster.RateLimit(lease, 1_000).State);
        Assert.Empty(cluster.Engine.Keys.ListPersistentlyRateLimited());
    }

    [Theory]
    [InlineData("a", AckType.KeyRateLimited, 1_000)]
    [InlineData("a", AckType.KeyRateLimited, 60_000)]
    [InlineData("", AckType.KeyRateLimited, 1_000)]
    [InlineData("", AckType.QueueRateLimited, 1_000)]
    public void A_rate_limited_job_lasts_at_least_as_long_as_a_failing_job(string key, AckType type, long pauseMs)
    {
        var failingMs = MeasureLifetimeMs(static (cluster, lease) => cluster.Ack(AckType.Retry, lease)[0]);
        var limitedMs = MeasureLifetimeMs((cluster, lease) => cluster.RateLimit(lease, pauseMs, type));

        Assert.InRange(failingMs, 17 * HourMs, 27 * HourMs);
        Assert.True(limitedMs >= failingMs + (Limits.MaxFreeRateLimitedReturns * pauseMs));

        long MeasureLifetimeMs(Func<KeyedEngine, RunRef, ItemResult> ack)
        {
            using var cluster = new KeyedEngine(hasTwin: false);
            cluster.Submit(key);
            var startMs = cluster.ClockMs;
            while (ack(cluster, cluster.Lease(1)[0]).State != RunState.Dead)
            {
                cluster.Advance(Math.Max(pauseMs, cluster.Engine.Runs.Find(1)!.Value.DueMs - cluster.ClockMs));
            }

            return cluster.ClockMs - startMs;
        }
    }

    [Fact]
    public void A_job_whose_rate_limit_used_an_attempt_can_be_requeued_during_its_backoff()
    {
        using var cluster = new KeyedEngine(hasTwin: false);
        cluster.Submit("a");
        for (var i = 0; i <= Limits.MaxFreeRateLimitedReturns; i++)
        {
            cluster.RateLimit(cluster.Lease(1)[0], 1_000);
            cluster.Advance(1_000);
        }

        Assert.Empty(cluster.LeaseSeqs());
        cluster.Apply(new RequeueJobs(Namespace, Ids(1), AllowDuplicateRun: false));
        Assert.Equal([1], cluster.LeaseSeqs());
    }

    [Fact]
    public void A_rewind_caps_only_the_handlers_pauses_at_the_maximum()
    {
        _cluster.Advance(9 * HourMs);
        _cluster.Submit("a", "a");
        var leases = _cluster.Lease(2);
        _cluster.RateLimit(leases[0], 5_000);
        _cluster.RateLimit(leases[1], 5_000, AckType.QueueRateLimited);
        var operators = new PauseView(PauseSource.Operator, _cluster.ClockMs + 1_000, "");
        _cluster.Pause("a", untilMs: operators.UntilMs);

        _cluster.Apply(new RewindTime(9 * HourMs, 0));

        var handlers = new PauseView(PauseSource.Handler, _cluster.ClockMs + HourMs, "");
        Assert.Equal([operators, handlers], KeyPauses);
        Assert.Equal([handlers], _cluster.Engine.Keys.GetQueuePauses(Queue));
        _cluster.Resume("a");
        _cluster.Advance(HourMs);
        Assert.Equal([1, 2], _cluster.LeaseSeqs());
    }

    private static NewJob JobWith(RunPolicy policy) => Job("a") with { Spec = Job("a").Spec with { Policy = policy } };
}
