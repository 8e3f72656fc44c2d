using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Net;
using System.Text;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft.Membership;

namespace Sched.Raft;

/// <summary>
/// A list of members in its encoded form: a count, then each member as text, sorted. The list also contains removed
/// members, so that all nodes reject them.
/// </summary>
internal sealed class MemberSet : IClusterConfiguration<EndPoint>
{
    public static readonly MemberSet Empty = new([]);

    // The maximum number of removed nodes to remember. Kept small because nodes exchange their member lists every two
    // seconds. A removed node that is no longer remembered still learns at startup that it is not a member.
    private const int MaxRememberedRemovals = 100;
    private const char RemovedNodeLinePrefix = '-';

    private readonly ImmutableHashSet<EndPoint> _memberEndPoints;

    // The removed nodes, oldest first, each as "ID NAME".
    private readonly ImmutableArray<string> _removedNodes;

    public MemberSet(IEnumerable<ClusterMember> members)
        : this([.. members], [])
    {
    }

    private MemberSet(ImmutableHashSet<EndPoint> members, ImmutableArray<string> removed)
    {
        (_memberEndPoints, _removedNodes) = (members, removed);
        Members = [.. members.Cast<ClusterMember>().OrderBy(static member => member.Name, StringComparer.Ordinal)];
        EncodedBytes = Encode(Members.Select(static member => member.ToText()).Concat(
            removed.Select(static node => RemovedNodeLinePrefix + node)));
    }

    /// <summary>The members, sorted by name.</summary>
    public IReadOnlyList<ClusterMember> Members { get; }

    IReadOnlySet<EndPoint> IClusterConfiguration<EndPoint>.Members => _memberEndPoints;

    public byte[] EncodedBytes { get; }

    bool IDataTransferObject.IsReusable => true;

    long? IDataTransferObject.Length => EncodedBytes.Length;

    /// <summary>Decodes a member list. Trailing bytes are an error.</summary>
    /// <exception cref="InvalidDataException">The bytes are not a list of members.</exception>
    public static MemberSet Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var count = BinaryPrimitives.ReadInt32LittleEndian(bytes);
            bytes = bytes[sizeof(int)..];
            var texts = new List<string>();
            for (var i = 0; i < count; i++)
            {
                var length = bytes[0];
                texts.Add(Encoding.ASCII.GetString(bytes.Slice(1, length)));
                bytes = bytes[(1 + length)..];
            }

            var removed = texts.Where(static text => text.StartsWith(RemovedNodeLinePrefix)).ToArray();
            return bytes.IsEmpty && count >= 0
                ? new MemberSet(
                    [.. texts.Except(removed).Select(ClusterMember.FromText)],
                    [.. removed.Select(static text => text[1..])])
                : throw new InvalidDataException($"The list of {count} members has {bytes.Length} trailing bytes.");
        }
        catch (Exception e) when (e is ArgumentOutOfRangeException or IndexOutOfRangeException or FormatException)
        {
            throw new InvalidDataException("The member list is truncated or corrupt.", e);
        }
    }

    public ClusterMember? FindByNodeId(string nodeId) => Members.FirstOrDefault(member => member.NodeId == nodeId);

    /// <summary>
    /// True if the node with this ID was removed from the cluster. It must restart with an empty directory.
    /// </summary>
    public bool IsNodeRemoved(string nodeId) =>
        _removedNodes.Any(node => node.AsSpan(0, node.IndexOf(' ', StringComparison.Ordinal) is >= 0 and var end
            ? end
            : node.Length).SequenceEqual(nodeId));

    /// <summary>True if a node of this name was removed, and no member has the name now.</summary>
    public bool IsRemovedName(string name) =>
        _removedNodes.Any(node => node.EndsWith($" {name}", StringComparison.Ordinal))
        && Members.All(member => member.Name != name);

    /// <summary>Returns the same members with their addresses updated from the given list.</summary>
    public MemberSet WithUpdatedAddresses(IEnumerable<ClusterMember> addresses)
    {
        var updated = addresses.Where(_memberEndPoints.Contains).ToArray();
        return new MemberSet(_memberEndPoints.Except(updated).Union(updated), _removedNodes);
    }

    public IClusterConfiguration<EndPoint> Add(EndPoint address)
        => _memberEndPoints.Contains(address) ? this : new MemberSet(_memberEndPoints.Add(address), _removedNodes);

    public IClusterConfiguration<EndPoint> Remove(EndPoint address)
        => Members.FirstOrDefault(address.Equals) is not { } member ? this : new MemberSet(
            _memberEndPoints.Remove(address),
            [.. _removedNodes.Append($"{member.NodeId} {member.Name}").TakeLast(MaxRememberedRemovals)]);

    bool IDataTransferObject.TryGetMemory(out ReadOnlyMemory<byte> memory)
    {
        memory = EncodedBytes;
        return true;
    }

    ValueTask IDataTransferObject.WriteToAsync<TWriter>(TWriter writer, CancellationToken token)
        => writer.WriteAsync(EncodedBytes, token: token);

    private static byte[] Encode(IEnumerable<string> members)
    {
        var texts = members.ToArray();
        var bytes = new byte[sizeof(int) + texts.Sum(text => 1 + text.Length)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, texts.Length);
        var position = sizeof(int);
        foreach (var text in texts)
        {
            bytes[position] = checked((byte)text.Length);
            position += 1 + Encoding.ASCII.GetBytes(text, bytes.AsSpan(position + 1));
        }

        return bytes;
    }
}
