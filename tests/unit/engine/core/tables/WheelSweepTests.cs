using System.Text;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Superseded timers are removed from the wheel long before they are due, and active timers still fire.
/// </summary>
public sealed class WheelSweepTests : IDisposable
{
    private const long DayMs = 24 * 3_600_000L;
    private const long YearMs = 365 * DayMs;

    // Both values exceed the stale ticket threshold that triggers a sweep.
    private const int Many = 70_000;
    private const int MaxTickets = 66_000;

    private readonly NearLimitEngine _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Armed_schedules_do_not_start_a_sweep()
    {
        for (var i = 0; i < Many; i++)
        {
            Arm(Put($"s{i}"), YearMs);
        }

        AssertNoSweep();
    }

    [Fact]
    public void Tickets_that_a_sweep_cannot_reach_do_not_start_one()
    {
        for (var i = 0; i < Many; i++)
        {
            SubmitAndCancel(dueMs: 30_000);
        }

        AssertNoSweep();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(Many)]
    public void Replaced_schedule_timers_are_swept(int distinctTimes)
    {
        var schedule = Put("s");
        ReadOnlyMemory<byte>[] names = ["s"u8.ToArray()];
        Arm(schedule, YearMs);
        for (var i = Many - 1; i >= 0; i--)
        {
            _cluster.Apply(
                new ChangeSchedules("default", names, ScheduleChange.Pause),
                new ChangeSchedules("default", names, ScheduleChange.Resume));
            Arm(schedule, YearMs + (i % distinctTimes));
        }

        AdvanceTo(0);

        Assert.Equal(1, _cluster.WheelTickets);
        AdvanceTo(YearMs);
        Assert.Equal(1, _cluster.Engine.Runs.LiveCount);
    }

    [Fact]
    public void A_sweep_keeps_the_timers_of_waiting_occurrences()
    {
        var schedule = Put("s");
        _cluster.ClockMs = 10;
        PlannedOccurrence[] missed = [new(1, DayMs, OccurrenceKind.CatchUp), new(2, DayMs + 1, OccurrenceKind.CatchUp)];
        _cluster.Apply(new PlanOccurrences([new ScheduleStep(schedule, schedule, 0, null, missed, IsLast: true)]));
        for (var i = 0; i < Many; i++)
        {
            SubmitAndCancel(DayMs);
        }

        AdvanceTo(10);

        Assert.Equal(2, _cluster.WheelTickets);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(Many)]
    public void Replaced_job_tickets_and_start_deadlines_are_swept(int distinctTimes)
    {
        var job = new NewJob { DueMs = YearMs, Spec = new JobSpec { StartDeadlineMs = DayMs } };
        JobRef[] jobs = [new(JobIds.FormatFromSeq(_cluster.Submit(1, job).Items[0].RunSeq))];
        for (var i = Many - 1; i >= 0; i--)
        {
            _cluster.Apply(
                new RescheduleJobs("default", jobs, YearMs + (i % distinctTimes), DueIsDelay: false, false),
                new AdvanceTime(0));
        }

        Assert.InRange(_cluster.WheelTickets, 2, MaxTickets);
        AdvanceTo(YearMs);
        Assert.Equal(1, _cluster.Engine.Queues.GetView(1).ReadyCount);
        AdvanceTo(YearMs + DayMs);
        Assert.Equal(1, _cluster.Engine.Queues.GetView(1).ExpiredCount);
    }

    // Asserts that no sweep runs, by checking that the ticket of a newly cancelled job stays in the wheel.
    private void AssertNoSweep()
    {
        SubmitAndCancel(DayMs);
        var tickets = _cluster.WheelTickets;

        AdvanceTo(0);

        Assert.Equal(tickets, _cluster.WheelTickets);
    }

    private void SubmitAndCancel(long dueMs)
    {
        var seq = _cluster.Submit(1, new NewJob { DueMs = dueMs }).Items[0].RunSeq;
        _cluster.Apply(new CancelJobs("default", [new JobRef(JobIds.FormatFromSeq(seq))], Force: false));
    }

    private long Put(string name) => _cluster.Apply(
        new PutSchedules("default", ["q"], [new ScheduleSpec { Name = Encoding.UTF8.GetBytes(name) }])).Items[0].RunSeq;

    private void Arm(long schedule, long dueMs)
    {
        var step = new ScheduleStep(schedule, schedule, 0, null, [new(dueMs, dueMs, OccurrenceKind.OnTime)], false);
        Assert.Equal(ResultCode.Done, _cluster.Apply(new PlanOccurrences([step])).Items[0].Code);
    }

    private void AdvanceTo(long ms)
    {
        _cluster.ClockMs = ms;
        while (_cluster.Apply(new AdvanceTime(ms)).Code == ResultCode.Partial) { }
    }
}
