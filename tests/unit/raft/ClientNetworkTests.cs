using System.Net;
using Sched.Raft;
using Xunit;

namespace Sched.Tests.Raft;

public sealed class ClientNetworkTests
{
    [Theory]
    [InlineData("2001:db8:1:2:3:4:5:6", "2001:db8:1:2::")]
    [InlineData("2001:db8:1:2:ffff::1", "2001:db8:1:2::")]
    [InlineData("10.0.0.5", "10.0.0.5")]
    [InlineData("::ffff:10.0.0.5", "::ffff:10.0.0.5")]
    public void All_addresses_of_one_network_are_one_client(string address, string client) =>
        Assert.Equal(IPAddress.Parse(client), ClientNetwork.FromAddress(IPAddress.Parse(address)));
}
