using System.Net;
using Sched.Server.Settings;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>New members' addresses may contain host names, whose DNS lookups can be very slow.</summary>
public sealed class MemberAddressTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Resolving_a_host_name_times_out()
    {
        var time = new ImmediateTimeProvider();

        Assert.Null(await MemberAddress.ResolveEndPointAsync(
            "slow.example:7071", static (_, _) => new TaskCompletionSource<IPAddress[]>().Task, time, Token));
        Assert.Equal(TimeSpan.FromSeconds(5), Assert.Single(time.Waits));
    }

    [Theory]
    [InlineData("10.0.0.7:7071", "10.0.0.7:7071")]
    [InlineData("[::1]:7071", "[::1]:7071")]
    [InlineData("n1.example:7071", "10.0.0.1:7071")]
    [InlineData("n1.example", null)]
    [InlineData(":7071", null)]
    [InlineData("n1.example:0", null)]
    public async Task Host_names_are_resolved_to_addresses(string text, string? expected) => Assert.Equal(
        expected,
        (await MemberAddress.ResolveEndPointAsync(
            text, static (_, _) => Task.FromResult<IPAddress[]>([IPAddress.IPv6Loopback, IPAddress.Parse("10.0.0.1")]),
            TimeProvider.System, Token))?.ToString());
}
