using System.Globalization;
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
    [InlineData("FREQ=YEARLY", 1, 2_000, true)]
    [InlineData("DTSTART:20270101T090000;FREQ=DAILY;COUNT=5", 5, 200, true)]
    [InlineData("FREQ=YEARLY", 50, 200, false)]
    public void Many_large_definitions_evict_a_cached_schedule(string rule, int rules, int definitions, bool isKept)
    {
        var (calendar, times) = (new ScheduleCalendar(), new ScheduleTimes());
        (rule.Contains("FREQ", StringComparison.Ordinal) ? times.Rrule : times.Cron)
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

    [Theory]
    [InlineData("FREQ=DAILY")]
    [InlineData("FREQ=DAILY;BYHOUR=0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21,22,23")]
    [InlineData("FREQ=WEEKLY;BYDAY=MO,FR")]
    public void A_rule_with_a_recent_start_is_not_expensive(string rule)
    {
        var times = new ScheduleTimes { Rrule = { $"DTSTART:20270101T090000;{rule}" } };
        var start = new DateTimeOffset(2027, 1, 1, 9, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();

        var schedule = new ScheduleCalendar()
            .ParseSchedule(new ScheduleSpec { Name = "default/s", Times = times }.ToByteArray(), maxSteps: 1_000);

        Assert.Equal((true, start), (schedule.TryGetNext(0, out var first), first));
    }

    [Theory]
    [InlineData("* * * * * *", "2027-03-13/2027-03-14")]
    [InlineData("30 2 * * *", "2027-03-16")]
    [InlineData("*/20 1 7 11 *", "2027-03-16")]
    public void A_preview_has_the_times_that_the_leader_plans(string pattern, string excluded)
    {
        var times = new ScheduleTimes { Cron = { pattern }, Exclude = { excluded }, TimeZone = "America/New_York" };
        var definition = new ScheduleSpec { Name = "default/s", Times = times }.ToByteArray();
        var ms = new DateTimeOffset(2027, 3, 13, 6, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        var planned = new ScheduleCalendar().ParseSchedule(definition);

        var (preview, _) = new ScheduleMapper(0, "default", Sched.Calendar.ZoneData.Embedded, ms)
            .PreviewOccurrences(definition, null);

        Assert.Equal(
            Enumerable.Range(0, 10).Select(_ => planned.TryGetNext(ms, out ms) ? ms : 0).ToArray(),
            preview.Select(static each => each.ScheduledFireTime.ToDateTimeOffset().ToUnixTimeMilliseconds()));
    }

    [Fact]
    public void A_stored_rule_that_never_fires_does_not_stop_the_other_rules()
    {
        var times = new ScheduleTimes { Rrule = { "FREQ=YEARLY;BYMONTH=3;BYYEARDAY=1", "FREQ=DAILY" } };

        var schedule = new ScheduleCalendar()
            .ParseSchedule(new ScheduleSpec { Name = "default/s", Times = times }.ToByteArray());

        Assert.Equal((true, TimeSpan.MillisecondsPerDay), (schedule.TryGetNext(0, out var first), first));
    }

    // Each rule fires 480 times on a matching day.
    [Theory]
    [InlineData("DTSTART:20270101;BYMONTH=1;BYMONTHDAY=1;BYDAY=FR", 1, "2027-01-01T23:19Z", "2038-01-01T00:00Z")]
    [InlineData("DTSTART:20270101;BYMONTH=1;BYMONTHDAY=1;BYDAY=FR;UNTIL=20320101", 3, "2027-01-01T23:19Z", null)]
    [InlineData("DTSTART:20200101;BYMONTH=1;BYMONTHDAY=1", 20, "2027-01-01T23:19Z", "2028-01-01T00:00Z")]
    [InlineData("DTSTART:20200101;UNTIL=20261231", 1, "2026-12-31T23:19Z", null)]
    public void Dense_rules_are_searched_across_a_long_gap(string days, int rules, string previous, string? next)
    {
        var rule = $"{days};FREQ=DAILY;BYHOUR={Numbers(24)};BYMINUTE={Numbers(20)}";
        var times = new ScheduleTimes { Rrule = { Enumerable.Repeat(rule, rules) } };
        var now = ToMs("2027-07-01T00:00Z")!.Value;

        var schedule = new ScheduleCalendar()
            .ParseSchedule(new ScheduleSpec { Name = "default/s", Times = times }.ToByteArray());

        Assert.Equal(ToMs(next), schedule.TryGetNext(now, out var nextMs) ? nextMs : null);
        Assert.Equal(ToMs(previous), schedule.TryGetPrevious(now, out var previousMs) ? previousMs : null);

        static string Numbers(int count) => string.Join(',', Enumerable.Range(0, count));
        static long? ToMs(string? time) =>
            time is null ? null : DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();
    }
}
