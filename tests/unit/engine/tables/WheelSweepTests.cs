using System.Text;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Replaced timers leave the wheel long before they are due, and the timers in use still fire.</summary>
public sealed class WheelSweepTests : IDisposable
{
    private const long DayMs = 24 * 3_600_000L;
    private const long YearMs = 365 * DayMs;

    // Above the number of surplus tickets that starts a sweep.
    private const int Many = 70_000;

    private readonly LimitedGroup _group = new();

    public void Dispose() => _group.Dispose();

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

    // A sweep would remove the ticket of the cancelled job.
    private void AssertNoSweep()
    {
        SubmitAndCancel(DayMs);
        var tickets = _group.WheelTickets;

        AdvanceTo(0);

        Assert.Equal(tickets, _group.WheelTickets);
    }

    private void SubmitAndCancel(long dueMs)
    {
        var seq = _group.Submit(1, new NewJob { DueMs = dueMs }).Items[0].Seq;
        _group.Apply(new CancelJobs("default", [new JobRef(JobIds.TextFromSeq(seq))], Force: false));
    }

    private long Put(string name) => _group.Apply(
        new PutSchedules("default", ["q"], [new ScheduleSpec { Name = Encoding.UTF8.GetBytes(name) }])).Items[0].Seq;

    private void Arm(long schedule, long dueMs)
    {
        var step = new ScheduleStep(schedule, schedule, 0, null, [new(dueMs, dueMs, InstantKind.OnTime)], false);
        Assert.Equal(ResultCode.Done, _group.Apply(new ScheduleNext([step])).Items[0].Code);
    }

    private void AdvanceTo(long ms)
    {
        _group.ClockMs = ms;
        while (_group.Apply(new AdvanceTime(ms)).Code == ResultCode.Partial) { }
    }
}
