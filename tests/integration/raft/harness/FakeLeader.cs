using System.Buffers.Binary;
using DotNext.Net.Cluster;
using Sched.Raft;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>
/// Sends DotNext messages to a node on behalf of the member <paramref name="self"/>, so that a test can drop, reorder
/// or truncate them.
/// </summary>
internal sealed class FakeLeader(ClusterMember self, ClusterMember follower)
{
    private const byte VoteType = 1;
    private const byte AppendEntriesType = 4;
    private const int AnswerBytes = 17;

    // Entries are sent in frames. This bit marks the last frame.
    private const int LastFrame = int.MinValue;

    /// <summary>An entry in a message.</summary>
    /// <param name="Term">The entry's term.</param>
    /// <param name="Bytes">The entry's bytes.</param>
    public sealed record Entry(long Term, byte[] Bytes)
    {
        /// <summary>The entry length declared in the message.</summary>
        public long Claimed { get; init; } = Bytes.Length;

        /// <summary>True for a membership entry.</summary>
        public bool IsList { get; init; }
    }

    /// <summary>A follower's AppendEntries response.</summary>
    /// <param name="Term">The follower's term.</param>
    /// <param name="LastIndex">Index of the follower's last entry that matches the sender's log.</param>
    public sealed record Answer(long Term, long LastIndex);

    /// <summary>The commit index that the sender advertises.</summary>
    public long Committed { get; set; }

    /// <summary>Builds an AppendEntries message with the entries after the given index.</summary>
    public byte[] Message(long term, long previousIndex, long previousTerm, params Entry[] entries)
    {
        using var message = new MemoryStream();
        using var writer = new BinaryWriter(message);
        writer.Write(AppendEntriesType);
        WriteSender(writer);
        writer.Write(term);
        writer.Write(previousIndex);
        writer.Write(previousTerm);
        writer.Write(Committed);
        writer.Write(entries.Length);
        writer.Write(0); // The version of the state.
        foreach (var entry in entries)
        {
            writer.Write(entry.Term);
            writer.Write((byte)(entry.IsList ? 4 : 0)); // No command id and no snapshot.
            writer.Write(0);
            writer.Write(entry.Claimed);
            writer.Write((int)entry.Claimed | LastFrame);
            writer.Write(entry.Bytes);
        }

        return message.ToArray();
    }

    /// <summary>Builds a RequestVote message.</summary>
    public byte[] VoteRequest(long term, long lastIndex, long lastTerm)
    {
        using var message = new MemoryStream();
        using var writer = new BinaryWriter(message);
        writer.Write(VoteType);
        WriteSender(writer);
        writer.Write(term);
        writer.Write(lastIndex);
        writer.Write(lastTerm);
        return message.ToArray();
    }

    /// <summary>Opens a connection and sends a member's hello.</summary>
    public async Task<FakeConnection> ConnectAsync()
    {
        var connection = await FakeConnection.OpenAsync(follower);
        var greeting = await connection.AskAsync(new PeerHello(Guid.Empty, self.NodeId, self.Name).ToBytes());
        Assert.Equal(follower.NodeId, PeerHello.Parse(greeting).NodeId);
        return connection;
    }

    /// <summary>
    /// Sends a message over a new connection. Returns null if the follower closes it without responding.
    /// </summary>
    public async Task<Answer?> AskAsync(byte[] message)
    {
        using var connection = await ConnectAsync();
        return await AskAsync(connection, message);
    }

    public static async Task<Answer?> AskAsync(FakeConnection connection, byte[] message) =>
        AnswerOf(await connection.AskAsync(message));

    /// <summary>Sends the first bytes of a message and closes the connection.</summary>
    public async Task BreakOffAsync(byte[] message, int bytes)
    {
        using var connection = await ConnectAsync();
        await connection.SendAsync(FakeConnection.FrameOf(message).AsMemory(0, bytes));
        connection.EndSending();

        // The follower closes the connection only after it has handled the message.
        Assert.Empty(await connection.ReceiveAsync());
    }

    private static Answer? AnswerOf(byte[] bytes) => bytes.Length < AnswerBytes
        ? null
        : new Answer(
            BinaryPrimitives.ReadInt64LittleEndian(bytes),
            BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(sizeof(long))));

    private void WriteSender(BinaryWriter writer)
    {
        var sender = new byte[ClusterMemberId.Size];
        ClusterMemberId.FromEndPoint(self).Format(sender);
        writer.Write(sender);
    }
}
