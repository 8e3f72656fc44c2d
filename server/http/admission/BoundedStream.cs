using Grpc.Core;

namespace Sched.Server.Http;

/// <summary>
/// Closes both directions of a stream when its RPC completes. The HTTP library reuses stream objects, so a late read or
/// write would hit another caller's stream.
/// </summary>
internal sealed class BoundedStream<TRequest, TResponse>(
    IAsyncStreamReader<TRequest> requests, IServerStreamWriter<TResponse> responses, ServerCallContext context)
    : IAsyncStreamReader<TRequest>, IServerStreamWriter<TResponse>
{
    // Guards the fields below, because the RPC can end on another thread while its handler is running.
    private readonly Lock _closeLock = new();
    private Task _pendingRead = Task.CompletedTask;
    private Task _pendingWrite = Task.CompletedTask;
    private bool _isClosed;

    public TRequest Current => requests.Current;

    public WriteOptions? WriteOptions
    {
        get => responses.WriteOptions;
        set => responses.WriteOptions = value;
    }

    public Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        lock (_closeLock)
        {
            ThrowIfClosed();
            var reading = requests.MoveNext(cancellationToken);
            _pendingRead = reading;
            return reading;
        }
    }

    public Task WriteAsync(TResponse message) => WriteAsync(message, CancellationToken.None);

    public Task WriteAsync(TResponse message, CancellationToken cancellationToken)
    {
        lock (_closeLock)
        {
            ThrowIfClosed();
            _pendingWrite = responses.WriteAsync(message, cancellationToken);
            return _pendingWrite;
        }
    }

    /// <summary>
    /// Closes the stream and waits for pending reads and writes. If the client is not accepting a write, the stream is
    /// aborted.
    /// </summary>
    public async Task CloseAsync()
    {
        lock (_closeLock)
        {
            _isClosed = true;
        }

        if (!_pendingWrite.IsCompleted)
        {
            Streams.Abort(context);
        }
        else if (!_pendingRead.IsCompleted)
        {
            Streams.CancelRead(context);
        }

        await Task.WhenAny(_pendingWrite);
        await Task.WhenAny(_pendingRead);
    }

    private void ThrowIfClosed() => ObjectDisposedException.ThrowIf(_isClosed, this);
}
