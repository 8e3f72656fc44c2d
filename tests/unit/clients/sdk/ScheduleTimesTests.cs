using System.Globalization;
using Sched.Calendar;
using Sched.Sdk;
using Sched.Server.Schedules;
using Xunit;

namespace Sched.Tests.Sdk;

/// <summary>The SDK's schedule shorthands produce the expected fire times in the server's calendar.</summary>
public sealed class ScheduleTimesTests
{
    private static readonly TimeOnly Morning = new(9, 30, 15);

    public static TheoryData<ScheduleTimes, string, string> Forms => new()
    {
        { ScheduleTimes.Elapsed(TimeSpan.FromMinutes(90)), "2026-03-01T00:00:00Z", "2026-03-01T01:30:00Z" },
        {
            ScheduleTimes.Elapsed(TimeSpan.FromHours(7), new DateTimeOffset(2026, 2, 28, 23, 0, 0, TimeSpan.Zero)),
            "2026-03-01T06:00:00Z", "2026-03-01T13:00:00Z"
        },
        { ScheduleTimes.Daily(Morning, "Europe/Berlin"), "2026-03-01T08:30:15Z", "2026-03-02T08:30:15Z" },
        { ScheduleTimes.Weekly(DayOfWeek.Sunday, Morning), "2026-03-01T09:30:15Z", "2026-03-08T09:30:15Z" },
        { ScheduleTimes.Monthly(31, Morning), "2026-03-31T09:30:15Z", "2026-05-31T09:30:15Z" },
        { ScheduleTimes.Monthly(null, Morning), "2026-03-31T09:30:15Z", "2026-04-30T09:30:15Z" },
    };

    [Fact]
    public void A_schedule_cannot_be_manual_and_have_a_fixed_delay()
    {
        Assert.Throws<ArgumentException>(static () => new ScheduleTimes { Manual = true, FixedDelay = "1m" });
        Assert.Throws<ArgumentException>(static () => new ScheduleTimes { FixedDelay = "1m", Manual = true });
        Assert.Equal("1m", new ScheduleTimes { FixedDelay = "1m", Manual = false }.FixedDelay);
    }

    [Theory]
    [MemberData(nameof(Forms))]
    public void Short_forms_fire_as_documented(ScheduleTimes times, string first, string second)
    {
        var request = new ScheduleRequest { Name = "s", Times = times, Job = new JobRequest { Type = "t" } };
        var sent = global::Sched.Sdk.Internal.Messages.ToPut(request).Schedule.Times;
        var calendar = ScheduleTimesCompiler.Compile(sent, "default/s", ZoneData.Embedded);
        var beforeMs = Parse("2026-03-01T00:00:00Z") - 1;

        Assert.True(calendar.TryGetNext(beforeMs, out var firstMs));
        Assert.True(calendar.TryGetNext(firstMs, out var secondMs));
        Assert.Equal((Parse(first), Parse(second)), (firstMs, secondMs));
    }

    private static long Parse(string occurrence) =>
        DateTimeOffset.Parse(occurrence, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();
}
