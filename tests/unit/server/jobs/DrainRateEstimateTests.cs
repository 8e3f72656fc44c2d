using Sched.Engine;
using Sched.Server.Jobs;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Estimates how long workers take to drain a backlog.</summary>
public sealed class DrainRateEstimateTests
{
    private static readonly QueueView Queue =
        new(1, 1, "db", 0, 0, 0, RunPolicy.Default);

    private const long RunUs = 2_000_000;

    [Theory]
    [InlineData(0, 4, 0)]
    [InlineData(1, 4, 2)]
    [InlineData(4, 4, 2)]
    [InlineData(1_000, 4, 500)]
    public void Jobs_share_the_slots(long jobs, long slots, int seconds) =>
        Assert.Equal(
            TimeSpan.FromSeconds(seconds), new DrainTimeEstimator(Queue, slots, RunUs).EstimateDrainTime(jobs));

    [Theory]
    [InlineData(4, 4, 0)]
    [InlineData(5, 1, 8)]
    [InlineData(1_000, 4, 498)]
    public void The_last_job_starts_before_all_have_finished(long jobs, long slots, int seconds) =>
        Assert.Equal(
            TimeSpan.FromSeconds(seconds), new DrainTimeEstimator(Queue, slots, RunUs).EstimateTimeToLastStart(jobs));

    [Fact]
    public void Queue_limits_are_taken_into_account()
    {
        var two = Queue with { Limits = new QueueLimits(new RunLimit(2, default), default) };
        Assert.Equal(TimeSpan.FromSeconds(100), new DrainTimeEstimator(two, 50, RunUs).EstimateDrainTime(100));

        // A burst of ten, then one per minute.
        var slow = Queue with { Limits = new QueueLimits(new RunLimit(0, new Rate(1, 60_000, 10)), default) };
        Assert.Equal(TimeSpan.FromMinutes(90), new DrainTimeEstimator(slow, 50, RunUs).EstimateDrainTime(100));
    }

    [Fact]
    public void Without_workers_or_a_known_run_time_there_is_no_estimate()
    {
        Assert.Null(new DrainTimeEstimator(Queue, 0, RunUs).EstimateDrainTime(1));
        Assert.Null(new DrainTimeEstimator(Queue with { IsPaused = true }, 4, RunUs).EstimateDrainTime(1));
        Assert.Null(new DrainTimeEstimator(Queue, 4, 0).EstimateDrainTime(1));
    }
}
