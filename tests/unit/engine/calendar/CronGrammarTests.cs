using Sched.Calendar;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Calendar;

/// <summary>Tests cron pattern validation. Errors report the field, the position and a suggested fix.</summary>
public sealed class CronGrammarTests
{
    /// <summary>Columns: pattern, and its fire times from 2026-01-01.</summary>
    [Theory]
    [InlineData("@yearly", "2026-01-01T00:00 2027-01-01T00:00")]
    [InlineData("@annually", "2026-01-01T00:00 2027-01-01T00:00")]
    [InlineData("@monthly", "2026-01-01T00:00 2026-02-01T00:00")]
    [InlineData("@weekly", "2026-01-04T00:00 2026-01-11T00:00")]
    [InlineData("@daily", "2026-01-01T00:00 2026-01-02T00:00")]
    [InlineData("@midnight", "2026-01-01T00:00 2026-01-02T00:00")]
    [InlineData(" @hourly ", "2026-01-01T00:00 2026-01-01T01:00")]
    [InlineData("  0\t12 * * *  ", "2026-01-01T12:00 2026-01-02T12:00")]
    [InlineData("15-59/20 0 1 jan-Mar ?", "2026-01-01T00:15 2026-01-01T00:35")]
    [InlineData("0 0 ? * sun", "2026-01-04T00:00 2026-01-11T00:00")]
    [InlineData("0 0 * * 7", "2026-01-04T00:00 2026-01-11T00:00")]
    [InlineData("0 0 * * 5-7", "2026-01-02T00:00 2026-01-03T00:00")]
    [InlineData("0 0 * * 0-7/7", "2026-01-04T00:00 2026-01-11T00:00")]
    [InlineData("*/90 0 * * *", "2026-01-01T00:00 2026-01-02T00:00")]
    [InlineData("*/20 * * * * *", "2026-01-01T00:00 2026-01-01T00:00:20")]
    [InlineData("0 0 0 1 1 * 2030-2199/50", "2030-01-01T00:00 2080-01-01T00:00")]
    [InlineData("0 0 0 29 2 * 2100,2096", "2096-02-29T00:00")]
    [InlineData("0 0 15,l * *", "2026-01-15T00:00 2026-01-31T00:00")]
    [InlineData("0 0 * * mon#1,MON#3", "2026-01-05T00:00 2026-01-19T00:00")]
    [InlineData("0 0 * * FRI#L", "2026-01-30T00:00 2026-02-27T00:00")]
    [InlineData("0 0 1 * +MON", "2026-06-01T00:00 2027-02-01T00:00")]
    [InlineData("0 0 1 * +*", "2026-01-01T00:00 2026-02-01T00:00")]
    [InlineData("0 0 L-30 * *", "2026-01-01T00:00 2026-03-01T00:00")]
    public void A_pattern_fires(string pattern, string fires) =>
        Assert.Equal(fires, string.Join(' ', ScheduleBuilder.From(ScheduleBuilder.Cron(pattern), "2026-01-01", 2)));

