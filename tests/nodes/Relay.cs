using System.Net;
using System.Net.Sockets;

namespace Sched.Tests.Nodes;

/// <summary>A TCP proxy in front of a node that can throttle, delay or drop traffic.</summary>
internal sealed class Relay : IDisposable
{
    // Small enough that a sender that dies mid-transfer still holds most of a large message. A smaller buffer would
    // make the kernel stall waiting for more bytes.
    private const int BufferBytes = 32 << 10;

    private static readonly TimeProvider Time = TimeProvider.System;
    private static readonly TimeSpan BlockedInterval = TimeSpan.FromMilliseconds(50);

    private readonly TcpListener _listener;
    private readonly CancellationTokenSource _stopping = new();

    // Guards _freeAt, the time when the link is next free.
    private readonly Lock _lineLock = new();
    private TimeSpan _freeAt;
    private TaskCompletionSource _cut = new();
    private int _silentConnections;

    /// <param name="at">The address that the other nodes connect to.</param>
    /// <param name="node">The address on which the node listens.</param>
    public Relay(IPEndPoint at, IPEndPoint node)
    {
        (_listener, Node) = (new TcpListener(at), node);
        _listener.Server.ReceiveBufferSize = BufferBytes;
        _listener.Start();
        _ = AcceptAsync();
    }

    /// <summary>The address on which the relay listens.</summary>
    public EndPoint Address => _listener.LocalEndpoint;

    /// <summary>If set, a connection is dropped instead of passing on a chunk with these bytes to the node.</summary>
    public byte[]? CutAt { get; init; }

    /// <summary>The node that receives new connections.</summary>
    public IPEndPoint Node { get; set; }

    /// <summary>The bandwidth to the node in bytes per second; 0 for unlimited.</summary>
    public int BytesPerSecond { get; set; }

    /// <summary>Delays a random one in N chunks, which also holds up the chunks behind it; 0 disables delays.</summary>
    public int LateOneIn { get; set; }

    /// <summary>How long a chunk is delayed.</summary>
    public TimeSpan Lateness { get; set; }

    /// <summary>Whether to hold back the traffic of the connection from this source port, like a partition.</summary>
    public Func<int, bool> IsBlocked { get; init; } = static _ => false;

    /// <summary>How many of the next connections are accepted but never get a response.</summary>
    public int SilentConnections
    {
        get => Volatile.Read(ref _silentConnections);
        set => Volatile.Write(ref _silentConnections, value);
    }

    /// <summary>Drops all connections, simulating a power loss. New connections are still accepted.</summary>
    public void Cut() => Interlocked.Exchange(ref _cut, new TaskCompletionSource()).SetResult();

    public void Dispose()
    {
        Cut();
        _stopping.Cancel();
        _listener.Dispose();
        _stopping.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                _ = JoinAsync(await _listener.AcceptTcpClientAsync(_stopping.Token));
            }
            catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    private async Task JoinAsync(TcpClient client)
    {
        using var from = client;
        using var to = new TcpClient { NoDelay = true, SendBufferSize = BufferBytes };
        from.NoDelay = true;
        var (cut, port) = (_cut.Task, ((IPEndPoint)from.Client.RemoteEndPoint!).Port);
        if (SilentConnections > 0 && Interlocked.Decrement(ref _silentConnections) >= 0)
        {
            await cut;
            return;
        }

        try
        {
            await to.ConnectAsync(Node, _stopping.Token);
            await Task.WhenAny(
                cut,
                CopyAsync(from.GetStream(), to.GetStream(), port, isToNode: true),
                CopyAsync(to.GetStream(), from.GetStream(), port, isToNode: false));

            // The node sees a graceful close, possibly in the middle of a message.
            to.Client.Shutdown(SocketShutdown.Send);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or SocketException)
        {
            // The node is not running.
        }
    }

    private async Task CopyAsync(NetworkStream from, NetworkStream to, int port, bool isToNode)
    {
        var buffer = new byte[BufferBytes];
        while (await from.ReadAsync(buffer, _stopping.Token) is > 0 and var read)
        {
            if (isToNode && CutAt is not null && buffer.AsSpan(0, read).IndexOf(CutAt) >= 0)
            {
                return;
            }

            while (IsBlocked(port))
            {
                await Task.Delay(BlockedInterval, Time, _stopping.Token);
            }

            if (isToNode && BytesPerSecond > 0)
            {
                await PassAsync(read);
            }

            if (LateOneIn > 0 && Random.Shared.Next(LateOneIn) == 0)
            {
                await Task.Delay(Lateness, Time, _stopping.Token);
            }

            await to.WriteAsync(buffer.AsMemory(0, read), _stopping.Token);
        }
    }

    // Throttles to the configured bandwidth, which all connections share.
    private async Task PassAsync(int bytes)
    {
        TimeSpan wait;
        lock (_lineLock)
        {
            var now = Time.GetElapsedTime(0);
            _freeAt = (_freeAt > now ? _freeAt : now) + TimeSpan.FromSeconds((double)bytes / BytesPerSecond);
            wait = _freeAt - now;
        }

        // Skip short waits, because timers are too coarse for them. The skipped time is added to the wait for the next
        // chunk.
        if (wait > TimeSpan.FromMilliseconds(5))
        {
            await Task.Delay(wait, Time, _stopping.Token);
        }
    }
}
