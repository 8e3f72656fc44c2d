using Sched.Engine;
using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>
/// Schedules that are expensive to evaluate are planned individually and do not delay other schedules.
/// </summary>
public sealed class CostlyScheduleTests : IDisposable
{
    private const int CostlySchedules = 3;
    private const int Schedules = 700;

    private readonly SlowCalendar _calendar = new();
    private readonly FaultFreeLeader _leader;
    private readonly List<int> _plannedTogether = [];

    public CostlyScheduleTests() => _leader = new FaultFreeLeader(_calendar);

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void Costly_schedules_are_planned_alone_and_after_the_others()
    {
        _leader.Applied += applied => _plannedTogether.AddRange(
            applied.Entry.Commands.OfType<PlanOccurrences>().Select(static next => next.Steps.Length));
        _leader.Run(async () =>
        {
            await _leader.Runtime.ProposeAsync("test", new PutSchedules(JobEngine.DefaultNamespace, ["q"], [
                .. Enumerable.Range(0, Schedules).Select(static i => new ScheduleSpec
                {
                    Name = BitConverter.GetBytes(i + 1),
                    Job = new NewJob { ContentHash = 1 },
                    Definition = i < CostlySchedules ? SlowCalendar.Costly : default,
                }),
            ]));
            await _leader.PauseAsync(TimeSpan.FromSeconds(1));
        });

        Assert.All(_leader.Schedules(), static schedule => Assert.Equal(2, schedule.UpcomingOccurrences.Count));
        Assert.Equal(Enumerable.Repeat(1, CostlySchedules), _plannedTogether[^CostlySchedules..]);
        Assert.Equal(Schedules, _plannedTogether.Sum());
    }

    [Fact]
    public void A_costly_schedule_does_not_wait_for_all_those_of_another_namespace()
    {
        var planned = new List<long>();
        _leader.Applied += applied => planned.AddRange(applied.Entry.Commands.OfType<PlanOccurrences>()
            .SelectMany(static next => next.Steps).Select(static step => step.Schedule));
        _leader.Run(async () =>
        {
            await _leader.Runtime.ProposeAsync("test", new PutNamespace("other", CreateQueues: true));
            await PutAsync(JobEngine.DefaultNamespace, 100, SlowCalendar.Costly);
            await PutAsync("other", 1, SlowCalendar.Costly);
            await _leader.PauseAsync(TimeSpan.FromSeconds(10));
        });

        Assert.Equal(101, planned.Count);
        Assert.InRange(planned.IndexOf(planned.Max()), 0, 10);
    }

    [Theory]
    [InlineData(500, 1)]
    [InlineData(4_000, 1 + 212)]
    public void Schedules_that_are_costly_together_are_planned_alone_beyond_a_budget(int stepsEach, int commands)
    {
        _calendar.UsedSteps = stepsEach;
        _leader.Applied += applied => _plannedTogether.AddRange(
            applied.Entry.Commands.OfType<PlanOccurrences>().Select(static next => next.Steps.Length));
        _leader.Run(async () =>
        {
            await PutAsync(JobEngine.DefaultNamespace, 300, definition: default);
            await _leader.PauseAsync(TimeSpan.FromSeconds(10));
        });

        Assert.Equal((commands, 300), (_plannedTogether.Count, _plannedTogether.Sum()));
    }

    private async Task PutAsync(string ns, int count, ReadOnlyMemory<byte> definition) =>
        await _leader.Runtime.ProposeAsync("test", new PutSchedules(ns, ["q"], [
            .. Enumerable.Range(0, count).Select(i => new ScheduleSpec
            {
                Name = BitConverter.GetBytes(i + 1),
                Job = new NewJob { ContentHash = 1 },
                Definition = definition,
            }),
        ]));

    /// <summary>A calendar that is slow for some definitions.</summary>
    private sealed class SlowCalendar : ICalendar
    {
        private readonly PeriodicCalendar _calendar = new(3_600_000);

        public static ReadOnlyMemory<byte> Costly { get; } = new byte[] { 1 };

        public InstallTimeZoneData? DefaultTimeZoneData => null;

        public bool IsOverBudget { get; private set; }

        public long UsedSteps { get; set; }

        public void SetTimeZoneData(in ZoneFile zones)
        {
        }

        public ISchedule ParseSchedule(
            ReadOnlyMemory<byte> definition, bool isQuick = false, CalendarView? holidays = null)
        {
            IsOverBudget = isQuick && !definition.IsEmpty;
            return IsOverBudget ? throw new InvalidOperationException("It takes too long.") : _calendar;
        }
    }
}
