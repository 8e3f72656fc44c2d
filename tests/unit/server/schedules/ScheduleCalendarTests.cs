using Google.Protobuf;
using Sched.Server.Schedules;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>The leader's cache of compiled schedules is limited by its size, not only by its count.</summary>
public sealed class ScheduleCalendarTests
{
    [Theory]
    [InlineData("0 0 1 1 *", 1, 9_000, true)]
    [InlineData("0 0 1 1 *", 100, 1_000, false)]
    [InlineData("FREQ=YEARLY", 1, 1_000, false)]
    public void Many_large_definitions_evict_a_cached_schedule(string rule, int rules, int definitions, bool isKept)
    {
        var (calendar, times) = (new ScheduleCalendar(), new ScheduleTimes());
        (rule.StartsWith("FREQ", StringComparison.Ordinal) ? times.Rrule : times.Cron)
            .Add(Enumerable.Repeat(rule, rules));

        var first = Parse(0);
        for (var i = 1; i < definitions; i++)
        {
            Parse(i);
        }

        Assert.Equal(isKept, ReferenceEquals(first, Parse(0)));

        object Parse(int number)
        {
            times.End = new() { Seconds = 7_000_000_000 + number };
            return calendar.ParseSchedule(new ScheduleSpec { Name = "default/s", Times = times }.ToByteArray());
        }
    }
}
