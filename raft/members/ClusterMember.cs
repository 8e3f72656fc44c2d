using System.Net;

namespace Sched.Raft;

/// <summary>
/// A cluster member, identified by its node ID in votes, member lists and messages. The Raft library identifies members
/// by address, so it is given a stable synthetic address derived from the ID. Real addresses can change: each node
/// remembers where it last saw the member.
/// </summary>
/// <param name="name">The member's display name.</param>
/// <param name="nodeId">A random ID, generated with the data directory.</param>
/// <param name="raft">The member's last known Raft address.</param>
/// <param name="peer">The address for peer RPCs.</param>
public sealed class ClusterMember(string name, string nodeId, IPEndPoint raft, IPEndPoint peer)
    : DnsEndPoint(nodeId, port: 0)
{
    public const int MaxNameLength = 64;

    public string Name => name;

    public string NodeId => Host;

    public IPEndPoint RaftEndPoint => raft;

    public IPEndPoint PeerEndPoint => peer;

    /// <summary>A name can contain letters, digits, '-', '_' and '.'.</summary>
    public static bool IsValidName(string text) =>
        text.Length <= MaxNameLength && text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    /// <summary>Decodes a member list received from another node.</summary>
    /// <exception cref="InvalidDataException">The bytes are not a list of members.</exception>
    public static IReadOnlyList<ClusterMember> DecodeList(ReadOnlySpan<byte> list) =>
        list.IsEmpty ? [] : MemberSet.Decode(list).Members;

    /// <summary>Human-readable form, used in the library's log.</summary>
    public override string ToString() => $"{Name} at {RaftEndPoint}";

    /// <summary>The synthetic address that identifies this node ID to the Raft library.</summary>
    internal static EndPoint CreateSyntheticEndPoint(string nodeId) => new DnsEndPoint(nodeId, port: 0);

    internal bool HasSameAddresses(ClusterMember other) =>
        RaftEndPoint.Equals(other.RaftEndPoint) && PeerEndPoint.Equals(other.PeerEndPoint);

    /// <summary>Formats the member as one line of the member list.</summary>
    internal string ToText() => $"{RaftEndPoint} {PeerEndPoint} {Name} {NodeId}";

    /// <summary>Parses one line of the member list.</summary>
    internal static ClusterMember FromText(string text) =>
        text.Split(' ') is [var raft, var peer, var name, { Length: > 0 } nodeId]
            ? new ClusterMember(name, nodeId, IPEndPoint.Parse(raft), IPEndPoint.Parse(peer))
            : throw new FormatException($"'{text}' is not a valid member entry.");
}
