using Google.Protobuf.WellKnownTypes;
using Sched.Calendar;
using Sched.Server.Requests;
using Sched.Server.Schedules;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Tests.Server;

/// <summary>The work to validate a request is bounded, whatever recurrence rules it contains.</summary>
public sealed class ScheduleTimesValidatorTests
{
    private const int MaxSchedules = 1_000;

    // It takes a search through all days to find that this rule never fires.
    private const string Costly = "FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30";

    private readonly ScheduleTimesValidator _check = new("default", ZoneData.Embedded, minIntervalMs: 1_000, _ => null);

    [Fact]
    public void Rules_are_stored_in_the_syntax_that_every_release_reads()
    {
        var schedule = new ScheduleSpec
        {
            Name = "a",
            Times = new()
            {
                Rrule = { "freq=weekly;byday=mo" },
                Cron = { "5/15 22-2 * * *", "0 9 * * MON \r\n", "@daily\n" },
                At =
                {
                    "2030-01-05T19:42:34.979449+01:00", "2030-12-31T23:59:59.999000001Z", "2031-02-03T04:05:06.000000",
                },
            },
            Job = new() { Type = "t" },
        };

        Assert.Null(new ScheduleRequestConverter(0, "default", ZoneData.Embedded, AnyCaller.Anna)
            .ValidateAndConvert(new PutSchedule { Schedule = schedule }, "schedules", out var stored));

        var times = ScheduleSpec.Parser.ParseFrom(stored.Definition.Span).Times;
        Assert.Equal(["FREQ=WEEKLY;BYDAY=MO"], times.Rrule);
        Assert.Equal(["5-59/15 22-23,0-2 * * *", "0 9 * * MON", "@daily"], times.Cron);
        Assert.Equal(
            ["2030-01-05T19:42:34.980+01:00", "2031-01-01T00:00:00.000Z", "2031-02-03T04:05:06.000"], times.At);
    }

    [Fact]
    public void Expensive_rules_exhaust_the_step_budget_of_a_request()
    {
        var faults = Enumerable.Range(0, 100).Select(i => ErrorOf(i, Costly)).ToArray();
        var first = Array.FindIndex(faults, static error => error!.Reason == ErrorReason.InvalidField);

        Assert.InRange(first, 1, 30);
        MessageAssert.Mentions(faults[first]!.Message, $"{ScheduleTimesValidator.MaxCalendarSteps}");
        Assert.All(faults[..first], static error => Assert.Equal(ErrorReason.NeverFires, error!.Reason));
        Assert.All(faults[(first + 1)..], error => MessageAssert.Mentions(error!.Message, $"times[{first}]"));
    }

    [Theory]
    [InlineData("FREQ=DAILY;BYHOUR=9")]
    [InlineData("FREQ=WEEKLY;BYDAY=MO,WE,FR")]
    [InlineData("FREQ=MONTHLY;BYDAY=-1FR")]
    [InlineData("FREQ=YEARLY;BYMONTH=11;BYDAY=4TH")]
    public void A_full_request_of_ordinary_rules_fits_the_budget(string rule) =>
        Assert.All(Enumerable.Range(0, MaxSchedules), i => Assert.Null(ErrorOf(i, rule)));

    public static TheoryData<long, bool, ScheduleTimes> Intervals => new()
    {
        { 1_000, false, new ScheduleTimes { Every = { "1ms" } } },
        { 1_000, false, new ScheduleTimes { Every = { "999ms" } } },
        { 1_000, true, new ScheduleTimes { Every = { "1s" } } },
        { 1_000, false, new ScheduleTimes { Every = { "1s", "1100ms" } } },
        { 1_000, true, new ScheduleTimes { Cron = { "* * * * * *" } } },
        { 1_000, false, new ScheduleTimes { At = { "2030-01-01T00:00:00.1Z", "2030-01-01T00:00:00.9Z" } } },
        { 1_000, true, new ScheduleTimes { Every = { "1ms" }, Start = At(0), End = At(1) } },
        { 1, true, new ScheduleTimes { Every = { "1ms" } } },
        { 60_000, true, new ScheduleTimes { Cron = { "* * * * *" } } },
        { 60_000, false, new ScheduleTimes { Cron = { "0,59 30 9 1 1 *" } } },
        { 60_000, false, new ScheduleTimes { Cron = { "0 9 1 1 *", "*/30 * 3 * * *" } } },
        { 60_000, false, new ScheduleTimes { Rrule = { "FREQ=MONTHLY;BYSECOND=0,30" } } },
        { 60_000, true, new ScheduleTimes { Rrule = { "FREQ=MONTHLY;BYDAY=-1FR" } } },
    };

    [Theory]
    [MemberData(nameof(Intervals))]
    public void Schedules_fire_no_more_often_than_their_namespace_allows(
        long minIntervalMs, bool isTaken, ScheduleTimes times)
    {
        var error = new ScheduleTimesValidator("default", ZoneData.Embedded, minIntervalMs, _ => null).Validate(
            "times", new ScheduleSpec { Name = "s", Times = times });

        Assert.Equal(isTaken, error is null);
        if (error is not null)
        {
            Assert.Equal(ErrorReason.InvalidField, error.Reason);
            MessageAssert.Mentions(error.Message, $"min_schedule_interval|{minIntervalMs}");
        }
    }

    [Fact]
    public void All_invalid_patterns_are_reported_together()
    {
        var times = new ScheduleTimes { Cron = { "61 * * * *", "@daily", "x y" }, Every = { "5" } };

        var error = _check.Validate("times", new ScheduleSpec { Name = "s", Times = times });

        Assert.Equal(
            ["times.cron[0]", "times.cron[2]", "times.every[0]"],
            error!.FieldViolations.Select(static field => field.Path));
    }

    private static Timestamp At(int milliseconds) =>
        Timestamp.FromDateTimeOffset(new DateTimeOffset(2030, 1, 1, 0, 0, 0, milliseconds, TimeSpan.Zero));

    private ApiError? ErrorOf(int i, string rule) => _check.Validate(
        $"times[{i}]", new ScheduleSpec { Name = $"s{i}", Times = new ScheduleTimes { Rrule = { rule } } });
}
