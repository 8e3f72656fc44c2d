using System.Buffers.Binary;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Sched.Server.Http;

/// <summary>
/// Passes a connection's output through, and reports when an HTTP/2 response has been sent. The web server does not: it
/// keeps a finished request in memory for as long as the client's flow control holds back the rest of the response.
/// </summary>
internal sealed class ConnectionWriter(IDuplexPipe transport, Action abort, TimeProvider time) : PipeWriter, IDuplexPipe
{
    // See RFC 9113, sections 4.1 and 6.
    private const int FrameHeaderBytes = 9;
    private const byte DataFrame = 0;
    private const byte HeadersFrame = 1;
    private const byte ResetFrame = 3;
    private const byte EndStreamFlag = 1;

    // A client that does not read its socket blocks all of its streams, and resetting them frees nothing. It gets as
    // long as a client that does not answer pings.
    private static readonly TimeSpan Http2FlushTimeout = TimeSpan.FromSeconds(20);

    private readonly PipeWriter _output = transport.Output;

    // Guards the two fields below.
    private readonly Lock _streamsLock = new();
    private readonly Dictionary<int, TaskCompletionSource> _endByStreamId = [];
    private bool _isClosed;

    // The web server writes from one thread at a time.
    private readonly byte[] _frameHeader = new byte[FrameHeaderBytes];
    private int _frameHeaderLength;
    private int _remainingPayloadBytes;
    private bool? _isHttp2;
    private Memory<byte> _buffer;

    private volatile bool _isBlocked;
    private int _overQuotaResponses;

    public PipeReader Input => transport.Input;

    public PipeWriter Output => this;

    /// <summary>Whether an HTTP/2 connection is waiting for the client to read its socket.</summary>
    public bool IsBlocked => _isBlocked;

    public override bool CanGetUnflushedBytes => _output.CanGetUnflushedBytes;

    public override long UnflushedBytes => _output.UnflushedBytes;

    /// <summary>Adds the writer to a listener's connections. Call it after TLS has been added.</summary>
    public static void ConfigureListener(ListenOptions options, TimeProvider time) =>
        options.Use(next => connection => ServeAsync(connection, next, time));

    /// <summary>Completes when the stream's last frame has been written, or the connection has closed.</summary>
    public Task WatchStreamAsync(int streamId)
    {
        // The web server holds its write lock when the task completes.
        var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_streamsLock)
        {
            return !_isClosed && _endByStreamId.TryAdd(streamId, end) ? end.Task : Task.CompletedTask;
        }
    }

    /// <summary>Completes the task from <see cref="WatchStreamAsync"/>, if it is still pending.</summary>
    public void EndStream(int streamId)
    {
        lock (_streamsLock)
        {
            if (_endByStreamId.Remove(streamId, out var end))
            {
                end.SetResult();
            }
        }
    }

    /// <summary>Changes the number of waiting responses that no quota covers, and returns the new number.</summary>
    public int AddOverQuotaResponses(int count) => Interlocked.Add(ref _overQuotaResponses, count);

    /// <summary>Closes the connection immediately.</summary>
    public void Abort() => abort();

    public override Memory<byte> GetMemory(int sizeHint = 0) => _buffer = _output.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes)
    {
        // An HTTP/2 server starts with the length of a short frame, and an HTTP/1.1 server with a letter.
        if (bytes > 0 && (_isHttp2 ??= _buffer.Span[0] == 0))
        {
            ScanFrames(_buffer.Span[..bytes]);
            _buffer = _buffer[bytes..];
        }

        _output.Advance(bytes);
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        var flushing = _output.FlushAsync(cancellationToken);
        return flushing.IsCompleted || _isHttp2 != true ? flushing : AwaitFlushAsync(flushing);
    }

    public override void CancelPendingFlush() => _output.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => _output.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => _output.CompleteAsync(exception);

    private static async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next, TimeProvider time)
    {
        var original = connection.Transport;
        var writer = new ConnectionWriter(original, connection.Abort, time);
        using var closed = connection.ConnectionClosed.Register(writer.EndAllStreams);
        connection.Features.Set(writer);
        connection.Transport = writer;
        try
        {
            await next(connection);
        }
        finally
        {
            connection.Transport = original;
        }
    }

    private async ValueTask<FlushResult> AwaitFlushAsync(ValueTask<FlushResult> flushing)
    {
        using var timeout = new CancellationTokenSource(Http2FlushTimeout, time);
        using var unread = timeout.Token.Register(abort);
        _isBlocked = true;
        try
        {
            return await flushing;
        }
        finally
        {
            _isBlocked = false;
        }
    }

    private void ScanFrames(ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length > _remainingPayloadBytes)
        {
            bytes = bytes[_remainingPayloadBytes..];
            var count = Math.Min(FrameHeaderBytes - _frameHeaderLength, bytes.Length);
            bytes[..count].CopyTo(_frameHeader.AsSpan(_frameHeaderLength));
            bytes = bytes[count..];
            _frameHeaderLength = (_frameHeaderLength + count) % FrameHeaderBytes;
            _remainingPayloadBytes = _frameHeaderLength == 0 ? HandleFrameHeader() : 0;
        }

        _remainingPayloadBytes -= bytes.Length;
    }

    // Returns the length of the frame's payload.
    private int HandleFrameHeader()
    {
        var (type, flags) = (_frameHeader[3], _frameHeader[4]);
        if (type == ResetFrame || (type is DataFrame or HeadersFrame && (flags & EndStreamFlag) != 0))
        {
            EndStream(BinaryPrimitives.ReadInt32BigEndian(_frameHeader.AsSpan(5)));
        }

        return BinaryPrimitives.ReadInt32BigEndian(_frameHeader) >>> 8;
    }

    private void EndAllStreams()
    {
        lock (_streamsLock)
        {
            _isClosed = true;
            foreach (var end in _endByStreamId.Values)
            {
                end.SetResult();
            }

            _endByStreamId.Clear();
        }
    }
}
