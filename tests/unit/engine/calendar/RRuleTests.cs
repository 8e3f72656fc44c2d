using Sched.Calendar;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Calendar;

/// <summary>Recurrence rules: fire times, validation, and termination of every search.</summary>
public sealed class RRuleTests
{
    [Theory]
    [InlineData("FREQ=DAILY;BYHOUR=9", "UTC", "2026-01-01T09:00 2026-01-02T09:00 2026-01-03T09:00")]
    [InlineData(
        "DTSTART:20260105T083000\nRRULE:FREQ=WEEKLY;INTERVAL=2;BYDAY=MO,FR", "UTC",
        "2026-01-05T08:30 2026-01-09T08:30 2026-01-19T08:30")]
    [InlineData(
        "DTSTART=20200101T170000;FREQ=MONTHLY;BYDAY=-1FR", "Europe/Berlin",
        "2026-01-30T16:00 2026-02-27T16:00 2026-03-27T16:00")]
    [InlineData(
        "DTSTART:20200101T170000 FREQ=MONTHLY;BYSETPOS=-1;BYDAY=MO,TU,WE,TH,FR", "UTC",
        "2026-01-30T17:00 2026-02-27T17:00 2026-03-31T17:00")]
    [InlineData("FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=29", "UTC", "2028-02-29T00:00 2032-02-29T00:00 2036-02-29T00:00")]
    [InlineData("DTSTART:20260101T090000;FREQ=DAILY;COUNT=2", "UTC", "2026-01-01T09:00 2026-01-02T09:00")]
    [InlineData("DTSTART:20260101T090000;FREQ=DAILY;UNTIL=20260102", "UTC", "2026-01-01T09:00 2026-01-02T09:00")]
    [InlineData("DTSTART:20260101T090000;FREQ=DAILY;UNTIL=20260102T085959", "UTC", "2026-01-01T09:00")]
    [InlineData("DTSTART:20250407;FREQ=YEARLY;BYDAY=1MO;UNTIL=20270201", "UTC", "2026-01-05T00:00 2027-01-04T00:00")]
    [InlineData("DTSTART:20250407;FREQ=YEARLY;BYYEARDAY=15,40;UNTIL=20260201", "UTC", "2026-01-15T00:00")]
    [InlineData(
        "dtstart:20260101t090000 rrule:Freq=Weekly;byday=mo;count=2", "UTC", "2026-01-05T09:00 2026-01-12T09:00")]
    [InlineData(
        "FREQ=YEARLY;BYMONTH=4,7;BYYEARDAY=1,100,200,365", "UTC", "2026-04-10T00:00 2026-07-19T00:00 2027-04-10T00:00")]
    [InlineData(
        "FREQ=YEARLY;BYMONTH=12;BYWEEKNO=1;BYDAY=MO", "UTC", "2029-12-31T00:00 2030-12-30T00:00 2031-12-29T00:00")]
    public void A_rule_fires(string rule, string zone, string fires) =>
        Assert.Equal(fires,
            string.Join(' ', ScheduleBuilder.From(ScheduleBuilder.Of(new RRuleSpec(rule), zone), "2026-01-01", 3)));

    [Fact]
    public void A_time_in_a_DST_gap_is_shifted_per_RFC_5545_by_default()
    {
        var definition = ScheduleBuilder.Of(new RRuleSpec("FREQ=DAILY;BYHOUR=2;BYMINUTE=30"), "America/New_York");
        Assert.Equal(["2026-03-08T07:30", "2026-03-09T06:30"], ScheduleBuilder.From(definition, "2026-03-08", 2));
        Assert.Equal(
            ["2026-03-08T07:00", "2026-03-09T06:30"],
            ScheduleBuilder.From(definition with { DstGap = GapPolicy.NextValid }, "2026-03-08", 2));
        var overlapping = ScheduleBuilder.Of(new RRuleSpec("FREQ=DAILY;BYHOUR=1;BYMINUTE=30"), "America/New_York");
        Assert.Equal(["2026-11-01T05:30"], ScheduleBuilder.Between(overlapping, "2026-11-01", "2026-11-02"));
    }

