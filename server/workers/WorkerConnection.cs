using Grpc.Core;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Server.Auth;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Server.Workers;

/// <summary>
/// One worker's stream, from hello to close. Runs on the serial scheduler. Messages are written sequentially, in
/// creation order.
/// </summary>
internal sealed partial class WorkerConnection(
    Replica node,
    NodeStatus status,
    LeaderRoute route,
    ILoggerFactory loggers,
    IAsyncStreamReader<WorkerMessage> requests,
    IServerStreamWriter<Action<ProtobufOutput>> responses,
    ServerCallContext context,
    Func<long, bool> tryHold) : IWorkerSink
{
    // The maximum number of queued outgoing messages. Only a worker that sends requests without reading the responses
    // can reach this limit.
    private const int OutgoingMax = 4 * Limits.LeasesPerSession;

    // The number of bytes of unfinished requests that a stream may hold before they count against its client's memory
    // quota.
    private const int FreeBytes = 64 * 1024;

    // The estimated memory overhead of each request, and of each ack in it, in bytes.
    private const int BytesPerRequest = 256;

    // The node stops reading from the stream while more than this many acks are pending, so that a flood of invalid
    // acks cannot stall other workers. A well-behaved worker never reaches this limit.
    private const int AcksMax = 2 * Limits.LeasesPerSession;

    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan HelloTimeout = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = loggers.CreateLogger<WorkerConnection>();

    private readonly CancellationToken _cancelled = context.CancellationToken;

    // The messages waiting to be written, each with the size of its request. That size counts against the client's
    // quota until the message is written.
    private readonly Queue<(Action<ProtobufOutput> Write, long Request)> _outgoing = new();
    private readonly TaskCompletionSource _ended = new();
    private Task _writing = Task.CompletedTask;
    private SessionConnection? _session;
    private long _epochUnixMs;
    private bool _readsColumns;
    private long _waiting;
    private long _unread;
    private int _acks;
    private TaskCompletionSource _hasCapacity = new();
    private bool _isWelcomed;
    private bool _isOver;

    public async Task ServeAsync()
    {
        _session = await OpenAsync();
        try
        {
            Welcome(_session);
            _ = ReadAllAsync(_session);
            await _ended.Task;
        }
        finally
        {
            _session.Disconnected();
            await Task.WhenAny(_writing, Task.Delay(DrainTimeout, node.Time));
            _isOver = true;
            _outgoing.Clear();
            TryHold(unread: -_unread);
        }
    }

    /// <summary>Closes the stream because the node is shutting down. The session continues on another node.</summary>
    public void Stop() => _ended.TrySetException(ApiErrors.Stopping().ToException());

    public void Deliver(DeliveredBlock block) =>
        Send(output => LeaseMessage.Write(output, block, _epochUnixMs, node.Zones, _readsColumns));

    public void Notify(IReadOnlyList<Engine.LeaseNotice> notices) => Send(WorkerMapper.Of(notices));

    public void Recall(IReadOnlyList<string> queues) =>
        Send(new ServerMessage { Recall = new Recall { Queues = { queues } } });

    public void Drain() => Send(new ServerMessage { Drain = new Drain() });

    public void OnClosed(string reason)
    {
        switch (reason)
        {
            case DisconnectReason.SessionExpired:
                Send(new ServerMessage { Ended = new SessionEnded { Reason = reason } });
                _ended.TrySetResult();
                break;
            case DisconnectReason.NotLeader:
                _ended.TrySetException(route.NotLeader().ToException());
                break;
            default:
                _ended.TrySetResult();
                break;
        }
    }

    private async Task<SessionConnection> OpenAsync()
    {
        var hello = await HelloAsync();
        if (WorkerMapper.ErrorOf(hello) is { } error)
        {
            throw error.ToException();
        }

        ApiErrors.ThrowIf(ErrorOf(hello));
        _readsColumns = hello.ReadsColumns;

        // During an election, wait for the result. That is faster than having the worker try the other nodes.
        if (!route.IsLocal && (await route.WaitAsync(_cancelled) is not null || !route.IsLocal))
        {
            throw route.NotLeader().ToException();
        }

        _epochUnixMs = await node.EpochUnixMsAsync(_cancelled);
        try
        {
            var http = context.GetHttpContext();
            var known = WorkerMapper.Of(hello) with { Address = CallerHeaders.NameOf(http.Connection.RemoteIpAddress) };
            return await node.Runtime.OpenWorkerAsync(CallerHeaders.ClientOf(http), known, this);
        }
        catch (SessionRejectedException e)
        {
            throw node.ErrorOf(e, RequestDefaults.Namespace(hello.Namespace), string.Join(", ", hello.Queues))
                .ToException();
        }
    }

    private ApiError? ErrorOf(Hello hello)
    {
        var caller = Caller.Of(context);
        var (space, principal) = (MethodPermissions.NamespaceOf(hello, caller.Principal), caller.Principal);
        return MethodPermissions.Check(MethodPermissions.Working, principal, space)
            ?? hello.Queues.Select(queue => (Space: space, Queue: queue)).Concat(QueuesOf(hello.ResumeSession))
                .Where(wanted => !principal.MayTakeFrom(wanted.Space, wanted.Queue))
                .Select(wanted => AuthErrors.NotYourQueue(principal.Name, wanted.Space, wanted.Queue)).FirstOrDefault();
    }

    // Returns the queues of the session being resumed. They must be authorized too, because a resumed session keeps its
    // queues whatever the hello message says.
    private (string Space, string Queue)[] QueuesOf(string session) =>
        SessionIds.TryParse(session, out var id) ? node.QueuesOf(id) : [];

    private async Task<Hello> HelloAsync()
    {
        try
        {
            if (await requests.MoveNext(_cancelled).WaitAsync(HelloTimeout, node.Time)
                && requests.Current.Hello is { } hello)
            {
                return hello;
            }
        }
        catch (TimeoutException)
        {
            // Return a retryable error, because the worker may have been suspended. An invalid-message error would make
            // it exit.
            throw ApiErrors.NotReading($"No hello received within {HelloTimeout.TotalSeconds} s.").ToException();
        }

        throw ApiErrors.InvalidField("kind", "the first message must be a hello.").ToException();
    }

    // Leases may have been queued while the session was opened, but the welcome message must come first.
    private void Welcome(SessionConnection session)
    {
        var waiting = _outgoing.ToArray();
        _outgoing.Clear();
        var welcome = new ServerMessage
        {
            Welcome = new Welcome
            {
                Session = session.Id,
                TtlMs = session.TtlMs,
                Resumed = session.Resumed,
                LostTokens = { session.LostTokens },
            },
        };
        _outgoing.Enqueue((output => output.Write(welcome), 0));
        foreach (var message in waiting)
        {
            _outgoing.Enqueue(message);
        }

        _isWelcomed = true;
        _writing = WriteAllAsync();
    }

    private void Send(ServerMessage message, long request = 0) => Send(output => output.Write(message), request);

    private void Send(Action<ProtobufOutput> message, long request = 0)
    {
        if (_outgoing.Count >= OutgoingMax)
        {
            Drop($"{_outgoing.Count} messages are waiting for the worker to read them.");
            return;
        }

        _outgoing.Enqueue((message, request));
        TryHold(unread: request);
        if (_isWelcomed && _writing.IsCompleted)
        {
            _writing = WriteAllAsync();
        }
    }

    private async Task WriteAllAsync()
    {
        try
        {
            while (_outgoing.TryDequeue(out var message))
            {
                await WriteAsync(message.Write);
                TryHold(unread: _isOver ? 0 : -message.Request);
            }
        }
        catch (TimeoutException)
        {
            Drop($"The worker has not read any messages for {_session!.TtlMs} ms.");
        }
        catch (Exception e)
        {
            // The connection is gone. The session waits for a reconnect.
            _outgoing.Clear();
            _ended.TrySetException(e);
        }
    }

    // Writes a message. Times out after the session TTL, because a worker that has read nothing for that long considers
    // its leases lost.
    private async Task WriteAsync(Action<ProtobufOutput> message)
    {
        var write = responses.WriteAsync(message, _cancelled);
        if (!write.IsCompleted)
        {
            write = write.WaitAsync(TimeSpan.FromMilliseconds(_session!.TtlMs), node.Time);
        }

        await write;
    }

    // Closes the stream of a worker that is not reading or has too many pending requests. The stream is also aborted,
    // because the error status would be stuck behind the queued messages.
    private void Drop(string why)
    {
        if (_ended.TrySetException(ApiErrors.NotReading(why).ToException()))
        {
            Log.Dropped(_logger, _session!.DisplayId, why);
            _outgoing.Clear();
            Streams.Abort(context);
        }
    }

    private async Task ReadAllAsync(SessionConnection session)
    {
        try
        {
            while (await requests.MoveNext(_cancelled))
            {
                Take(session, requests.Current);
                while (_acks > AcksMax)
                {
                    await (_hasCapacity = new TaskCompletionSource()).Task.WaitAsync(_cancelled);
                }
            }

            _ended.TrySetResult();
        }
        catch (Exception e)
        {
            _ended.TrySetException(e);
        }
    }

    private void Take(SessionConnection session, WorkerMessage message)
    {
        switch (message.KindCase)
        {
            case WorkerMessage.KindOneofCase.Credit:
                Take(session, message.Credit);
                break;
            case WorkerMessage.KindOneofCase.KeepAlive:
                _ = RunAsync(message, bytes => KeepAliveAsync(session, message.KeepAlive, bytes));
                break;
            case WorkerMessage.KindOneofCase.Started:
                Take(session, message.Started);
                break;
            case WorkerMessage.KindOneofCase.Ack:
                _ = RunAsync(message, bytes => AckAsync(session, message.Ack, bytes));
                break;
            case WorkerMessage.KindOneofCase.Release:
                _ = RunAsync(message, _ => ReleaseAsync(session, message.Release));
                break;
            case WorkerMessage.KindOneofCase.Progress:
                Take(session, message.Progress);
                break;
            case WorkerMessage.KindOneofCase.Goodbye:
                _ = RunAsync(message, _ => session.GoodbyeAsync());
                break;
            default:
                throw ApiErrors.InvalidField("kind", "unknown message kind, or a second hello.").ToException();
        }
    }

    private static void Take(SessionConnection session, Credit credit)
    {
        if (WorkerMapper.ErrorOf(credit) is { } error)
        {
            throw error.ToException();
        }

        session.Credit(credit.Slots, credit.Prefetch, WorkerMapper.BytesOf(credit));
    }

    private static void Take(SessionConnection session, Started started)
    {
        if (WorkerMapper.ErrorOf(started) is { } error)
        {
            throw error.ToException();
        }

        session.Started(started.Tokens);
    }

    private static void Take(SessionConnection session, Progress progress)
    {
        if (WorkerMapper.ErrorOf(progress) is { } error)
        {
            throw error.ToException();
        }

        session.Report(new FencingToken(progress.FencingToken), progress.Percent, progress.Note);
    }

    // Processes a worker's request. Any error closes the stream, after which the worker reconnects and resends its
    // unacknowledged requests.
    private async Task RunAsync(WorkerMessage request, Func<long, Task> work)
    {
        var items = 1 + (request.Ack?.Items.Count ?? 0) + (request.Release?.Items.Count ?? 0);
        var bytes = request.CalculateSize() + ((long)BytesPerRequest * items);
        _acks += items;
        if (!TryHold(waiting: bytes))
        {
            TryHold(waiting: -bytes);
            Drop("This client's workers have too many pending requests.");
            return;
        }

        try
        {
            await work(bytes);
        }
        catch (NotLeaderException)
        {
            _ended.TrySetException(route.NotLeader().ToException());
        }
        catch (Exception e)
        {
            _ended.TrySetException(e);
        }
        finally
        {
            TryHold(waiting: -bytes);
            _acks -= items;
            _hasCapacity.TrySetResult();
        }
    }

    // Adjusts the memory charged to the client for uncommitted requests and unread responses. Returns false if the
    // client exceeds its quota. Uncommitted requests stay charged after the stream closes, so reconnecting does not
    // evade the quota.
    private bool TryHold(long waiting = 0, long unread = 0)
    {
        (_waiting, _unread) = (_waiting + waiting, _unread + unread);
        var all = _waiting + _unread;
        return tryHold(_isOver || all > FreeBytes ? all : 0);
    }

    private async Task KeepAliveAsync(SessionConnection session, KeepAlive keepAlive, long bytes)
    {
        await session.KeepAlive();
        Send(new ServerMessage { KeepAlive = new KeepAliveAck { Sequence = keepAlive.Sequence } }, bytes);
    }

    private static async Task ReleaseAsync(SessionConnection session, Release release)
    {
        ApiErrors.ThrowIf(WorkerMapper.ErrorOf(release));
        long[] started = [.. release.Items.Where(static item => item.Started).Select(static item => item.FencingToken)];
        await session.ReleaseAsync(WorkerMapper.RunsOf(release), started, release.Prefetched);
    }

    private async Task AckAsync(SessionConnection session, AckBlock ack, long bytes)
    {
        ApiErrors.ThrowIf(WorkerMapper.ErrorOf(ack));
        var items = WorkerMapper.ItemsOf(ack, node.Runtime.NumberOf);
        var outcome = await session.AckAsync(
            new FencingToken((long)ack.FirstToken), ack.Count, ack.Succeeded.Memory, items, ack.MeanRunUs);
        var rejected = outcome.Rejected.Select(static each => each.Token).ToHashSet();
        node.Returned.Record([.. items.Where(item => !rejected.Contains(item.Token))]);
        status.CountLostLeases(outcome.Rejected.Count(static rejection => rejection.Code == ResultCode.LeaseLost));
        Send(WorkerMapper.Of(outcome, ack.Sequence), bytes);
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "The stream of worker session {Session} was closed. {Why}")]
        public static partial void Dropped(ILogger logger, string session, string why);
    }
}
