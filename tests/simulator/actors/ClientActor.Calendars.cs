using Sched.Sdk;
using Sched.Tests.Checker.Rules;
using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator.Actors;

/// <content>Operations on a calendar and on the schedule whose occurrences it moves.</content>
internal sealed partial class ClientActor
{
    private const string MovingSchedule = "schedule-moving";

    // The content is derived from the number alone, so retries are idempotent.
    private Task<CalendarResult> PutCalendarAsync(int number)
    {
        var random = new SeededRandom(_world.Options.Seed, $"calendar {number}");
        var (dates, gap) = (new List<string>(), 0);

        // The first day of the cycle is a business day, so that no gap spans two cycles.
        for (var day = 1; day < ShortDayCalendar.CycleDays; day++)
        {
            gap = gap < MovedOccurrenceRules.MaxGapDays && random.Happens(1, 2) ? gap + 1 : 0;
            dates.AddRange(gap > 0 ? [ShortDayCalendar.DateOf(day)] : []);
        }

        return _client.Calendars.PutAsync(new() { Name = ShortDayCalendar.Name, Dates = dates, Weekend = [] });
    }

    private async Task PutMovingScheduleAsync(int number)
    {
        await PutCalendarAsync(number);
        var random = new SeededRandom(_world.Options.Seed, $"moving schedule {number}");
        var policy = random.Happens(1, 2) ? NonBusinessDayPolicy.Next : NonBusinessDayPolicy.Previous;
        Check(await _client.Schedules.PutManyAsync([new ScheduleRequest
        {
            Name = MovingSchedule,
            Times = new ScheduleTimes { Cron = ["@daily"], Calendar = ShortDayCalendar.Name, NonBusinessDay = policy },
            Job = new JobRequest { Type = "simulated", Queue = World.Queues[random.Below(World.Queues.Length)] },
            Policy = new SchedulePolicy
            {
                Overlap = (Overlap)(random.Below(6) + 1),
                MaxConcurrency = random.Below(3) + 1,
                Misfire = (Misfire)(random.Below(3) + 1),
                MisfireThreshold = random.Happens(7, 8) ? TimeSpan.FromSeconds(1) : null,
                CatchUp = random.Happens(1, 3),
            },
        }]));
    }
}
