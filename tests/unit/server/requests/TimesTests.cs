using Google.Protobuf.WellKnownTypes;
using Sched.Server.Requests;
using Sched.Server.Schedules;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Conversions never leave the range of times that can be formatted.</summary>
public sealed class TimesTests
{
    [Theory]
    [InlineData(long.MinValue, "0001-01-01T00:00:00Z")]
    [InlineData(-1, "1969-12-31T23:59:59.999Z")]
    [InlineData(1_500, "1970-01-01T00:00:01.500Z")]
    [InlineData(long.MaxValue, "9999-12-31T23:59:59.999Z")]
    public void Any_number_of_milliseconds_becomes_a_valid_timestamp(long unixMs, string expected) =>
        Assert.Equal($"\"{expected}\"", Times.FromUnixMs(unixMs).ToString());

    [Fact]
    public void A_schedule_with_times_at_the_end_of_the_year_9999_has_a_description()
    {
        var last = Timestamp.FromDateTimeOffset(DateTimeOffset.MaxValue);
        var times = new V1.ScheduleTimes { Every = { "1h" }, Start = last, End = last, Phase = last };

        var description =
            ScheduleTimesCompiler.DescribeInEnglish(new V1.ScheduleSpec { Name = "a/b", Times = times }, 0);

        MessageAssert.Mentions(description, "9999-12-31");
    }
}