    [Theory]
    [InlineData("0 0 * * 1/2", "day of week", 9, "MON-SAT/2|MON-SAT/2,SUN")]
    [InlineData("/30 * * * *", "minute", 1, "*/30")]
    [InlineData("0 0 0 1 1 * 2040-2030", "year", 13, "2030-2040")]
    [InlineData("0 0 5-0 * *", "day of month", 5, "1-31")]
    [InlineData("0 8 * * ? *", "pattern", 0, "EventBridge|'0 8 * * *'")]
    [InlineData("cron(0 8 ? * 2-6 2030)", "pattern", 0, "EventBridge|'0 0 8 * * MON-FRI 2030'")]
    [InlineData("rate(5 minutes)", "pattern", 1, "EventBridge|'every'")]
    [InlineData("0 0 8 ? * L", "pattern", 0, "Quartz|'0 8 * * SAT'")]
    [InlineData("0 0 8 ? * 1/2", "pattern", 0, "Quartz|'0 8 * * SUN-SAT/2'")]
    [InlineData("0 0 * * L", "day of week", 9, "6|6L")]
    [InlineData("0 0 1,15W * *", "day of month", 7, "15W")]
    [InlineData("0 0 1-15W * *", "day of month", 5, "")]
    [InlineData("0 0 W * *", "day of month", 5, "nW")]
    [InlineData("0 0 32W * *", "day of month", 5, "1-31")]
    [InlineData("0 ? * * *", "hour", 3, "")]
    [InlineData("?/5 0 * * *", "minute", 1, "*/5")]
    [InlineData("0 0 ?/2 * *", "day of month", 5, "*/2")]
    [InlineData("60 * * * *", "minute", 1, "'60'|0-59")]
    [InlineData("0 24 * * *", "hour", 3, "0-23")]
    [InlineData("0 0 0 * *", "day of month", 5, "1-31")]
    [InlineData("0 0 * 13 *", "month", 7, "1-12|JAN-DEC")]
    [InlineData("0 0 * * 8", "day of week", 9, "0-7|SUN-SAT")]
    [InlineData("0 0 0 1 1 * 1969", "year", 13, "1970-2199")]
    [InlineData("*/0 * * * *", "minute", 1, "0")]
    [InlineData("*/x * * * *", "minute", 1, "1")]
    [InlineData("*5 * * * *", "minute", 1, "'*'")]
    [InlineData("1,,2 * * * *", "minute", 3, "")]
    [InlineData("1, * * * *", "minute", 3, "")]
    [InlineData("0 0 +1 * *", "day of month", 5, "")]
    [InlineData("0 0 * * MON,+TUE", "day of week", 9, "")]
    [InlineData("0 0 * * +", "day of week", 10, "")]
    [InlineData("0 0 * * MON#6", "day of week", 9, "MON#1|MON#5|MON#L")]
    [InlineData("0 0 * * MON-FRI#2", "day of week", 9, "1#2,2#2")]
    [InlineData("0 0 1#2 * *", "day of month", 5, "")]
    [InlineData("0#1 0 * * *", "minute", 1, "")]
    [InlineData("0 0 5L * *", "day of month", 5, "L-5|5L")]
    [InlineData("0 0 L-31 * *", "day of month", 5, "L-0|L-30")]
    [InlineData("0 0 * * MONW", "day of week", 9, "MON-FRI")]
    [InlineData("0 0 * FOO *", "month", 7, "")]
    [InlineData("h 0 * * *", "minute", 1, "")]
    [InlineData("H(5) 0 * * *", "minute", 1, "H(0-59)")]
    [InlineData("H(9-5) 0 * * *", "minute", 1, "H(5-9)")]
    [InlineData("H5 0 * * *", "minute", 1, "H/n|H(a-b)|H(a-b)/n")]
    [InlineData("0 0 0 1 1 * H", "year", 13, "1970-2199")]
    [InlineData("5~10 0 * * *", "pattern", 2, "H(a-b)|a~b")]
    [InlineData("0 0 * * *;", "pattern", 10, "';'")]
    [InlineData("0 0 * * ü", "pattern", 9, "U+00FC")]
    [InlineData("CRON_TZ=UTC 0 0 * * *", "pattern", 1, "")]
    [InlineData("@reboot", "pattern", 1, "")]
    [InlineData("@Daily", "pattern", 1, "@daily")]
    [InlineData("@every 5m", "pattern", 1, "'every'")]
    [InlineData("@noon", "pattern", 1, "@yearly")]
    [InlineData("", "pattern", 0, "")]
    [InlineData("* * * *", "pattern", 0, "4")]
    [InlineData("* * * * * * * *", "pattern", 0, "7")]
    public void An_unsupported_pattern_is_rejected_with_its_replacement(
        string pattern, string field, int position, string data)
    {
        var error = Assert.Throws<CalendarException>(() => CronPattern.Parse(pattern, default));

        Assert.Equal((CalendarError.Invalid, field, position), (error.Error, error.Field, error.Position));
        Golden.Check(error.Message, data);
        Assert.DoesNotContain('\n', error.OneLineMessage);
    }

    [Theory]
    [InlineData("5/15 0/6 2/10 3/4 2/2", "5-59/15 */6 2-31/10 MAR-DEC/4 TUE-SAT/2")]
    [InlineData("0  22-2\t28-3 nov-feb +FRI-MON", "0  22-23,0-2\t28-31,1-3 NOV-DEC,JAN-FEB +FRI-SAT,SUN-MON")]
    [InlineData("50-10/7 1,59/5 23-0 * * 6-0 2030/50", "50-59/7,4-10/7 1,59 23,0 * * SAT,SUN 2030-2199/50")]
    [InlineData("H(1-5)/2 1-5/2 L-3 jan-mar 7-2", "H(1-5)/2 1-5/2 L-3 jan-mar SUN-TUE")]
    public void A_shorthand_is_normalized_to_a_pattern_with_the_same_times(string pattern, string standard)
    {
        Assert.Equal(standard, CronSpec.Normalize(pattern));
        Assert.Equal(standard, CronSpec.Normalize(standard));
        Assert.Equal(
            ScheduleBuilder.From(ScheduleBuilder.Cron(standard, "America/New_York"), "2026-10-31", 500),
            ScheduleBuilder.From(ScheduleBuilder.Cron(pattern, "America/New_York"), "2026-10-31", 500));
    }

