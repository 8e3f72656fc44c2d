using System.Buffers.Binary;
using DotNext.Net.Cluster;

namespace Sched.Raft;

/// <summary>
/// Validates a message's header before the Raft library receives it. This is needed because the library trusts any
/// sender and term in a message, and makes the leader step down at any node's request.
/// </summary>
/// <param name="getTerm">Returns the highest term that this node has seen.</param>
internal sealed class MessageValidator(Func<long> getTerm)
{
    /// <summary>The pre-vote request, which a node sends before campaigning.</summary>
    public const byte PreVoteType = 7;

    // The Raft library's message type codes.
    private const byte VoteType = 1;
    private const byte AppendEntriesType = 4;
    private const byte InstallSnapshotType = 5;
    private const byte MetadataType = 6;
    private const byte SynchronizeType = 9;

    private static readonly int TermOffset = 1 + ClusterMemberId.Size;

    /// <summary>Returns why a request is rejected; null when it is accepted.</summary>
    /// <param name="sender">The node that has opened the connection.</param>
    /// <param name="message">The request.</param>
    public string? ValidateRequest(ClusterMemberId sender, ReadOnlySpan<byte> message) => message[0] switch
    {
        MetadataType or SynchronizeType => null,
        var type when !HasTerm(type) => $"Messages of type {type} are not accepted from other nodes.",
        _ when message.Length < TermOffset + sizeof(long) => "A message is too short to contain its sender and term.",
        _ when new ClusterMemberId(message[1..]) != sender => "A message names another node as its sender.",
        _ => ValidateTerm(message[TermOffset..]),
    };

    /// <summary>Returns why a response is rejected; null when it is accepted.</summary>
    /// <param name="requestType">The type of the request.</param>
    /// <param name="response">The peer's response.</param>
    public string? ValidateResponse(byte requestType, ReadOnlySpan<byte> response) =>
        !HasTerm(requestType) ? null
        : response.Length < sizeof(long) ? "A response is too short to contain a term."
        : ValidateTerm(response);

    private static bool HasTerm(byte type) =>
        type is VoteType or AppendEntriesType or InstallSnapshotType or PreVoteType;

    private string? ValidateTerm(ReadOnlySpan<byte> bytes)
    {
        var (peerTerm, ownTerm) = (BinaryPrimitives.ReadInt64LittleEndian(bytes), getTerm());
        return peerTerm < 0 || peerTerm - ownTerm > DurableLog.MaxTermJump
            ? $"A message has an implausible term {peerTerm}; this node is at term {ownTerm}."
            : null;
    }
}
