using System.Net;
using System.Net.Sockets;

namespace Sched.Raft;

/// <summary>Maps an address to a client identity for per-client limits.</summary>
public static class ClientNetwork
{
    // The length of an IPv6 /64 prefix. An ISP assigns a whole prefix to one customer, who can use any address in it.
    private const int Ipv6PrefixBytes = 8;

    /// <summary>Returns the address, or its /64 network for IPv6.</summary>
    public static IPAddress? FromAddress(IPAddress? address) =>
        address is { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: false }
            ? new IPAddress([.. address.GetAddressBytes().AsSpan(0, Ipv6PrefixBytes), .. new byte[Ipv6PrefixBytes]])
            : address;
}
