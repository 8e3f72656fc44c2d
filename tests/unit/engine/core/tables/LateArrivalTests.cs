using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>The start deadline of a job that is submitted after its due time.</summary>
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
    public void A_job_that_expires_on_arrival_frees_its_unique_key_for_the_next_job_of_the_command()
    {
        using var cluster = new KeyedEngine { ClockMs = NowMs };
        var unique = new UniqueRule("k"u8.ToArray(), UniqueScope.WhileActive, UniqueConflict.Reject);
        var spec = new JobSpec { Unique = unique, StartDeadlineMs = 1_000 };

        cluster.Submit(new NewJob { DueMs = DueMs, Spec = spec }, new NewJob { DueMs = NowMs, Spec = spec });

        Assert.Equal([2], cluster.LeaseSeqs());
    }

    [Fact]
    public void The_jobs_of_a_block_that_arrives_after_its_start_deadline_are_never_leased()
    {
        using var cluster = new KeyedEngine { ClockMs = NowMs };

        cluster.Apply(new SubmitBlock(KeyedEngine.Namespace, "q", new JobBlock
        {
            UuidHighBits = 1,
            FirstUuidLowBits = 0,
            DueMs = DueMs,
            SharedSpec = new JobSpec { StartDeadlineMs = 20_000 },
            ContentHashes = Enumerable.Repeat((byte)1, 2 * JobBlock.BytesPerHash).ToArray(),
            Lengths = new byte[2 * JobBlock.BytesPerLength],
            BodySuffixes = default,
        }));

        Assert.Equal((2, 0), (cluster.QueueView.ExpiredCount, cluster.LeaseSeqs().Length));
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
    [InlineData(0, true)]
    [InlineData(DueMs, false)]
    public void A_reschedule_gives_a_late_job_its_whole_start_deadline(long dueMs, bool isDelay)
    {
        using var cluster = new KeyedEngine { ClockMs = NowMs };
        cluster.Submit(new NewJob { DueMs = DueMs, Spec = new JobSpec { StartDeadlineMs = 25_000 } });

        cluster.Apply(new RescheduleJobs(KeyedEngine.Namespace, KeyedEngine.Ids(1), dueMs, isDelay, false));

        cluster.Advance(24_999);
        Assert.Equal((1, 0), (cluster.QueueView.ReadyCount, cluster.QueueView.ExpiredCount));
        cluster.Advance(1);
        Assert.Equal((0, 1), (cluster.QueueView.ReadyCount, cluster.QueueView.ExpiredCount));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(60_000)]
    public void The_maximum_age_of_a_late_job_counts_from_its_arrival(long startDeadlineMs)
    {
        using var cluster = new KeyedEngine { ClockMs = NowMs };
        var policy = new RunPolicy(5, 0, 0) { Delays = new RetryDelays(1_000), MaxAgeMs = 10_000 };
        var spec = new JobSpec { Policy = policy, StartDeadlineMs = startDeadlineMs };
        cluster.Submit(new NewJob { DueMs = DueMs, Spec = spec });

        Assert.Equal(RunState.Scheduled, Assert.Single(cluster.Ack(AckType.Retry, cluster.Lease(1))).State);
    }

    [Fact]
    public void A_late_job_does_not_overtake_earlier_submissions_even_when_both_are_released()
    {
        using var cluster = new KeyedEngine { ClockMs = NowMs };
        var job = KeyedEngine.Job("a");

        cluster.Submit(
            job, job with { DueMs = DueMs, DueIsDelay = false, Spec = job.Spec with { StartDeadlineMs = 60_000 } });

        var leases = cluster.Lease(2);
        Assert.Equal([1, 2], Array.ConvertAll(leases, static lease => lease.Seq));

        cluster.Release(leases);
        Assert.Equal([1, 2], cluster.LeaseSeqs());
    }
}
