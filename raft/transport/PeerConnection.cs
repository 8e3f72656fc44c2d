using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace Sched.Raft;

/// <summary>A connection between two nodes, in the form that the Raft library needs.</summary>
internal sealed class PeerConnection : ConnectionContext, IDuplexPipe
{
    /// <summary>
    /// The maximum message size. A leader sends at most 4 MB of entries per request, or a single larger entry.
    /// </summary>
    public const int MaxMessageBytes = 16 << 20;

    [SuppressMessage("Usage", "CA2213", Justification = "It has no timer, and may still be cancelling.")]
    private readonly CancellationTokenSource _closedSource = new();

    /// <param name="peer">The node at the other end.</param>
    /// <param name="validate">Returns why a message is rejected; null when it is accepted.</param>
    /// <param name="beforeSend">Called before a message is sent.</param>
    public PeerConnection(
        AuthenticatedPeer peer, Func<Memory<byte>, string?> validate,
        Func<CancellationToken, ValueTask>? beforeSend = null)
    {
        Peer = peer;
        peer.Frames.MaxMessageBytes = MaxMessageBytes;
        Input = new MessageReader(peer.Frames, validate, beforeSend ?? (static _ => ValueTask.CompletedTask));
        Output = new MessageWriter(peer.Frames);
        (RemoteEndPoint, ConnectionClosed) =
            (ClusterMember.CreateSyntheticEndPoint(peer.Hello.NodeId), _closedSource.Token);
    }

    public AuthenticatedPeer Peer { get; }

    public PipeReader Input { get; }

    public PipeWriter Output { get; }

    public override string ConnectionId { get; set; } = "";

    public override IFeatureCollection Features { get; } = new FeatureCollection();

    public override IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();

    [AllowNull]
    public override IDuplexPipe Transport
    {
        get => this;
        set => throw new NotSupportedException();
    }

    public override void Abort(ConnectionAbortedException abortReason) => Abort();

    public override void Abort()
    {
        Peer.Frames.Dispose();

        // Cancel asynchronously, so that continuations do not run on this thread.
        _ = _closedSource.CancelAsync();
    }

    public override ValueTask DisposeAsync()
    {
        Abort();
        return base.DisposeAsync();
    }
}