    [Fact]
    public void A_new_pattern_must_fit_the_length_limit_once_normalized()
    {
        var spec = new CronSpec($"{string.Join(',', Enumerable.Repeat("5/9", 200))} * * * *");

        Golden.Check(Assert.Throws<CalendarException>(spec.ValidateNew).Message, "1407|1000");
    }

    [Theory]
    [InlineData("0 0 9 ? * 2", "'0 9 * * MON'|'0 9 * * TUE'", "2026-01-06T09:00")]
    [InlineData("0 9 ? * 2-6", "'0 9 * * MON-FRI'|'0 9 * * TUE-SAT'", "2026-01-01T09:00")]
    [InlineData("0 0 9 ? * 6#3 2026", "'0 0 9 * * FRI#3 2026'|'0 0 9 * * SAT#3 2026'", "2026-01-17T09:00")]
    public void A_Quartz_weekday_is_rejected_if_new_and_keeps_its_day_if_not(string pattern, string forms, string first)
    {
        Golden.Check(Assert.Throws<CalendarException>(new CronSpec(pattern).ValidateNew).Message, forms);
        Assert.Equal([first], ScheduleBuilder.From(ScheduleBuilder.Cron(pattern), "2026-01-01", 1));
    }

    [Theory]
    [InlineData("0 0 30 2 *")]
    [InlineData("0 0 31 4,6,9,11 *")]
    [InlineData("0 0 0 29 2 * 2100")]
    [InlineData("0 0 1 * +MON#2")]
    [InlineData("0 0 L-30 2 *")]
    public void A_pattern_that_matches_no_day_never_fires(string pattern)
    {
        var error = Assert.Throws<CalendarException>(() => CronPattern.Parse(pattern, default));
        Assert.Equal(CalendarError.NeverFires, error.Error);
    }

    /// <summary>
    /// The values that the hashed H field selects must never change, or an upgrade would shift the fire times of
    /// existing schedules.
    /// </summary>
    [Fact]
    public void The_values_chosen_by_H_never_change()
    {
        int[] Values(string name) =>
        [
            .. new[] { (60, "minute"), (24, "hour"), (28, "day of month"), (12, "month"), (7, "day of week") }
                .Select(field => new HashKey("default", name).HashToRange(field.Item2, field.Item1)),
        ];

        Assert.Equal([58, 7, 11, 1, 0], Values("backup"));
        Assert.Equal([39, 14, 3, 9, 6], Values("report"));
        Assert.Equal(
            new HashKey("default", "backup").HashToRange("minute", 60),
            MinuteOf(ScheduleBuilder.Cron("H 3 * * *") with { Name = "backup" }));
    }

    [Fact]
    public void H_stays_in_its_range_and_spreads_over_it()
    {
        var minutes = new HashSet<int>();
        for (var i = 0; i < 200; i++)
        {
            minutes.Add(MinuteOf(ScheduleBuilder.Cron("H(10-19) 3 * * *") with { Name = $"job-{i}" }));
        }

        Assert.Equal(Enumerable.Range(10, 10), minutes.Order());
    }

    [Fact]
    public void H_with_a_step_starts_somewhere_in_the_first_step_and_is_interval_like()
    {
        var definition = ScheduleBuilder.Cron("H/15 * * * *", "America/New_York") with { Name = "jitter" };
        var first = MinuteOf(definition);
        Assert.InRange(first, 0, 14);
        Assert.Equal(
            new[] { first, first + 15, first + 30, first + 45 },
            ScheduleBuilder.From(definition, "2026-01-01", 4).Select(at => int.Parse(at[14..16], null)));

        // Interval-like patterns fire in both passes of the repeated DST hour.
        Assert.Equal(12, ScheduleBuilder.Between(definition, "2026-11-01T00:00", "2026-11-01T02:00").Length);
    }

    private static int MinuteOf(ScheduleDefinition definition) =>
        int.Parse(ScheduleBuilder.From(definition, "2026-01-01", 1)[0][14..16], null);
}
