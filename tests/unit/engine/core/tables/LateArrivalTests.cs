using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>The start deadline and maximum age of a job that is submitted after its due time.</summary>
public sealed class LateArrivalTests
{
    private const long NowMs = 100_000;
    private const long DueMs = NowMs - 20_000;

    [Theory]
    [InlineData(FeatureLevels.Initial, 0)]
    [InlineData(FeatureLevels.Version1, 1)]
    public void A_job_that_arrives_after_its_start_deadline_is_never_leased(int level, int expired)
    {
        using var cluster = new KeyedEngine(level) { ClockMs = NowMs };

        cluster.Submit(new NewJob { DueMs = DueMs, Spec = new JobSpec { StartDeadlineMs = 20_000 } });

        Assert.Equal((expired, 1 - expired), (cluster.QueueView.ExpiredCount, cluster.LeaseSeqs().Length));
    }

    [Fact]
    public void A_late_job_has_only_the_rest_of_its_start_deadline()
    {
        using var cluster = new KeyedEngine { ClockMs = NowMs };
        cluster.Submit(new NewJob { DueMs = DueMs, Spec = new JobSpec { StartDeadlineMs = 25_000 } });

        cluster.Advance(4_999);
        Assert.Equal((1, 0), (cluster.QueueView.ReadyCount, cluster.QueueView.ExpiredCount));
        cluster.Advance(1);
        Assert.Equal((0, 1), (cluster.QueueView.ReadyCount, cluster.QueueView.ExpiredCount));
    }

    [Theory]
    [InlineData(FeatureLevels.Initial, RunState.Scheduled)]
    [InlineData(FeatureLevels.Version1, RunState.Dead)]
    public void A_job_that_arrives_after_its_maximum_age_runs_but_is_not_retried(int level, RunState expected)
    {
        using var cluster = new KeyedEngine(level) { ClockMs = NowMs };
        var policy = new RunPolicy(5, 0, 0) { Delays = new RetryDelays(1_000), MaxAgeMs = 10_000 };
        cluster.Submit(new NewJob { DueMs = DueMs, Spec = new JobSpec { Policy = policy } });

        Assert.Equal(expected, Assert.Single(cluster.Ack(AckType.Retry, cluster.Lease(1))).State);
    }

    [Fact]
    public void A_late_job_does_not_overtake_earlier_submissions()
    {
        using var cluster = new KeyedEngine { ClockMs = NowMs };
        var job = KeyedEngine.Job("a");

        cluster.Submit(
            job, job with { DueMs = DueMs, DueIsDelay = false, Spec = job.Spec with { StartDeadlineMs = 60_000 } });

        Assert.Equal([1, 2], cluster.LeaseSeqs());
    }
}
