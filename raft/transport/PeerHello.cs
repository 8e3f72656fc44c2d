using System.Globalization;
using System.Text;
using Sched.Wire.Format;

namespace Sched.Raft;

/// <summary>
/// A node's first message on a connection: one line of text. Its first two words, "sched" and the format version, have
/// the same meaning in every protocol version, so that nodes can report a version mismatch.
/// </summary>
/// <param name="ClusterId">The node's cluster ID; empty if the node does not have one yet.</param>
/// <param name="NodeId">The random ID generated with the node's data directory.</param>
/// <param name="Name">The node's display name.</param>
internal sealed record PeerHello(Guid ClusterId, string NodeId, string Name)
{
    public const int MaxMessageBytes = 1 << 10;

    private const string HelloPrefix = "sched";
    private const string RejectionPrefix = "rejected";

    // Replaces the format version if IsLevel2Rc1 is set, so that 1.0.0-rc.1 and 1.0.0-rc.2 reject the greeting.
    private const int Rc1ClusterFormat = 1501;

    /// <summary>
    /// Whether feature level 2 means 1.0.0-rc.1 in the cluster. A member without such entries learns it from this.
    /// </summary>
    public bool IsLevel2Rc1 { get; init; }

    /// <summary>Encodes a rejection message with the given reason.</summary>
    public static byte[] EncodeRejection(string reason) => Encoding.UTF8.GetBytes($"{RejectionPrefix} {reason}");

    public byte[] ToBytes() => Encoding.UTF8.GetBytes(string.Create(
        CultureInfo.InvariantCulture,
        $"{HelloPrefix} {(IsLevel2Rc1 ? Rc1ClusterFormat : FormatVersion.Current)} {ClusterId} {NodeId} {Name}"));

    /// <summary>Parses another node's greeting.</summary>
    /// <exception cref="InvalidDataException">
    /// The line is not a greeting, has another format, or is a rejection.
    /// </exception>
    public static PeerHello Parse(ReadOnlySpan<byte> bytes)
    {
        var words = Encoding.UTF8.GetString(bytes).Split(' ');
        if (words[0] == RejectionPrefix)
        {
            // The message is untrusted and goes into this node's log, so sanitize it.
            throw new InvalidDataException(string.Concat(
                string.Join(' ', words[1..]).Select(static c => c is >= ' ' and <= '~' ? c : '?')));
        }

        if (words is not [HelloPrefix, var format, ..])
        {
            throw new InvalidDataException("It does not use the Sched peer protocol.");
        }

        if (!int.TryParse(format, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            throw CreateCorruptError();
        }

        if (number is not (FormatVersion.Current or Rc1ClusterFormat))
        {
            throw new InvalidDataException($"One node uses format {number}, the other {FormatVersion.Current}. Run "
                + "the same version of schedd on all nodes.");
        }

        return words is [_, _, var cluster, { Length: > 0 } nodeId, var name]
            && ClusterMember.IsValidName(nodeId) && ClusterMember.IsValidName(name)
            && Guid.TryParse(cluster, out var clusterId)
            ? new PeerHello(clusterId, nodeId, name) { IsLevel2Rc1 = number == Rc1ClusterFormat }
            : throw CreateCorruptError();
    }

    private static InvalidDataException CreateCorruptError() => new("Its handshake message is corrupt.");
}
