using Sched.Dashboard;
using Xunit;

namespace Sched.Tests.Unit.Dashboard;

/// <summary>Times inside server messages, which can also contain names chosen by users.</summary>
public sealed class ClockTests
{
    [Theory]
    [InlineData("2030-01-01T12:00:00Z", "13:00")]
    [InlineData("9999-12-31T23:59:59Z", "31 Dec 9999")]
    [InlineData("9999-99-99T99:99:99Z", "9999-99-99T99:99:99Z")]
    [InlineData("0000-01-01T00:00:00Z", "0000-01-01T00:00:00Z")]
    public void Only_valid_times_in_a_text_are_converted(string text, string expected)
    {
        var zone = TimeZoneInfo.CreateCustomTimeZone("East", TimeSpan.FromHours(1), null, null);
        var clock = new Clock(new DateTimeOffset(2030, 1, 1, 12, 0, 0, TimeSpan.Zero), zone);

        Assert.Equal($"queue {expected}.", clock.InText($"queue {text}."));
    }
}
