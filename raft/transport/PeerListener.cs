using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;

namespace Sched.Raft;

/// <summary>
/// Listens for peer connections. The Raft library receives a connection once the handshake is complete.
/// </summary>
internal sealed class PeerListener : IConnectionListener
{
    private const int MaxQueuedConnections = 64;

    private readonly Func<NetworkStream, CancellationToken, Task<PeerConnection>> _runHandshake;
    private readonly Socket _socket;
    private readonly Channel<PeerConnection> _acceptQueue =
        Channel.CreateBounded<PeerConnection>(MaxQueuedConnections);
    private readonly HandshakeLimiter _handshakeLimiter = new();

    [SuppressMessage("Usage", "CA2213", Justification = "It has no timer, and connections may still look at it.")]
    private readonly CancellationTokenSource _stopSource = new();

    /// <param name="endPoint">The address to listen on.</param>
    /// <param name="handshake">Identifies the node that has connected. Fails when the node is rejected.</param>
    public PeerListener(IPEndPoint endPoint, Func<NetworkStream, CancellationToken, Task<PeerConnection>> handshake)
    {
        (EndPoint, _runHandshake) = (endPoint, handshake);
        _socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        _socket.Bind(endPoint);
        _socket.Listen();
        _ = RunAcceptLoopAsync();
    }

    public EndPoint EndPoint { get; }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await _acceptQueue.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false)
            && _acceptQueue.Reader.TryRead(out var connection) ? connection : null;

    public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        await _stopSource.CancelAsync().ConfigureAwait(false);
        _socket.Dispose();
        while (_acceptQueue.Reader.TryRead(out var connection))
        {
            connection.Abort();
        }
    }

    public ValueTask DisposeAsync() => UnbindAsync();

    private async Task RunAcceptLoopAsync()
    {
        while (!_stopSource.IsCancellationRequested)
        {
            try
            {
                _ = HandshakeAsync(await _socket.AcceptAsync(_stopSource.Token).ConfigureAwait(false));
            }
            catch (SocketException)
            {
                // Retry after a short pause: either the client has already disconnected, or the process has temporarily
                // run out of file descriptors.
                await Task.Delay(TimeSpan.FromMilliseconds(10)).ConfigureAwait(false);
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                break;
            }
        }

        _acceptQueue.Writer.TryComplete();
    }

    [SuppressMessage("Reliability", "CA2000", Justification = "The connection closes the stream, or else this method.")]
    private async Task HandshakeAsync(Socket socket)
    {
        var stream = new NetworkStream(socket, ownsSocket: true);
        var isReady = false;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(_stopSource.Token);
        deadline.CancelAfter(HandshakeLimiter.HandshakeTimeout);
        try
        {
            socket.NoDelay = true;
            using var slot = _handshakeLimiter.AcquireSlot(socket.RemoteEndPoint, stream.Dispose);
            var connection = await _runHandshake(stream, deadline.Token).ConfigureAwait(false);
            await _acceptQueue.Writer.WriteAsync(connection, deadline.Token).ConfigureAwait(false);
            isReady = true;
        }
        catch (Exception e) when (e is IOException or InvalidDataException or OperationCanceledException
            or SocketException or ObjectDisposedException or ChannelClosedException)
        {
            // The handshake failed. If the peer was rejected, the reason has already been sent to it and logged.
        }
        finally
        {
            if (!isReady)
            {
                await stream.DisposeAsync().ConfigureAwait(false);
            }
        }
    }
}
