using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>A bulk operation skips only jobs that failed after its start, whatever the clock has done.</summary>
public sealed class BulkRewindTests
{
    private const long HourMs = 3_600_000;

    [Theory]
    [InlineData(FeatureLevels.Initial, AckType.Fail, 0)]
    [InlineData(FeatureLevels.Version1, AckType.Fail, 1)]
    [InlineData(FeatureLevels.Version1, AckType.Retry, 1)]
    public void A_job_that_failed_before_time_was_set_back_is_requeued(int level, AckType failure, long changed)
    {
        using var cluster = new KeyedEngine(level);
        cluster.Advance(HourMs);
        cluster.Submit("");
        cluster.Ack(failure, cluster.Lease(1));
        cluster.Apply(new RewindTime(HourMs / 2, 0));
        var requeue = new BulkAction(BulkKind.Requeue);
        cluster.Apply(new StartBulkOperation(Namespace, "bulk", requeue, new BulkScope("", 0, true), default));

        cluster.Apply(new BulkStep(Operation(cluster).Number, 1, [1], default));

        Assert.Equal(changed, Operation(cluster).ChangedJobCount);
    }

    private static BulkView Operation(KeyedEngine cluster) =>
        Assert.Single(cluster.Engine.BulkOperations.RetainedOperations);
}