    // On this day, New York skips from 02:00 to 03:00, so the run at 02:30 is shifted to 03:30.
    [Theory]
    [InlineData("023000", true)]
    [InlineData("030000", false)]
    [InlineData("032959", false)]
    [InlineData("033000", true)]
    public void A_shifted_time_does_not_fire_after_UNTIL(string until, bool fires)
    {
        var definition = ScheduleBuilder.Of(
            new RRuleSpec($"DTSTART:20260307T023000;FREQ=DAILY;UNTIL=20260308T{until}"), "America/New_York");
        string[] expected = ["2026-03-07T07:30", .. fires ? ["2026-03-08T07:30"] : (string[])[]];

        Assert.Equal(expected, ScheduleBuilder.From(definition, "2026-03-01", 3));
        Assert.Equal(expected, ScheduleBuilder.Between(definition, "2026-03-01", "2026-04-01"));
        var compiled = new CompiledSchedule(definition, ZoneData.Embedded);
        Assert.True(compiled.TryGetPrevious(1_800_000_000_000, out var last));
        Assert.Equal(expected[^1], ScheduleBuilder.Show(last));
    }

    [Theory]
    [InlineData("DTSTART:20260315;FREQ=YEARLY;BYMONTHDAY=15", "BYMONTH=3|every month", "2026-03-15 2027-03-15")]
    [InlineData(
        "DTSTART:20270101;FREQ=YEARLY;INTERVAL=2;BYWEEKNO=10;BYDAY=MO", "DTSTART:20261228|DTSTART:20270104",
        "2028-03-06 2030-03-04")]
    public void An_ambiguous_rule_is_rejected_if_new_and_keeps_its_days_if_not(string rule, string forms, string days)
    {
        var spec = new RRuleSpec(rule);

        Golden.Check(Assert.Throws<CalendarException>(spec.ValidateNew).Message, forms);
        Assert.Equal(
            days.Split(' '), ScheduleBuilder.From(ScheduleBuilder.Of(spec), "2026-01-01", 2).Select(at => at[..10]));
    }

    [Theory]
    [InlineData("FREQ=DAILY;BYHOUR=1,2,13;BYMINUTE=0,30", "America/New_York", "2026-02-20", "2026-03-20")]
    [InlineData("FREQ=MONTHLY;BYMONTHDAY=1,-1;BYHOUR=0", "Pacific/Apia", "2011-01-01", "2016-01-01")]
    [InlineData(
        "DTSTART:20230101T000000;FREQ=YEARLY;INTERVAL=2;BYWEEKNO=1,53;BYDAY=MO", "UTC", "2000-01-01", "2190-01-01")]
    public void A_rule_gives_the_same_times_in_each_search(string rule, string zone, string from, string to)
    {
        var definition = ScheduleBuilder.Of(new RRuleSpec(rule), zone);
        string[] explained = ScheduleBuilder.Between(definition, from, to);
        var occurrences = new CompiledSchedule(definition, ZoneData.Embedded);
        var (first, end) = (ScheduleBuilder.Local(occurrences, from), ScheduleBuilder.Local(occurrences, to));
        var back = new List<string>();
        for (var at = end; occurrences.TryGetPrevious(at, out at) && at >= first;)
        {
            back.Insert(0, ScheduleBuilder.Show(at));
        }

        Assert.NotEmpty(explained);
        Assert.Equal(explained, ScheduleBuilder.From(definition, from, explained.Length));
        Assert.Equal(explained, back);
    }

