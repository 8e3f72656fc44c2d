using Sched.Engine;
using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>Schedules that are expensive to evaluate are all planned, and do not delay other schedules.</summary>
public sealed class CostlyScheduleTests : IDisposable
{
    private readonly FaultFreeLeader _leader = new(new SlowCalendar());
    private readonly List<long> _planned = [];

    public CostlyScheduleTests() => _leader.Applied += applied => _planned.AddRange(applied.Entry.Commands
        .OfType<PlanOccurrences>().SelectMany(static next => next.Steps).Select(static step => step.Schedule));

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void Cheap_schedules_do_not_wait_for_the_costly_ones_of_their_namespace()
    {
        _leader.Run(async () =>
        {
            await PutAsync(JobEngine.DefaultNamespace, count: 1_000, costlyCount: 400);
            await _leader.PauseAsync(TimeSpan.FromSeconds(30));
        });

        Assert.All(_leader.Schedules(), static schedule => Assert.Equal(2, schedule.UpcomingOccurrences.Count));
        Assert.Equal(1_000, _planned.Count);
        Assert.InRange(_planned.Order().Skip(400).Max(_planned.IndexOf), 600, 610);
    }

    [Fact]
    public void A_costly_schedule_does_not_wait_for_all_those_of_another_namespace()
    {
        _leader.Run(async () =>
        {
            await _leader.Runtime.ProposeAsync("test", new PutNamespace("other", CreateQueues: true));
            await PutAsync(JobEngine.DefaultNamespace, count: 100, costlyCount: 100);
            await PutAsync("other", count: 1, costlyCount: 1);
            await _leader.PauseAsync(TimeSpan.FromSeconds(10));
        });

        Assert.Equal(101, _planned.Count);
        Assert.InRange(_planned.IndexOf(_planned.Max()), 0, 10);
    }

    private async Task PutAsync(string ns, int count, int costlyCount) =>
        await _leader.Runtime.ProposeAsync("test", new PutSchedules(ns, ["q"], [
            .. Enumerable.Range(0, count).Select(i => new ScheduleSpec
            {
                Name = BitConverter.GetBytes(i + 1),
                Job = new NewJob { ContentHash = 1 },
                Definition = i < costlyCount ? SlowCalendar.Costly : default,
            }),
        ]));

    /// <summary>A calendar that is slow for some definitions.</summary>
    private sealed class SlowCalendar : ICalendar
    {
        private readonly PeriodicCalendar _calendar = new(3_600_000);

        public static ReadOnlyMemory<byte> Costly { get; } = new byte[] { 1 };

        public long UsedSteps { get; private set; }

        public void SetTimeZoneData(in ZoneFile zones)
        {
        }

        public ISchedule ParseSchedule(ReadOnlyMemory<byte> definition, long maxSteps, CalendarView? holidays)
        {
            UsedSteps = Math.Min(maxSteps, definition.IsEmpty ? 10 : 5_000_000);
            return UsedSteps == maxSteps ? throw new InvalidOperationException("It takes too long.") : _calendar;
        }
    }
}
