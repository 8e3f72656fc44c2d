using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>An HTTP/2 connection on which a test writes each frame. It never sends WINDOW_UPDATE.</summary>
internal sealed class RawHttp2 : IDisposable
{
    public const byte Data = 0;
    public const byte Headers = 1;
    public const byte Reset = 3;
    private const byte Settings = 4;
    private const byte Ping = 6;
    private const byte EndHeaders = 4;
    private const byte EndStream = 1;
    private const int FrameBytes = 16 * 1024;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly TcpClient _client = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static async Task<RawHttp2> ConnectAsync(string address)
    {
        var raw = new RawHttp2();
        await raw._client.ConnectAsync(IPEndPoint.Parse(address), Token);
        await raw._client.GetStream().WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray(), Token);
        await raw.WriteAsync(Settings, 0, 0, []);
        return raw;
    }

    /// <summary>Sets the initial flow control window of streams to 0, so that the server can send no data.</summary>
    public Task CloseWindowsAsync() => WriteAsync(Settings, 0, 0, [0, 4, 0, 0, 0, 0]);

    /// <summary>Sends the headers of an RPC, without a request message.</summary>
    public Task CallAsync(int stream, string method, string encoding = "identity") => WriteAsync(
        Headers, EndHeaders, stream,
        [
            .. Request("POST", $"/sched.v1.{method}"), .. Field("content-type", "application/grpc"),
            .. Field("te", "trailers"), .. Field("grpc-encoding", encoding),
        ]);

    /// <summary>Sends a GET request.</summary>
    public Task GetAsync(int stream, string path) =>
        WriteAsync(Headers, EndHeaders | EndStream, stream, Request("GET", path));

    /// <summary>Sends the headers of a request whose body has no length, and leaves the stream open.</summary>
    public Task OpenAsync(int stream, string verb, string path, params (string Name, string Value)[] headers) =>
        WriteAsync(
            Headers, EndHeaders, stream,
            [.. Request(verb, path), .. headers.SelectMany(static header => Field(header.Name, header.Value))]);

    /// <summary>Sends a gRPC message as DATA frames.</summary>
    /// <param name="isLast">Whether to end the stream.</param>
    /// <param name="isCompressed">Whether to set the compressed flag.</param>
    public async Task SendAsync(int stream, byte[] message, bool isLast = false, bool isCompressed = false)
    {
        byte[] all = [isCompressed ? (byte)1 : (byte)0, 0, 0, 0, 0, .. message];
        BinaryPrimitives.WriteInt32BigEndian(all.AsSpan(1), message.Length);
        for (var sent = 0; sent < all.Length; sent += FrameBytes)
        {
            var next = Math.Min(all.Length, sent + FrameBytes);
            await WriteAsync(Data, isLast && next == all.Length ? EndStream : (byte)0, stream, all[sent..next]);
        }
    }

    public async Task WriteAsync(byte type, byte flags, int stream, byte[] content)
    {
        var frame = new byte[9 + content.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, content.Length << 8);
        (frame[3], frame[4]) = (type, flags);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), stream);
        content.CopyTo(frame, 9);
        await _client.GetStream().WriteAsync(frame, Token);
    }

    /// <summary>Reads until a frame of this type arrives, and returns its payload.</summary>
    public async Task<byte[]> ReadAsync(byte type)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Token);
        limit.CancelAfter(Timeout);
        var head = new byte[9];
        while (true)
        {
            await _client.GetStream().ReadExactlyAsync(head, limit.Token);
            var content = new byte[BinaryPrimitives.ReadInt32BigEndian(head) >> 8];
            await _client.GetStream().ReadExactlyAsync(content, limit.Token);
            if (head[3] == Ping && head[4] == 0)
            {
                await WriteAsync(Ping, 1, 0, content);
            }

            if (head[3] == type)
            {
                return content;
            }
        }
    }

    public void Dispose() => _client.Dispose();

    private static byte[] Request(string verb, string path) =>
    [
        .. Field(":method", verb), .. Field(":scheme", "http"), .. Field(":path", path),
        .. Field(":authority", "127.0.0.1"),
    ];

    // An HPACK literal field without indexing.
    private static byte[] Field(string name, string value) =>
        [0, (byte)name.Length, .. Encoding.ASCII.GetBytes(name), (byte)value.Length, .. Encoding.ASCII.GetBytes(value)];
}
