using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Jobs that a session skips go into their own subqueue. Tests that these subqueues do not leak while the queue has a
/// backlog.
/// </summary>
public sealed class PassedLineTests
{
    [Fact]
    public void A_subqueue_of_skipped_jobs_is_removed_with_its_last_job()
    {
        using var cluster = new NearLimitEngine();
        cluster.Submit(100, new NewJob { Spec = new JobSpec { Priority = 7 } });
        cluster.Submit(1);
        var lines = cluster.ReadyLines;
        for (var i = 0UL; i < 5; i++)
        {
            var session = (uint)cluster.Apply(new OpenSession(new SessionId(2, i), "default", ["q"], 60_000, "w"))
                .ReturnValue;
            var retried = LeaseOne(cluster, session, AckType.Retry);
            cluster.ClockMs = cluster.Engine.Runs.Find(retried)!.Value.DueMs;
            cluster.Apply(new AdvanceTime(cluster.ClockMs));

            Assert.NotEqual(retried, LeaseOne(cluster, session, AckType.Success));
            Assert.Equal(retried, LeaseOne(cluster, 1, AckType.Success));
            cluster.Apply(new ExpireSession(session, []));
            cluster.Submit(1);
        }

        Assert.Equal(lines, cluster.ReadyLines);
    }

    private static long LeaseOne(NearLimitEngine cluster, uint session, AckType ackType)
    {
        cluster.Apply(new GrantLeases(session, 1, 1, long.MaxValue));
        var block = Assert.Single(cluster.Effects.GrantedLeases);
        var seq = block.Runs[0].Seq;
        cluster.Apply(
            new AckRuns(session, default, 0, default, [new AckItem(seq, block.FirstToken, ackType, default)]));
        return seq;
    }
}
