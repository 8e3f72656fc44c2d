using Sched.Server.Requests;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Natural-language formatting of times.</summary>
public sealed class HumanizedTimeTests
{
    // The current time in these tests, a Tuesday morning.
    private static readonly DateTimeOffset Morning = new(2026, 12, 22, 9, 12, 0, TimeSpan.FromHours(1));

    [Theory]
    [InlineData("2026-12-22 14:00")]
    [InlineData("2026-12-22 18:00")]
    [InlineData("2026-12-23 02:30")]
    [InlineData("2026-12-23 08:30")]
    [InlineData("2026-12-27 04:00")]
    [InlineData("2026-12-30 06:00")]
    [InlineData("2027-01-01 06:00")]
    public void A_future_time_is_formatted(string time) =>
        Golden.Check(new HumanizedTime(Morning).FormatFuture(Local(time)));

    [Fact]
    public void After_midnight_the_next_night_is_tomorrow()
    {
        var now = new HumanizedTime(Local("2026-12-22 02:31"));

        Golden.Check(now.FormatFuture(Local("2026-12-22 04:00")));
        Golden.Check(now.FormatFuture(Local("2026-12-23 02:30")));
    }

    [Theory]
    [InlineData("2026-12-22 08:21")]
    [InlineData("2026-12-21 17:20")]
    [InlineData("2026-12-18 05:03")]
    [InlineData("2026-12-02 09:20")]
    [InlineData("2025-12-02 09:20")]
    public void A_past_time_is_formatted(string time) =>
        Golden.Check(new HumanizedTime(Morning).FormatSince(Local(time)));

    private static DateTimeOffset Local(string time) =>
        new(DateTime.Parse(time, System.Globalization.CultureInfo.InvariantCulture), Morning.Offset);
}
