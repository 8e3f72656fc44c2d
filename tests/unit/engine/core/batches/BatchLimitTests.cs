using System.Diagnostics;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Batches count towards quotas. Finished batches use only a bounded amount of memory.</summary>
public sealed class BatchLimitTests
{
    [Theory]
    [InlineData("jobs=3", ResultCode.JobQuota)]
    [InlineData("bytes=12", ResultCode.PayloadQuota)]
    [InlineData("submits=1", ResultCode.SubmitQuota)]
    public void Empty_batches_cannot_bypass_a_quota(string quota, ResultCode rejection)
    {
        using var engine = new BatchEngine();
        engine.Apply($"namespace default {quota}; open-batch b on-success=1234 on-finish=5678; close-batch b");
        engine.Restart();

        Assert.Equal(rejection, engine.Apply("open-batch c on-success=1234 on-finish=5678"));
        Assert.Equal(ResultCode.Duplicate, engine.Apply("open-batch b on-success=1234 on-finish=5678"));
        Assert.Equal(ResultCode.Done, engine.SubmitFollowUp(FollowUpKind.OnBatchEnd));
    }

    [Theory]
    [InlineData("cancel-batch b", 0)]
    [InlineData("close-batch b", 14 * 24)]
    public void A_follow_up_that_never_comes_releases_its_quota(string command, int hours)
    {
        using var engine = new BatchEngine();
        engine.Apply("namespace default jobs=2; open-batch b on-success=s; submit q id=a batch=b; cancel a; submit q");
        Assert.Equal(ResultCode.JobQuota, engine.Apply("submit q"));

        engine.Apply(command);
        engine.PassHours(hours);

        Assert.Equal(ResultCode.Done, engine.Apply("submit q"));
    }

    [Fact]
    public void A_backlog_of_job_follow_ups_does_not_starve_those_of_batches()
    {
        using var engine = new BatchEngine();
        engine.Apply("submit q on-success=s times=2; open-batch b on-finish=e; close-batch b");
        engine.RunNext("success");
        engine.RunNext("success");

        Assert.Equal(
            [FollowUpKind.OnSuccess, FollowUpKind.OnBatchEnd],
            engine.Engine.History.ListPendingFollowUps(2).Select(owed => owed.Kind));
    }

    [Fact, Trait("Category", "Scheduled")]
    public void Opening_a_batch_does_not_scan_finished_batches_and_evicts_the_oldest()
    {
        using var cluster = new NearLimitEngine();
        var empty = FastestOpening(cluster, "first");
        cluster.FinishBatches(500_000);

        var full = FastestOpening(cluster, "second");

        // Allow a 20-fold slowdown for timing noise. A linear scan of the finished batches would be 10,000 times
        // slower.
        TestContext.Current.SendDiagnosticMessage($"{empty.TotalMilliseconds} ms, then {full.TotalMilliseconds} ms");
        Assert.InRange(full / empty, 0, 20);

        Assert.False(cluster.FinishBatches(500_000, "more"));
        cluster.ClockMs += Limits.MinRetentionMs;
        Assert.True(cluster.FinishBatches(1, "last"));
        Assert.Null(cluster.Engine.Batches.Find(1, "first-0-0"));
        Assert.NotNull(cluster.Engine.Batches.Find(1, "first-0-1"));
    }

    private static TimeSpan FastestOpening(NearLimitEngine cluster, string prefix) =>
        Enumerable.Range(0, 20).Min(round =>
    {
        var start = Stopwatch.GetTimestamp();
        Assert.True(cluster.FinishBatches(100, $"{prefix}-{round}"));
        return Stopwatch.GetElapsedTime(start);
    });
}
