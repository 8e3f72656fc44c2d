using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Sched.Raft;
using Sched.V1;

namespace Sched.Server.Settings;

/// <summary>The name of a member and the addresses at which the other nodes reach it.</summary>
internal sealed record MemberAddress(string Name, IPEndPoint RaftEndPoint, IPEndPoint PeerEndPoint)
{
    public const string SyntaxHint = "NAME=HOST:RAFT-PORT:PEER-PORT";

    private static readonly TimeSpan DnsTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The member's node ID; empty until this node has the member list.</summary>
    public string NodeId { get; init; } = "";

    /// <summary>False while the member's host name does not resolve.</summary>
    public bool IsResolved => !RaftEndPoint.Address.Equals(IPAddress.None);

    /// <summary>The address of a member in the cluster's list.</summary>
    public static MemberAddress From(ClusterMember member) =>
        new(member.Name, member.RaftEndPoint, member.PeerEndPoint) { NodeId = member.NodeId };

    /// <summary>The address that a node reports for itself.</summary>
    public static MemberAddress From(NodeReport report) =>
        new(report.Name, IPEndPoint.Parse(report.RaftAddress), IPEndPoint.Parse(report.PeerAddress))
        {
            NodeId = report.NodeId,
        };

    /// <summary>Converts the address to an entry for the Raft member list.</summary>
    public ClusterMember ToMember(string nodeId) => new(Name, nodeId, RaftEndPoint, PeerEndPoint);

    /// <summary>Parses a member address. Succeeds even if the host name does not resolve yet.</summary>
    public static bool TryParse(string text, out MemberAddress member)
    {
        member = null!;
        var nameEnd = text.IndexOf('=', StringComparison.Ordinal);
        var peerStart = text.LastIndexOf(':');
        if (nameEnd < 1 || peerStart < nameEnd
            || !IsHostAndPort(text[(nameEnd + 1)..peerStart])
            || !TryParsePort(text[(peerStart + 1)..], out var peerPort))
        {
            return false;
        }

        if (!TryParseEndPoint(text[(nameEnd + 1)..peerStart], out var raft))
        {
            raft = new IPEndPoint(IPAddress.None, peerPort);
        }

        member = new MemberAddress(text[..nameEnd], raft, new IPEndPoint(raft.Address, peerPort));
        return true;
    }

    /// <summary>
    /// Parses HOST:PORT from a request. Null if it is invalid or the host cannot be resolved in time.
    /// </summary>
    /// <param name="text">The string to parse.</param>
    /// <param name="lookUp">Resolves a host name, as <see cref="Dns"/> does.</param>
    public static async Task<IPEndPoint?> ResolveEndPointAsync(
        string text, Func<string, CancellationToken, Task<IPAddress[]>> lookUp, TimeProvider time,
        CancellationToken token)
    {
        if (!TrySplitHostPort(text, out var host, out var port))
        {
            return null;
        }

        if (IPAddress.TryParse(host.Trim('[', ']'), out var address))
        {
            return new IPEndPoint(address, port);
        }

        try
        {
            return PreferIPv4(await lookUp(host, token).WaitAsync(DnsTimeout, time, token)) is { } found
                ? new IPEndPoint(found, port)
                : null;
        }
        catch (Exception e) when (e is SocketException or ArgumentException or TimeoutException)
        {
            return null;
        }
    }

    /// <summary>Parses HOST:PORT and resolves the host name.</summary>
    public static bool TryParseEndPoint(string text, out IPEndPoint endPoint)
    {
        endPoint = null!;
        if (!TrySplitHostPort(text, out var host, out var port))
        {
            return false;
        }

        if (!IPAddress.TryParse(host.Trim('[', ']'), out var address) && !TryResolveHost(host, out address))
        {
            return false;
        }

        endPoint = new IPEndPoint(address, port);
        return true;
    }

    /// <summary>True if the string has the form HOST:PORT. Does not resolve the host.</summary>
    public static bool IsHostAndPort(string text)
    {
        var portStart = text.LastIndexOf(':');
        return portStart > 0
            && Uri.CheckHostName(text[..portStart].Trim('[', ']')) != UriHostNameType.Unknown
            && TryParsePort(text[(portStart + 1)..], out _);
    }

    private static bool TrySplitHostPort(string text, out string host, out int port)
    {
        var portStart = text.LastIndexOf(':');
        (host, port) = (portStart < 1 ? "" : text[..portStart], 0);
        return portStart >= 1 && TryParsePort(text[(portStart + 1)..], out port);
    }

    private static IPAddress? PreferIPv4(IPAddress[] found) =>
        found.FirstOrDefault(static each => each.AddressFamily == AddressFamily.InterNetwork) ?? found.FirstOrDefault();

    private static bool TryParsePort(string text, out int port) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out port) && port is > 0 and <= 65_535;

    private static bool TryResolveHost(string host, out IPAddress address)
    {
        try
        {
            var found = PreferIPv4(Dns.GetHostAddresses(host));
            address = found ?? IPAddress.None;
            return found is not null;
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            address = IPAddress.None;
            return false;
        }
    }
}
