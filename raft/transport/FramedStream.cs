namespace Sched.Raft;

/// <summary>Sends and receives whole messages over a connection.</summary>
/// <param name="stream">The connection. It is closed with this object.</param>
/// <param name="readTimeout">The timeout for receiving the rest of a message after its first bytes arrive.</param>
internal sealed class FramedStream(Stream stream, TimeSpan readTimeout) : IDisposable
{
    private volatile Stream _stream = stream;
    private volatile bool _isClosed;
    private readonly FrameReader _reader = new() { MaxMessageBytes = PeerHello.MaxMessageBytes };

    /// <summary>The message that <see cref="SendAsync"/> will send.</summary>
    public FrameWriter OutgoingFrame { get; } = new();

    /// <summary>The longest message that is accepted, in bytes.</summary>
    public int MaxMessageBytes
    {
        get => _reader.MaxMessageBytes;
        set => _reader.MaxMessageBytes = value;
    }

    /// <summary>The first byte of the last message that was sent.</summary>
    public byte LastSentMessageType { get; private set; }

    public ValueTask SendAsync(CancellationToken token)
    {
        LastSentMessageType = OutgoingFrame.MessageType;
        return _stream.WriteAsync(OutgoingFrame.CompleteFrame(), token);
    }

    /// <summary>
    /// Receives the next message, which is valid until the next call. Empty if the connection has closed.
    /// </summary>
    /// <exception cref="InvalidDataException">The bytes are not a message, or the message is incomplete.</exception>
    public async ValueTask<Memory<byte>> ReceiveAsync(CancellationToken token)
    {
        var count = await _stream.ReadAsync(_reader.UnfilledBuffer, token).ConfigureAwait(false);
        return count == 0 ? default
            : _reader.TryReadMessage(count, out var message) ? message
            : await ReceiveRemainderAsync(token).ConfigureAwait(false);
    }

    /// <summary>Switches to another connection. Call this only between messages.</summary>
    public void SwitchConnection(FramedStream next)
    {
        _stream.Dispose();
        _stream = next._stream;
        if (_isClosed)
        {
            next.Dispose();
        }
    }

    public void Dispose()
    {
        _isClosed = true;
        _stream.Dispose();
    }

    // Reads the rest of a partial message, with a timeout. Waiting longer is pointless, because the sender abandons its
    // request after the same timeout.
    private async ValueTask<Memory<byte>> ReceiveRemainderAsync(CancellationToken token)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(token);
        deadline.CancelAfter(readTimeout);
        Memory<byte> message;
        int count;
        do
        {
            count = await _stream.ReadAsync(_reader.UnfilledBuffer, deadline.Token).ConfigureAwait(false);
            if (count == 0)
            {
                throw new InvalidDataException("The connection closed in the middle of a message.");
            }
        }
        while (!_reader.TryReadMessage(count, out message));

        return message;
    }
}
