using Sched.Engine;
using Sched.Server.Schedules;
using Xunit;

namespace Sched.Tests.Schedules;

/// <summary>Predicted start times of runs that share workers. Times are in minutes.</summary>
public sealed class TimelinePlannerTests
{
    private const uint Db = 1;
    private const uint Mail = 2;

    [Fact]
    public void A_run_waits_for_the_run_that_finishes_first()
    {
        var plan = new TimelinePlanner();
        plan.AddWorkerGroup([Db], 2);
        var (slow, quick, third) = (Run(Db, 0, 50), Run(Db, 5, 20), Run(Db, 10, 5));

        Add(plan, slow, quick, third);

        Assert.Equal((25, quick), (third.StartMs, third.BlockingRun));
    }

    [Fact]
    public void A_run_does_not_start_if_all_workers_of_its_queue_are_unresponsive()
    {
        var plan = new TimelinePlanner();
        plan.AddWorkerGroup([Db], 0);
        var run = Run(Db, 0, 30);

        Add(plan, run);

        Assert.Null(run.StartMs);
    }

    [Fact]
    public void A_worker_of_two_queues_serves_both_in_turn()
    {
        var plan = new TimelinePlanner();
        plan.AddWorkerGroup([Db, Mail], 1);
        var (first, second) = (Run(Db, 0, 30), Run(Mail, 10, 5));

        Add(plan, first, second);

        Assert.Equal((30, first), (second.StartMs, second.BlockingRun));
    }

    [Fact]
    public void A_queue_limit_applies_even_if_workers_are_free()
    {
        var plan = new TimelinePlanner();
        plan.AddWorkerGroup([Db], 9);
        plan.SetQueueConcurrency(Db, 1);
        var (first, second) = (Run(Db, 0, 30), Run(Db, 10, 5));

        Add(plan, first, second);

        Assert.Equal((30, first), (second.StartMs, second.BlockingRun));
    }

    [Theory]
    [InlineData(ScheduleOverlap.Skip, true)]
    [InlineData(ScheduleOverlap.AllowAll, false)]
    public void An_occurrence_is_skipped_while_the_previous_run_is_active(ScheduleOverlap overlap, bool isSkipped)
    {
        var plan = new TimelinePlanner();
        plan.AddWorkerGroup([Db], 9);
        var schedule = new TimelineSchedule(1, Db, 30) { OverlapPolicy = overlap };
        var second = new TimelineRun(schedule, 10);

        Add(plan, new TimelineRun(schedule, 0), second);

        Assert.Equal(isSkipped, second.IsSkipped);
        Assert.Equal(isSkipped ? null : 10, second.StartMs);
    }

    [Fact]
    public void Nothing_starts_without_a_worker()
    {
        var run = Run(Db, 0, 1);

        Add(new TimelinePlanner(), run);

        Assert.Null(run.StartMs);
    }

    private static TimelineRun Run(uint queue, long due, long takes) =>
        new(new TimelineSchedule(due, queue, takes), due);

    private static void Add(TimelinePlanner plan, params TimelineRun[] runs) => Array.ForEach(runs, plan.PlanRun);
}
