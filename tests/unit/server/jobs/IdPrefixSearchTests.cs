using Sched.Server.Jobs;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>An ID's prefix encodes when its job was submitted.</summary>
public sealed class IdPrefixSearchTests
{
    [Theory]
    [InlineData(8)]
    [InlineData(11)]
    [InlineData(13)]
    [InlineData(36)]
    public void The_time_of_an_id_is_within_the_range_of_its_prefix(int length)
    {
        var now = new DateTimeOffset(2026, 12, 22, 18, 30, 0, TimeSpan.Zero);
        var id = Guid.CreateVersion7(now).ToString();

        Assert.True(IdPrefixSearch.TryParseTimeRange(id[..length], out var fromMs, out var toMs));

        Assert.InRange(now.ToUnixTimeMilliseconds(), fromMs, toMs);
        Assert.InRange(toMs - fromMs, 0, 65_535);
    }

    [Theory]
    [InlineData("")]
    [InlineData("0198b1c")]
    [InlineData("order-1234")]
    public void Other_prefixes_have_no_time(string text) =>
        Assert.False(IdPrefixSearch.TryParseTimeRange(text, out _, out _));
}