    [Theory]
    [InlineData("", "FREQ", "")]
    [InlineData("FREQ=HOURLY", "FREQ", "")]
    [InlineData("FREQ=dayly", "FREQ", "")]
    [InlineData("FREQ=DAILY;FREQ=DAILY", "FREQ", "")]
    [InlineData("FREQ=DAILY;BYDAY", "RRULE", "NAME=VALUE")]
    [InlineData("FREQ=DAILY;X=1", "X", "")]
    [InlineData("FREQ=DAILY;BYHOUR=24", "BYHOUR", "0|23")]
    [InlineData("FREQ=DAILY;BYHOUR=", "RRULE", "NAME=VALUE")]
    [InlineData("FREQ=DAILY;BYHOUR=1,", "BYHOUR", "0|23")]
    [InlineData("FREQ=DAILY;INTERVAL=0", "INTERVAL", "1")]
    [InlineData("DTSTART:20260101T000000;FREQ=DAILY;COUNT=10001", "COUNT", "1|10000")]
    [InlineData("FREQ=DAILY;COUNT=5", "COUNT", "DTSTART")]
    [InlineData("DTSTART:20260101T000000;FREQ=DAILY;COUNT=5;UNTIL=20260102", "UNTIL", "")]
    [InlineData("FREQ=DAILY;UNTIL=20260301T000000Z", "UNTIL", "")]
    [InlineData("FREQ=DAILY;UNTIL=tomorrow", "UNTIL", "")]
    [InlineData("DTSTART;TZID=Europe/Berlin:20260101T000000;FREQ=DAILY", "DTSTART", "")]
    [InlineData("DTSTART:20260101T000000Z;FREQ=DAILY", "DTSTART", "")]
    [InlineData("FREQ=DAILY;BYDAY=2MO", "BYDAY", "")]
    [InlineData("FREQ=MONTHLY;BYDAY=XX", "BYDAY", "")]
    [InlineData("FREQ=MONTHLY;BYWEEKNO=1", "BYWEEKNO", "YEARLY")]
    [InlineData("FREQ=WEEKLY;BYMONTHDAY=1", "BYMONTHDAY", "WEEKLY")]
    [InlineData("FREQ=MONTHLY;BYSETPOS=1", "BYSETPOS", "BY")]
    public void Invalid_rules_are_rejected(string rule, string field, string data)
    {
        var error = Assert.Throws<CalendarException>(() => RRuleTimes.Parse(rule));
        Assert.Equal((CalendarError.Invalid, field), (error.Error, error.Field));
        Golden.Check(error.Message, data);
    }

    public static TheoryData<string> Hostile =>
    [
        "FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30",
        "FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=30",
        "FREQ=YEARLY;INTERVAL=100000;BYYEARDAY=366",
        $"FREQ=YEARLY;BYSETPOS=366;BYDAY=MO;BYHOUR={Numbers(24)}",
        $"FREQ=YEARLY;BYDAY=MO;BYHOUR={Numbers(24)}",
        $"FREQ=YEARLY;BYMONTHDAY={string.Join(',', Enumerable.Range(1, 31))};BYMINUTE={Numbers(27)}",
        $"FREQ=YEARLY;BYMONTHDAY=30;BYMONTH=2;BYMINUTE={Numbers(27)}",
        $"FREQ=DAILY;BYSECOND={Numbers(60)};BYMINUTE={Numbers(16)};BYMONTH=2",
        $"DTSTART:19700101T000000;FREQ=DAILY;COUNT=10000;BYMONTH=2;BYMONTHDAY=29;BYDAY=MO",
        $"FREQ=MONTHLY;BYSETPOS=-366;BYDAY=MO,TU,WE,TH,FR;BYMINUTE={Numbers(60)}",
    ];

    [Theory]
    [InlineData("FREQ=YEARLY;BYMONTH=1")]
    [InlineData("FREQ=MONTHLY")]
    public void A_rule_finishes_its_first_period_if_the_next_is_after_the_year_9999(string rule)
    {
        var definition = ScheduleBuilder.Of(
            new RRuleSpec($"DTSTART:20260101;{rule};INTERVAL=100000;BYMONTHDAY=7,20"), "UTC");

        Assert.Equal(["2026-01-20T00:00"], ScheduleBuilder.From(definition, "2026-01-10", 2));
    }

    [Fact]
    public void A_search_that_starts_in_January_finds_the_rest_of_the_previous_years_last_week()
    {
        var rule = new RRuleSpec("DTSTART:20180303;FREQ=YEARLY;BYWEEKNO=52;BYMONTHDAY=2;BYHOUR=2,5,17");

        Assert.Equal(
            ["2028-01-02T05:00", "2028-01-02T17:00"],
            ScheduleBuilder.From(ScheduleBuilder.Of(rule, "UTC"), "2028-01-02T03:00", 2));
    }

