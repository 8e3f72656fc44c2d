using Microsoft.Extensions.Primitives;
using Sched.Dashboard;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Unit.Dashboard;

public sealed class RecurrenceTextTests
{
    private static readonly DateOnly Today = new(2026, 12, 24);

    [Theory]
    [InlineData("0 2 * * 1-6")]
    [InlineData("@daily")]
    [InlineData("every 15m")]
    [InlineData("delay 15m")]
    [InlineData("every 36 hours")]
    [InlineData("every 3 days at 09:00, 17:00")]
    [InlineData("every 14 days at 17:00 from 2026-12-29")]
    [InlineData("30 2 * * *; every 1h; 2026-12-24T09:00")]
    [InlineData("DTSTART:20260101T090000;FREQ=WEEKLY")]
    [InlineData("")]
    public void Recurrence_text_round_trips(string text) =>
        Assert.Equal(text, RecurrenceText.Of(RecurrenceText.Change(new ScheduleTimes(), text)));

    // It is safe to treat these inputs as cron patterns: they have fewer than five fields, so the cluster rejects them.
    [Theory]
    [InlineData("every month at 17:00")]
    [InlineData("sunrise at 06:00")]
    [InlineData("every full moon")]
    public void Unrecognized_text_is_treated_as_a_cron_pattern(string text) =>
        Assert.Equal([text], RecurrenceText.Change(new ScheduleTimes(), text).Cron);

    [Fact]
    public void A_fixed_delay_replaces_other_rules_and_is_replaced_by_them()
    {
        var times = new ScheduleTimes { Every = ["1h"] };

        var delayed = RecurrenceText.Change(times, "delay 5m");

        Assert.Equal(new ScheduleTimes { FixedDelay = "5m" }, delayed);
        Assert.Equal(new ScheduleTimes { Cron = ["@daily"] }, RecurrenceText.Change(delayed, "@daily"));
    }

    [Fact]
    public void Changing_the_rule_keeps_the_zone_and_excluded_dates()
    {
        var times = new ScheduleTimes { TimeZone = "Europe/Berlin", Cron = ["@daily"], Exclude = ["2026-12-24"] };

        var changed = RecurrenceText.Change(times, "every 1h");

        Assert.Equal(("Europe/Berlin", "2026-12-24"), (changed.TimeZone, changed.Exclude.Single()));
        Assert.Empty(changed.Cron);
    }

    [Theory]
    [InlineData("30 2 * * *", "often=day at=02:30")]
    [InlineData("15 3 * * MON-FRI", "often=workday at=03:15")]
    [InlineData("0 9 * * SAT", "often=week weekday=SAT at=09:00")]
    [InlineData("every 14 days at 17:00 from 2026-12-29", "often=otherweek from=2026-12-29 at=17:00")]
    [InlineData("0 17 31 * *", "often=month date=31 at=17:00")]
    [InlineData("0 17 LW * *", "often=month date=LW at=17:00")]
    [InlineData("0 17 * * TUE#2", "often=nth place=2 weekday=TUE at=17:00")]
    [InlineData("0 17 * * FRI#L", "often=nth place=L weekday=FRI at=17:00")]
    [InlineData("every 15m", "often=pattern when=every_15m")]
    [InlineData("", "often=day")]
    public void Form_choices_round_trip_through_text(string text, string choices)
    {
        (string Name, string Value)[] typed =
        [
            .. choices.Split(' ').Select(static each => (each.Split('=')[0], each.Split('=')[1].Replace('_', ' '))),
        ];
        Assert.Equal(text, RecurrenceForm.Read(Sent([("do", "look"), .. typed]), "", Today));

        var opened = Sent([]);
        RecurrenceForm.Read(opened, text, Today);
        Assert.All(typed, field => Assert.Equal(field.Value, opened[field.Name]));
    }

    private static FormFields Sent((string Name, string Value)[] fields) =>
        new(fields.Select(static field => KeyValuePair.Create(field.Name, new StringValues(field.Value))));
}
