using Sched.Dashboard;
using Xunit;

namespace Sched.Tests.Unit.Dashboard;

public sealed class InputParserTests
{
    [Theory]
    [InlineData("90s", "1m30s")]
    [InlineData("2 h", "2h")]
    [InlineData("1 day 30 min", "1d30m")]
    [InlineData("5ms", "5ms")]
    [InlineData("0s", "0s")]
    public void Durations_are_parsed_and_formatted(string typed, string text) =>
        Assert.Equal(text, DurationFormat.Of(InputParser.Span(typed)));

    [Theory]
    [InlineData("")]
    [InlineData("90")]
    [InlineData("soon")]
    [InlineData("-5m")]
    [InlineData("999999999d 999999999d")]
    public void Invalid_durations_are_rejected(string typed) => Assert.Null(InputParser.Span(typed));

    [Theory]
    [InlineData("50/s", "50/s")]
    [InlineData("5 / 10m", "5/10m")]
    [InlineData("1,000/hour", "1000/h")]
    public void Rates_are_parsed_and_formatted(string typed, string text) =>
        Assert.Equal(text, InputParser.Of(InputParser.Rate(typed)));

    [Theory]
    [InlineData("50")]
    [InlineData("s/50")]
    [InlineData("50/s/s")]
    [InlineData("0,5/s")]
    [InlineData("1,5/s")]
    [InlineData("0,500/s")]
    public void Invalid_rates_are_rejected(string typed) => Assert.Null(InputParser.Rate(typed));
}
