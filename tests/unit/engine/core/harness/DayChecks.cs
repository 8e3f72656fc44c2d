using Sched.Engine;
using Sched.Tests.Model;

namespace Sched.Tests.Engine;

/// <summary>Compares each schedule's daily records, in memory and in the store, with the reference model.</summary>
internal sealed class DayChecks(JobEngine engine, ModelState state, InMemoryJobStore store)
{
    public void Check()
    {
        foreach (var schedule in state.Schedules.Values)
        {
            Compare(schedule, engine.Schedules.GetDailyStats(schedule.Seq), schedule.Days.Open);
            if (!schedule.Days.HasGap)
            {
                var stored = store.Periods.Values
                    .Where(record => record.Key.OwnerKind == PeriodOwner.Schedule && record.Key.OwnerId == schedule.Seq)
                    .OrderBy(static record => record.Key.PeriodIndex)
                    .SelectMany(ScheduleDay.DecodeRecord);
                Compare(schedule, stored, schedule.Days.Closed);
            }
        }
    }

    private static void Compare(
        ModelSchedule schedule, IEnumerable<ScheduleDay> seen, IEnumerable<ScheduleDay> expected)
    {
        if (!seen.SequenceEqual(expected))
        {
            throw new ModelMismatchException(
                $"The days of {schedule} are [{string.Join(" ", seen)}], not [{string.Join(" ", expected)}].");
        }
    }
}
