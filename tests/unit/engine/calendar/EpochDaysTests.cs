using Sched.Calendar;
using Xunit;

namespace Sched.Tests.Calendar;

/// <summary>Checks conversions between epoch days and dates against .NET.</summary>
public sealed class EpochDaysTests
{
    [Fact]
    public void Date_weekday_and_month_length_match_the_framework_for_every_day()
    {
        for (var day = -365; day < 84_006 + 31; day++)
        {
            var expected = DateTime.UnixEpoch.AddDays(day);
            EpochDays.ToDate(day, out var year, out var month, out var dayOfMonth);
            Assert.Equal((expected.Year, expected.Month, expected.Day), (year, month, dayOfMonth));
            Assert.Equal(day, EpochDays.FromDate(year, month, dayOfMonth));
            Assert.Equal((int)expected.DayOfWeek, EpochDays.GetDayOfWeek(day));
            Assert.Equal(DateTime.DaysInMonth(year, month), EpochDays.DaysInMonth(year, month));
        }
    }

    [Theory]
    [InlineData(-1, -1)]
    [InlineData(0, 0)]
    [InlineData(86_399, 0)]
    [InlineData(86_400, 1)]
    [InlineData(-86_401, -2)]
    public void Seconds_before_1970_belong_to_the_day_they_are_in(long seconds, int day) =>
        Assert.Equal(day, EpochDays.FromSeconds(seconds));
}
