using System.Net.Security;
using System.Net.Sockets;
using Sched.Raft;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>A connection to a node's Raft port. The test can send any bytes.</summary>
internal sealed class FakeConnection : IDisposable
{
    private readonly TcpClient _client = new() { NoDelay = true };
    private Stream _stream = Stream.Null;
    private FramedStream _frames = null!;

    private FakeConnection()
    {
    }

    /// <param name="node">Address of the node.</param>
    /// <param name="tls">The TLS keys; null for plain text.</param>
    public static async Task<FakeConnection> OpenAsync(ClusterMember node, PeerTls? tls = null)
    {
        var connection = new FakeConnection();
        await connection._client.ConnectAsync(node.RaftEndPoint, TestContext.Current.CancellationToken);
        connection._stream = connection._client.GetStream();
        if (tls is not null)
        {
            // This client accepts any certificate.
            var options = tls.CreateClientOptions();
            options.RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null;
            var secure = new SslStream(connection._stream);
            await secure.AuthenticateAsClientAsync(options, TestContext.Current.CancellationToken);
            connection._stream = secure;
        }

        connection._frames = new FramedStream(connection._stream, TimeSpan.FromSeconds(10))
        {
            MaxMessageBytes = PeerConnection.MaxMessageBytes,
        };
        return connection;
    }

    /// <summary>Frames a message for the wire.</summary>
    public static byte[] FrameOf(byte[] message)
    {
        var writer = new FrameWriter();
        writer.Write(message);
        return writer.CompleteFrame().ToArray();
    }

    public ValueTask SendAsync(ReadOnlyMemory<byte> bytes) =>
        _stream.WriteAsync(bytes, TestContext.Current.CancellationToken);

    /// <summary>Receives the node's next message; empty if the node has closed the connection.</summary>
    public async Task<byte[]> ReceiveAsync()
    {
        try
        {
            return (await _frames.ReceiveAsync(TestContext.Current.CancellationToken)).ToArray();
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            return [];
        }
    }

    public async Task<byte[]> AskAsync(byte[] message)
    {
        await SendAsync(FrameOf(message));
        return await ReceiveAsync();
    }

    /// <summary>Half-closes the connection. The node can still respond.</summary>
    public void EndSending() => _client.Client.Shutdown(SocketShutdown.Send);

    public void Dispose()
    {
        _frames.Dispose();
        _stream.Dispose();
        _client.Dispose();
    }
}
