using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Grants that meet jobs with a start deadline before the jobs' timers have been handled.</summary>
public sealed class OverdueGrantTests
{
    private const long DeadlineMs = 200;

    // More than one log entry can expire.
    private const int Jobs = 3_000;

    [Theory]
    [InlineData(FeatureLevels.Initial, DeadlineMs, new long[] { 1, 2 })]
    [InlineData(FeatureLevels.Version1, DeadlineMs - 1, new long[] { 1, 2 })]
    [InlineData(FeatureLevels.Version1, DeadlineMs, new long[] { 2 })]
    public void A_grant_expires_an_overdue_job_and_leases_the_next(int level, long waitedMs, long[] leased)
    {
        using var cluster = new KeyedEngine(level);
        cluster.Submit(UrgentJob(""), KeyedEngine.Job(""));
        cluster.ClockMs += waitedMs;

        Assert.Equal(leased, cluster.LeaseSeqs());
        Assert.Equal(2 - leased.Length, cluster.QueueView.ExpiredCount);
    }

    [Fact]
    public void An_overdue_job_between_two_others_is_not_leased()
    {
        using var cluster = new KeyedEngine();
        cluster.Submit(KeyedEngine.Job(""), UrgentJob(""), KeyedEngine.Job(""));
        cluster.ClockMs += DeadlineMs;

        Assert.Equal([1, 3], cluster.LeaseSeqs());
    }

    [Fact]
    public void An_overdue_head_of_an_ordered_key_lets_the_next_job_go()
    {
        using var cluster = new KeyedEngine();
        cluster.SetQueue(ordering: KeyOrdering.Block);
        cluster.Submit(UrgentJob("a"), KeyedEngine.Job("a"));
        cluster.ClockMs += DeadlineMs;

        Assert.Equal([2], cluster.LeaseSeqs());
    }

    [Theory]
    [InlineData("")]
    [InlineData("a")]
    public void No_job_is_leased_while_many_expire_together(string key)
    {
        using var cluster = new KeyedEngine();
        foreach (var jobs in Enumerable.Repeat(UrgentJob(key), Jobs).Chunk(Limits.MaxJobsPerSubmit / 2))
        {
            cluster.Submit(jobs);
        }

        cluster.ClockMs += DeadlineMs;
        Assert.Equal(ResultCode.Partial, cluster.Apply(new AdvanceTime(cluster.ClockMs)).Code);
        var expired = cluster.QueueView.ExpiredCount;

        Assert.Empty(cluster.LeaseSeqs());

        // The grant leaves most of its entry's budget to other queues.
        Assert.InRange(cluster.QueueView.ExpiredCount - expired, 1, expired / 3);
        cluster.Advance(0);
        Assert.Equal(Jobs, cluster.QueueView.ExpiredCount);
    }

    [Theory]
    [InlineData(FeatureLevels.Initial, 3)]
    [InlineData(FeatureLevels.Version1, 1)]
    public void A_job_with_a_start_deadline_is_not_prefetched(int level, int leased)
    {
        using var cluster = new KeyedEngine(level);
        cluster.Submit(UrgentJob(""), UrgentJob(""), UrgentJob(""));

        Assert.Equal(leased, cluster.LeaseSeqs(count: 1, prefetch: 10).Length);
    }

    private static NewJob UrgentJob(string key) =>
        KeyedEngine.Job(key) with { Spec = KeyedEngine.Job(key).Spec with { StartDeadlineMs = DeadlineMs } };
}
