using Grpc.Core;
using Sched.V1;

namespace Sched.Tests.Fakes;

/// <summary>The server's side of a worker's stream, controlled by a test.</summary>
internal sealed class FakeWorkerStream : IClientStreamWriter<WorkerMessage>, IAsyncStreamReader<ServerMessage>
{
    private readonly Queue<ServerMessage> _toWorker = new();
    private readonly ReceivedQueue<WorkerMessage> _fromWorker;
    private TaskCompletionSource _hasMore = new();
    private TaskCompletionSource? _heldWrites;
    private RpcException? _error;

    public FakeWorkerStream(PumpedScheduler pump, string endpoint, CancellationToken cancelled)
    {
        Endpoint = endpoint;
        _fromWorker = new ReceivedQueue<WorkerMessage>(pump);
        cancelled.Register(() =>
        {
            IsAborted = true;
            Break(new RpcException(new Status(StatusCode.Cancelled, "Cancelled by the caller.")));
        });
    }

    public string Endpoint { get; }

    /// <summary>True when the worker has closed its side of the stream.</summary>
    public bool IsCompleted { get; private set; }

    /// <summary>True when the worker has aborted the stream.</summary>
    public bool IsAborted { get; private set; }

    public bool IsEnded { get; private set; }

    /// <summary>If true, keep-alives are acknowledged automatically.</summary>
    public bool AcknowledgesKeepAlives { get; set; }

    public ServerMessage Current { get; private set; } = new();

    public WriteOptions? WriteOptions { get; set; }

    /// <summary>Returns the next message of one of these kinds, and skips the messages before it.</summary>
    public WorkerMessage Next(params WorkerMessage.KindOneofCase[] kinds)
    {
        while (true)
        {
            var message = _fromWorker.Next();
            if (kinds.Contains(message.KindCase))
            {
                return message;
            }
        }
    }

    /// <summary>Like <see cref="Next"/>, for a message that the worker sends only after real I/O.</summary>
    public WorkerMessage WaitForNext(WorkerMessage.KindOneofCase kind)
    {
        while (true)
        {
            SpinWait.SpinUntil(() => _fromWorker.HasNext, TimeSpan.FromSeconds(30));
            var message = _fromWorker.Next();
            if (message.KindCase == kind)
            {
                return message;
            }
        }
    }

    /// <summary>Returns whether a message of this kind has arrived, and skips the messages before it.</summary>
    public bool HasNext(WorkerMessage.KindOneofCase kind)
    {
        while (_fromWorker.HasNext)
        {
            if (_fromWorker.Next().KindCase == kind)
            {
                return true;
            }
        }

        return false;
    }

    public void Send(ServerMessage message)
    {
        _toWorker.Enqueue(message);
        _hasMore.TrySetResult();
    }

    /// <summary>
    /// Waits for the hello and replies with a welcome. The session is resumed if the hello requests it.
    /// </summary>
    public Hello Welcome(string session = "s-1", params long[] lost)
    {
        var hello = Next(WorkerMessage.KindOneofCase.Hello).Hello;
        Send(new ServerMessage
        {
            Welcome = new Welcome
            {
                Session = session,
                TtlMs = 15_000,
                Resumed = hello.ResumeSession == session,
                LostTokens = { lost },
            },
        });
        return hello;
    }

    /// <summary>Accepts all acks in a block except those listed as rejected.</summary>
    public void Answer(AckBlock block, params RejectedAck[] rejected) =>
        Send(new ServerMessage { Acked = new AckResult { Sequence = block.Sequence, Rejected = { rejected } } });

    /// <summary>Ends the stream normally.</summary>
    public void End()
    {
        IsEnded = true;
        _hasMore.TrySetResult();
    }

    /// <summary>Ends both directions of the stream with an error.</summary>
    public void Break(RpcException error)
    {
        _error ??= error;
        End();
    }

    /// <summary>Keeps the worker's writes pending, although its messages are still delivered.</summary>
    public void HoldWrites() => _heldWrites = new TaskCompletionSource();

    public void ReleaseWrites()
    {
        var held = _heldWrites!;
        _heldWrites = null;
        held.SetResult();
    }

    /// <summary>Fails the pending write.</summary>
    public void FailWrites(Exception error) => _heldWrites!.SetException(error);

    public Task WriteAsync(WorkerMessage message)
    {
        if (_error is not null)
        {
            return Task.FromException(new RpcException(new Status(StatusCode.Unavailable, "Broken.")));
        }

        if (AcknowledgesKeepAlives && message.KeepAlive is { } sign)
        {
            Send(new ServerMessage { KeepAlive = new KeepAliveAck { Sequence = sign.Sequence } });
        }

        _fromWorker.Add(message.Clone());
        return _heldWrites?.Task ?? Task.CompletedTask;
    }

    public Task CompleteAsync()
    {
        IsCompleted = true;
        return Task.CompletedTask;
    }

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        while (_toWorker.Count == 0 && !IsEnded)
        {
            await _hasMore.Task;
            _hasMore = new TaskCompletionSource();
        }

        if (_toWorker.TryDequeue(out var message))
        {
            Current = message;
            return true;
        }

        return _error is null ? false : throw _error;
    }
}
