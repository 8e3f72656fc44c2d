using Grpc.Core;
using Sched.Wire.Api;

namespace Sched.Sdk.Internal;

/// <summary>A message to write, and what to call after the write has succeeded or failed.</summary>
internal readonly record struct OutgoingMessage(
    V1.WorkerMessage Message, Action? Written = null, Action? Failed = null);

/// <summary>
/// One stream to one node. Reading and writing are separate loops, so responses are read even when the send buffer is
/// full.
/// </summary>
internal sealed class WorkerStream : IDisposable
{
    private readonly CancellationTokenSource _closed = new();
    private readonly AsyncDuplexStreamingCall<V1.WorkerMessage, V1.ServerMessage> _call;
    private readonly string _endpoint;
    private readonly SerialExecutor _executor;
    private readonly Func<OutgoingMessage?> _next;
    private bool _isWriting;

    /// <param name="next">Returns the next message to write; null if there is none.</param>
    /// <param name="unreachableLeader">See <see cref="NodeHeaders.UnreachableLeader"/>; null if there is none.</param>
    public WorkerStream(
        string endpoint, CallInvoker invoker, SerialExecutor executor, Func<OutgoingMessage?> next,
        string? unreachableLeader)
    {
        _endpoint = endpoint;
        _executor = executor;
        _next = next;
        Closed = _closed.Token;
        Metadata? headers = unreachableLeader is null ? null : [new(NodeHeaders.UnreachableLeader, unreachableLeader)];
        try
        {
            _call = new V1.WorkerService.WorkerServiceClient(invoker)
                .Work(new CallOptions(headers, cancellationToken: _closed.Token));
        }
        catch (RpcException error)
        {
            // The token file has never been readable.
            throw Errors.From(error, endpoint);
        }
    }

    /// <summary>Cancelled when the stream ends.</summary>
    public CancellationToken Closed { get; }

    /// <summary>True once the server's Welcome message has arrived.</summary>
    public bool IsOpen { get; set; }

    public bool IsKeepAliveDue { get; set; }

    /// <summary>The flow-control credit (slot count and prefetch size) that was last sent to the server.</summary>
    public (int Slots, int Prefetch) Credit { get; set; }

    /// <summary>True once the Goodbye message, which ends the stream, has been or is about to be written.</summary>
    public bool HasSentGoodbye { get; set; }

    /// <summary>
    /// Schedules the write loop; call this when there may be a message to send. The loop runs after the current task,
    /// so that all changes made by that task are batched together.
    /// </summary>
    public void Wake()
    {
        if (!_isWriting && !_closed.IsCancellationRequested)
        {
            _isWriting = true;
            _executor.Post(() => _ = WriteAllAsync());
        }
    }

    /// <summary>Reads until the stream ends. Throws if the stream failed or the server rejected it.</summary>
    public async Task ReadAllAsync(Action<V1.ServerMessage> receive)
    {
        try
        {
            while (await _call.ResponseStream.MoveNext(CancellationToken.None))
            {
                // The worker has closed this stream, so its remaining messages are outdated.
                if (_closed.IsCancellationRequested)
                {
                    return;
                }

                receive(_call.ResponseStream.Current);
            }
        }
        catch (RpcException error)
        {
            if (!_closed.IsCancellationRequested)
            {
                throw Errors.From(error, _endpoint);
            }
        }
        catch (OperationCanceledException)
        {
            // The worker closed the stream itself. Nothing else cancels the call's token.
        }
    }

    /// <summary>Ends the stream from this side.</summary>
    public void Abort() => _closed.Cancel();

    public void Dispose()
    {
        _closed.Cancel();
        _call.Dispose();
        _closed.Dispose();
    }

    private async Task WriteAllAsync()
    {
        while (!_closed.IsCancellationRequested && _next() is { } outgoing)
        {
            if (!await TryWriteAsync(outgoing.Message))
            {
                outgoing.Failed?.Invoke();
                break;
            }

            outgoing.Written?.Invoke();
        }

        _isWriting = false;
        if (HasSentGoodbye)
        {
            await TryCompleteAsync();
        }
    }

    private async Task<bool> TryWriteAsync(V1.WorkerMessage message)
    {
        try
        {
            await _call.RequestStream.WriteAsync(message);
            return true;
        }
        catch (Exception)
        {
            // The read loop reports the error. It can be of any type: the gRPC client lets the transport's exceptions
            // through when it flushes.
            return false;
        }
    }

    private async Task TryCompleteAsync()
    {
        try
        {
            await _call.RequestStream.CompleteAsync();
        }
        catch (Exception error) when (error is RpcException or InvalidOperationException or OperationCanceledException)
        {
            // The stream has ended already.
        }
    }
}