    // The rules fire 144 times a day in their season. The leader searches like this for missed runs with jitter.
    [Theory]
    [InlineData("BYMONTH=2;BYMONTHDAY=29;BYDAY=MO", -1)]
    [InlineData("BYMONTH=2;BYMONTHDAY=29;BYDAY=MO", 1)]
    [InlineData("BYMONTH=5,6,7", -1)]
    [InlineData("BYMONTH=5,6,7", 1)]
    [InlineData("BYMONTH=1,2,3,4,5,6;UNTIL=20241231", -1)]
    [InlineData("BYMONTH=1,2,3,4,5,6;UNTIL=20241231", 1)]
    public void Alternating_searches_out_of_season_use_few_steps(string season, int direction)
    {
        var budget = new StepBudget(1_000_000);
        var rule = RRuleTimes.Parse(
            $"DTSTART:20200101;FREQ=DAILY;{season};BYHOUR={Numbers(24)};BYMINUTE=0,10,20,30,40,50", budget);

        for (var i = 0; i < 1_000; i++)
        {
            rule.FindAtOrBefore(1_800_000_000 + (direction * i));
            rule.FindAtOrAfter(1_800_000_000 + (direction * i));
        }

        Assert.InRange(1_000_000 - budget.RemainingSteps, 1, 20_000);
    }

    [Theory]
    [InlineData("FREQ=DAILY;BYMONTH=5,6;BYHOUR=0,1,2,3,4,5,6,7,8,23;BYMINUTE=0,20,40,59")]
    [InlineData("FREQ=DAILY;BYMONTH=2;BYMONTHDAY=29")]
    [InlineData("FREQ=WEEKLY;INTERVAL=30;BYDAY=MO,SU;BYHOUR=0,23")]
    [InlineData("FREQ=MONTHLY;BYMONTH=3,9;BYDAY=MO,FR;BYSETPOS=1,-1")]
    [InlineData("FREQ=YEARLY;BYWEEKNO=1,53;BYDAY=MO,SU")]
    public void Searches_in_any_order_find_the_times_of_a_forward_iteration(string pattern)
    {
        var text = $"DTSTART:20200101;UNTIL=20321231;{pattern}";
        var (iterated, times) = (RRuleTimes.Parse(text), new List<long>());
        for (var at = iterated.FindAtOrAfter(0); at != LocalTimes.NoNextMatch; at = iterated.FindAtOrAfter(at + 1))
        {
            times.Add(at);
        }

        var (rule, listed, random) = (RRuleTimes.Parse(text), new ListedTimes(times), new Random(1));
        for (var (i, at) = (0, 0L); i < 2_000; i++)
        {
            at = i % 10 == 0 ? random.NextInt64(1_500_000_000, 2_100_000_000) : at + random.Next(-1, 2);
            var isForward = random.Next(2) == 0;
            var expected = isForward ? listed.FindAtOrAfter(at) : listed.FindAtOrBefore(at);

            Assert.Equal(expected, isForward ? rule.FindAtOrAfter(at) : rule.FindAtOrBefore(at));
            at = expected is LocalTimes.NoNextMatch or LocalTimes.NoPreviousMatch ? at : expected;
        }
    }

    [Theory]
    [MemberData(nameof(Hostile))]
    public void The_work_of_any_search_is_bounded(string rule)
    {
        var budget = new StepBudget(long.MaxValue);
        var error = Record.Exception(() => RRuleTimes.Parse(rule, budget).FindAtOrBefore(7_000_000_000));

        Assert.True(error is null or CalendarException { Error: CalendarError.NeverFires });
        Assert.InRange(long.MaxValue - budget.RemainingSteps, 1, 100_000);
    }

    [Fact]
    public void Lists_with_too_many_combinations_are_rejected()
    {
        string[] rules =
        [
            $"FREQ=DAILY;BYHOUR={Numbers(24)};BYMINUTE={Numbers(60)}",
            $"FREQ=YEARLY;BYSETPOS=366;BYDAY=MO;BYHOUR={Numbers(24)};BYMINUTE={Numbers(41)}",
        ];
        Assert.All(
            rules, rule => Golden.Check(Assert.Throws<CalendarException>(() => RRuleTimes.Parse(rule)).Message));
    }

    private static string Numbers(int count) => string.Join(',', Enumerable.Range(0, count));
}
