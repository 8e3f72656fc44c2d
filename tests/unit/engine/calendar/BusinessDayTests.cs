using FsCheck.Xunit;
using Sched.Calendar;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Calendar;

/// <summary>Schedules that fire on the nth business day of a month.</summary>
public sealed class BusinessDayTests
{
    private const int FirstYear = 2080;
    private const int Years = 30;

    private static readonly string[] ZoneNames = ["UTC", "Europe/Berlin", "America/Santiago", "Pacific/Auckland"];

    private static readonly ScheduleDefinition Third = ScheduleBuilder.Cron("0 9 * * *") with
    {
        CalendarName = "bank",
        Calendar = BusinessCalendar.Parse(["2031-01-01"], []),
        BusinessDay = 3,
    };

    [Property(MaxTest = 100)]
    public void The_nth_business_day_agrees_with_a_naive_count(int seed, byte number, bool isFromEnd, byte density)
    {
        var random = new Random(seed);
        var nth = (number % 31) + 1;
        DayOfWeek[] weekend = [.. Enumerable.Range(0, random.Next(4)).Select(_ => (DayOfWeek)random.Next(7))];
        var days = Enumerable.Range(0, Years * 366).Select(day => new DateTime(FirstYear, 1, 1).AddDays(day))
            .Where(static day => day.Year < FirstYear + Years).ToArray();
        var holidays = days.Where(_ => random.Next(1_024) < density).ToHashSet();
        var definition = ScheduleBuilder.Cron("30 9 * * *", ZoneNames[random.Next(ZoneNames.Length)]) with
        {
            Calendar = new BusinessCalendar(
                [.. holidays.Select(static day => (day - DateTime.UnixEpoch).Days)
                    .Select(static day => new DateRange(day, day))],
                weekend),
            BusinessDay = isFromEnd ? -nth : nth,
        };

        var expected = days.Where(day => !weekend.Contains(day.DayOfWeek) && !holidays.Contains(day))
            .GroupBy(static day => (day.Year, day.Month))
            .Select(month => (isFromEnd ? month.Reverse() : month).Take(nth).Last().AddHours(9.5));
        Assert.Equal(
            expected, RunsOf(definition, $"{FirstYear}-01-01").TakeWhile(static run => run.Year < FirstYear + Years));
    }

    [Fact]
    public void Start_and_end_apply_to_the_time_of_the_run()
    {
        var bounded = Third with
        {
            StartMs = ScheduleBuilder.Occurrence("2031-01-07T00:00Z"),
            EndMs = ScheduleBuilder.Occurrence("2031-03-06T00:00Z"),
        };

        Assert.Equal(
            [new DateTime(2031, 2, 5, 9, 0, 0), new DateTime(2031, 3, 5, 9, 0, 0)], RunsOf(bounded, "2031-01-01"));
    }

    [Fact]
    public void A_month_without_business_days_runs_on_the_business_day_before_it()
    {
        var closed = Third with { Calendar = BusinessCalendar.Parse(["2031-02-01/2031-02-28"], []) };

        Assert.Equal(new DateTime(2031, 1, 31, 9, 0, 0), RunsOf(closed, "2031-01-10").First());
    }

    [Fact]
    public void Settings_that_contradict_a_business_day_are_rejected()
    {
        ScheduleDefinition[] invalid =
        [
            Third with { BusinessDay = int.MinValue },
            Third with { CalendarName = "", Calendar = null },
            Third with { NonBusinessDay = NonBusinessDayPolicy.Next },
            Third with { Exclusions = [new DateRange(1, 1)] },
            Third with { DstGap = GapPolicy.Skip },
            Third with { Specs = [new CronSpec("0 9 1 * *")] },
            Third with { Specs = [new CronSpec("0 9,17 * * *")] },
            Third with { Specs = [new EverySpec("24h")] },
        ];

        Assert.All(invalid, static definition => Assert.Equal(
            "business-day",
            Assert.Throws<CalendarException>(() => new CompiledSchedule(definition, ZoneData.Embedded)).Field));
    }

    [Fact]
    public void The_description_names_the_business_day_and_the_calendar()
    {
        var description = ScheduleDescriber.Describe(Third with { BusinessDay = -2 });

        MessageAssert.Mentions(description, "2nd-last");
        MessageAssert.Mentions(description, "bank");
    }

    private static IEnumerable<DateTime> RunsOf(ScheduleDefinition definition, string from)
    {
        var times = new CompiledSchedule(definition, ZoneData.Embedded);
        for (var ms = ScheduleBuilder.Local(times, from); times.TryGetNextMoved(ms, out ms);)
        {
            yield return times.ToLocalTime(ms).DateTime;
        }
    }
}
