using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>A lease that is lost is in doubt, whether or not its worker reported a start.</summary>
public sealed class LostLeaseTests
{
    [Theory]
    [InlineData(FeatureLevels.Initial, false)]
    [InlineData(FeatureLevels.Version1, true)]
    public void A_lease_without_a_start_report_uses_no_attempt_but_sets_the_flag(int level, bool isFlagged)
    {
        using var cluster = new KeyedEngine(level);
        cluster.Submit("");
        cluster.Lease(1);
        cluster.ReplaceSession();
        Assert.False(Find(cluster).MayHaveRunTwice);

        cluster.Lease(1);

        Assert.Equal((1, isFlagged), (Find(cluster).Attempts, Find(cluster).MayHaveRunTwice));
    }

    [Theory]
    [InlineData(FeatureLevels.Version1, true, true)]
    [InlineData(FeatureLevels.Version1, false, false)]
    [InlineData(FeatureLevels.Initial, true, false)]
    public void A_requeue_keeps_the_doubt_after_a_late_failure(int level, bool isLost, bool isFlagged)
    {
        using var cluster = new KeyedEngine(level);
        var policy = new RunPolicy(3, 1_000, 1_000) { RunTimeoutMs = 1_000 };
        cluster.Submit(Job("") with { Spec = Job("").Spec with { Policy = policy } });
        var lease = cluster.Lease(1);
        cluster.Advance(isLost ? 2_000 : 1);
        Assert.Equal(RunState.Dead, cluster.Ack(AckType.Fail, lease)[0].State);

        cluster.Apply(new RequeueJobs(Namespace, Ids(1), AllowDuplicateRun: false));
        cluster.Lease(1);

        Assert.Equal((RunState.Leased, isFlagged), (Find(cluster).State, Find(cluster).MayHaveRunTwice));
    }

    [Fact]
    public void A_job_that_is_returned_unstarted_is_not_flagged()
    {
        using var cluster = new KeyedEngine();
        cluster.Submit("");
        cluster.Release(cluster.Lease(1));

        cluster.Lease(1);

        Assert.False(Find(cluster).MayHaveRunTwice);
    }

    [Theory]
    [InlineData(FeatureLevels.Initial, false, 0)]
    [InlineData(FeatureLevels.Initial, true, 0)]
    [InlineData(FeatureLevels.Version1, false, 1)]
    [InlineData(FeatureLevels.Version1, true, 1)]
    public void A_job_with_one_attempt_becomes_unknown(int level, bool passesDeadline, long unknownCount)
    {
        using var cluster = new KeyedEngine(level);
        var policy = new RunPolicy(1, 1_000, 1_000) { RunTimeoutMs = 1_000 };
        cluster.Submit(Job("") with { Spec = Job("").Spec with { Policy = policy } });
        cluster.Lease(1);

        if (passesDeadline)
        {
            cluster.Advance(2_000);
        }
        else
        {
            cluster.ReplaceSession();
        }

        Assert.Equal(unknownCount, cluster.QueueView.UnknownOutcomeCount);
    }

    private static RunView Find(KeyedEngine cluster) => cluster.Engine.Runs.Find(1)!.Value;
}
