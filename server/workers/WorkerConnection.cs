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
    LeaderRouter route,
    ILoggerFactory loggers,
    IAsyncStreamReader<WorkerMessage> requests,
    IServerStreamWriter<Action<ProtobufOutput>> responses,
    ServerCallContext context,
    Func<long, bool> tryReserveBytes) : IWorkerSink
{
    // The maximum number of queued outgoing messages. Only a worker that sends requests without reading the responses
    // can reach this limit.
    private const int MaxOutgoingMessages = 4 * Limits.MaxLeasesPerSession;

    // The number of bytes of unfinished requests that a stream may hold before they count against its client's memory
    // quota.
    private const int QuotaExemptBytes = 64 * 1024;

    // The estimated memory overhead of each request, and of each ack in it, in bytes.
    private const int RequestOverheadBytes = 256;

    // The node stops reading from the stream while more than this many acks are pending, so that a flood of invalid
    // acks cannot stall other workers. A well-behaved worker never reaches this limit.
    private const int MaxPendingAcks = 2 * Limits.MaxLeasesPerSession;

    private static readonly TimeSpan CloseFlushTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan HelloTimeout = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = loggers.CreateLogger<WorkerConnection>();

    private readonly CancellationToken _callCancellation = context.CancellationToken;

    // The messages waiting to be written, each with the size of its request. That size counts against the client's
    // quota until the message is written.
    private readonly Queue<(Action<ProtobufOutput> Write, long Request)> _outgoingMessages = new();

    // Each waiter completes when that many messages have been written, or when the stream has closed.
    private readonly Queue<(long Count, TaskCompletionSource Written)> _writeWaiters = new();
    private readonly TaskCompletionSource _streamEndSignal = new();
    private Task _writeLoopTask = Task.CompletedTask;
    private Task _goodbyeTask = Task.CompletedTask;
    private SessionConnection? _session;

    // The stream's caller, with the namespace of its hello.
    private Caller _caller = Caller.FromContext(context);
    private long _queuedCount;
    private long _writtenCount;
    private long _epochUnixMs;
    private long _helloArrivedAt;
    private bool _supportsColumnarLeases;
    private bool _supportsKeyColumn;

    // Other workers cut their results to one byte over 4 KiB, which would then look complete.
    private bool _sendsLargeResults;
    private long _pendingRequestBytes;
    private long _unreadResponseBytes;
    private int _pendingAckCount;
    private TaskCompletionSource _ackCapacitySignal = new();
    private bool _isWelcomeQueued;
    private bool _isClosed;

    public bool HasCodec { get; private set; }

    // See KeepAliveAck.stream_time_ms.
    private long StreamTimeMs => Math.Max(1, (long)node.Time.GetElapsedTime(_helloArrivedAt).TotalMilliseconds);

    public async Task ServeAsync()
    {
        _session = await OpenSessionAsync();
        try
        {
            SendWelcome(_session);
            _ = ReadMessagesAsync(_session);
            await _streamEndSignal.Task;
        }
        finally
        {
            _session.OnDisconnected();
            await Task.WhenAny(_writeLoopTask, Task.Delay(CloseFlushTimeout, node.Time));
            _isClosed = true;
            _outgoingMessages.Clear();
            TryAdjustMemoryCharge(unread: -_unreadResponseBytes);
            CompleteWriteWaiters(long.MaxValue);
        }
    }

    /// <summary>Closes the stream because the node is shutting down. The session continues on another node.</summary>
    public void CloseForShutdown() => _streamEndSignal.TrySetException(ApiErrors.NodeStopping().ToException());

    public void SendLeases(DeliveredBlock block)
    {
        var streamTimeMs = StreamTimeMs;
        EnqueueMessage(output => LeaseMessageWriter.Write(
            output, block, _epochUnixMs, node.TimeZones, _supportsColumnarLeases, _supportsKeyColumn, streamTimeMs));
    }

    public void OnLeasesWithheld(Engine.AckItem[] acks) => node.ReleasedJobs.RecordAcks(acks);

    public Task WhenLeasesWrittenAsync()
    {
        if (_isClosed || _writtenCount == _queuedCount)
        {
            return Task.CompletedTask;
        }

        var written = new TaskCompletionSource();
        _writeWaiters.Enqueue((_queuedCount, written));
        return written.Task;
    }

    public void SendLeaseNotices(IReadOnlyList<Engine.LeaseNotice> notices) =>
        EnqueueMessage(WorkerMapper.MapMessage(notices));

    public void SendRecall(IReadOnlyList<string> queues, IReadOnlyList<long> tokens) =>
        EnqueueMessage(new ServerMessage { Recall = new Recall { Queues = { queues }, Tokens = { tokens } } });

    public void SendDrain() => EnqueueMessage(new ServerMessage { Drain = new Drain() });

    public void OnClosed(string reason)
    {
        switch (reason)
        {
            case DisconnectReason.SessionExpired:
                EnqueueMessage(new ServerMessage { Ended = new SessionEnded { Reason = reason } });
                _streamEndSignal.TrySetResult();
                break;
            case DisconnectReason.NotLeader:
                _streamEndSignal.TrySetException(route.CreateNotLeaderError().ToException());
                break;
            default:
                _streamEndSignal.TrySetResult();
                break;
        }
    }

    private async Task<SessionConnection> OpenSessionAsync()
    {
        var hello = await ReadHelloAsync();
        _helloArrivedAt = node.Time.GetTimestamp();
        ApiErrors.ThrowIf(UnknownFieldValidator.Validate(requests.Current));
        if (WorkerMapper.Validate(hello) is { } error)
        {
            throw error.ToException();
        }

        ApiErrors.ThrowIf(AuthorizeHello(hello));
        _caller = _caller with { Namespace = hello.Namespace };
        _supportsColumnarLeases = hello.ReadsColumns;
        _sendsLargeResults = hello.Capabilities.Contains(WorkerMapper.LargeResultsCapability);
        HasCodec = hello.Capabilities.Contains(EncodedValue.Capability);
        _supportsKeyColumn = hello.Capabilities.Contains(WorkerMapper.KeyColumnCapability);

        // During an election, wait for the result. That is faster than having the worker try the other nodes.
        if (!route.IsLocalLeader
            && (await route.WaitForLeaderAsync(_callCancellation) is not null || !route.IsLocalLeader))
        {
            throw route.CreateNotLeaderError().ToException();
        }

        _epochUnixMs = await node.GetEpochUnixMsAsync(_callCancellation);
        try
        {
            var http = context.GetHttpContext();
            var workerHello = WorkerMapper.MapMessage(hello) with
            {
                Address = CallerHeaders.FormatAddress(http.Connection.RemoteIpAddress),
                AuthorizeResume = () => ApiErrors.ThrowIf(AuthorizeHello(hello)),
            };

            // The limit on streams bounds the hellos that wait, and thousands arrive at once after an election.
            var leases = SessionIds.TryParse(hello.ResumeSession, out var id) ? node.CountSessionLeases(id) : 0;
            return await node.Admission.RunAsync(
                _caller,
                new SeatRequest(AdmissionClass.Poll, Math.Max(leases, hello.HeldTokens.Count)) { MayReject = false },
                async () =>
                {
                    await node.YieldBeforeResumeAsync(leases);
                    return await node.Runtime.Workers.OpenWorkerSessionAsync(
                        CallerHeaders.GetQuotaKey(http), workerHello, this);
                },
                _callCancellation);
        }
        catch (SessionRejectedException e)
        {
            throw node.ToSessionError(
                    e, RequestDefaults.NamespaceOrDefault(hello.Namespace), string.Join(", ", hello.Queues))
                .ToException();
        }
    }

    private ApiError? AuthorizeHello(Hello hello)
    {
        var (ns, principal) = (MethodPermissions.ResolveNamespace(hello, _caller.Principal), _caller.Principal);
        return MethodPermissions.Authorize(MethodPermissions.WorkerStreamAccess, principal, ns)
            ?? hello.Queues.Select(queue => (Space: ns, Queue: queue))
                .Concat(GetResumedSessionQueues(hello.ResumeSession))
                .Where(wanted => !principal.CanLeaseFromQueue(wanted.Space, wanted.Queue))
                .Select(wanted => AuthErrors.SessionNotPermitted(principal, wanted.Space, wanted.Queue))
                .FirstOrDefault();
    }

    // Returns the queues of the session being resumed. They must be authorized too, because a resumed session keeps its
    // queues whatever the hello message says.
    private (string Space, string Queue)[] GetResumedSessionQueues(string session) =>
        SessionIds.TryParse(session, out var id) ? node.GetSessionQueues(id) : [];

    private async Task<Hello> ReadHelloAsync()
    {
        try
        {
            if (await requests.MoveNext(_callCancellation).WaitAsync(HelloTimeout, node.Time)
                && requests.Current.Hello is { } hello)
            {
                return hello;
            }
        }
        catch (TimeoutException)
        {
            // Return a retryable error, because the worker may have been suspended. An invalid-message error would make
            // it exit.
            throw ApiErrors.ClientNotReading($"No hello received within {HelloTimeout.TotalSeconds} s.").ToException();
        }

        throw ApiErrors.InvalidField("kind", "the first message must be a hello.").ToException();
    }

    // Leases may have been queued while the session was opened, but the welcome message must come first.
    private void SendWelcome(SessionConnection session)
    {
        var waiting = _outgoingMessages.ToArray();
        _outgoingMessages.Clear();
        var welcome = new ServerMessage
        {
            Welcome = new Welcome
            {
                Session = session.SessionIdText,
                TtlMs = session.TtlMs,
                Resumed = session.IsResumed,
                LostTokens = { session.LostLeaseTokens },
            },
        };

        // The list can have thousands of tokens, which the stream would otherwise keep until it closes.
        session.LostLeaseTokens = [];
        _outgoingMessages.Enqueue((output => output.Write(welcome), 0));
        _queuedCount++;
        foreach (var message in waiting)
        {
            _outgoingMessages.Enqueue(message);
        }

        _isWelcomeQueued = true;
        _writeLoopTask = WriteQueuedMessagesAsync();
    }

    private void EnqueueMessage(ServerMessage message, long requestBytes = 0) =>
        EnqueueMessage(output => output.Write(message), requestBytes);

    private void EnqueueMessage(Action<ProtobufOutput> message, long requestBytes = 0)
    {
        if (_outgoingMessages.Count >= MaxOutgoingMessages)
        {
            AbortStream($"{_outgoingMessages.Count} messages are waiting for the worker to read them.");
            return;
        }

        _outgoingMessages.Enqueue((message, requestBytes));
        _queuedCount++;
        TryAdjustMemoryCharge(unread: requestBytes);
        if (_isWelcomeQueued && _writeLoopTask.IsCompleted)
        {
            _writeLoopTask = WriteQueuedMessagesAsync();
        }
    }

    private async Task WriteQueuedMessagesAsync()
    {
        try
        {
            while (_outgoingMessages.TryDequeue(out var message))
            {
                await WriteMessageAsync(message.Write);
                TryAdjustMemoryCharge(unread: _isClosed ? 0 : -message.Request);
                CompleteWriteWaiters(++_writtenCount);
            }
        }
        catch (TimeoutException)
        {
            AbortStream($"The worker has not read any messages for {_session!.TtlMs} ms.");
        }
        catch (Exception e)
        {
            // The connection is gone. The session waits for a reconnect.
            _outgoingMessages.Clear();
            _streamEndSignal.TrySetException(e);
        }
    }

    private void CompleteWriteWaiters(long writtenCount)
    {
        while (_writeWaiters.TryPeek(out var waiter) && waiter.Count <= writtenCount)
        {
            _writeWaiters.Dequeue().Written.SetResult();
        }
    }

    // Writes a message. Times out after the session TTL, because a worker that has read nothing for that long considers
    // its leases lost.
    private async Task WriteMessageAsync(Action<ProtobufOutput> message)
    {
        var write = responses.WriteAsync(message, _callCancellation);
        if (!write.IsCompleted)
        {
            write = write.WaitAsync(TimeSpan.FromMilliseconds(_session!.TtlMs), node.Time);
        }

        await write;
    }

    // Closes the stream of a worker that is not reading or has too many pending requests. The stream is also aborted,
    // because the error status would be stuck behind the queued messages.
    private void AbortStream(string why)
    {
        if (_streamEndSignal.TrySetException(ApiErrors.ClientNotReading(why).ToException()))
        {
            Log.Dropped(_logger, _session!.DisplayId, why);
            _outgoingMessages.Clear();
            Streams.Abort(context);
        }
    }

    private async Task ReadMessagesAsync(SessionConnection session)
    {
        try
        {
            while (await requests.MoveNext(_callCancellation))
            {
                // A message is never rejected: the stream is not read while it waits.
                var (message, seat) = (requests.Current, node.Admission.CreateSeat(_caller));
                await seat.EnterAsync(
                    AdmissionClass.Ack, SeatRequest.CountItems(message), mayReject: false, _callCancellation);
                HandleSeatedMessage(session, message, seat);
                while (_pendingAckCount > MaxPendingAcks)
                {
                    await (_ackCapacitySignal = new TaskCompletionSource()).Task.WaitAsync(_callCancellation);
                }
            }

            // A worker exits when its stream ends, and its queues can be deleted only once its session is closed.
            await _goodbyeTask.WaitAsync(_callCancellation);
            _streamEndSignal.TrySetResult();
        }
        catch (Exception e)
        {
            _streamEndSignal.TrySetException(e);
        }
    }

    // A message is handled synchronously, so its seats are released only behind the scheduler's waiting tasks.
    // Otherwise a stream that always has data would never let those run.
    private void HandleSeatedMessage(SessionConnection session, WorkerMessage message, Seat seat)
    {
        var reading = Task.CompletedTask;
        try
        {
            var handling = DispatchAsync(session, message);

            // These acks read their jobs' keys before they are queued.
            reading = message.Ack?.Items.Any(static item => item.Kind == AckKind.AckKeyRateLimited) == true
                ? handling
                : reading;
        }
        finally
        {
            _ = reading.ContinueWith(_ => seat.Release(), node.Scheduler);
        }
    }

    // Returns a task that completes when the message has had its effect.
    private Task DispatchAsync(SessionConnection session, WorkerMessage message)
    {
        ApiErrors.ThrowIf(UnknownFieldValidator.Validate(message));
        switch (message.KindCase)
        {
            case WorkerMessage.KindOneofCase.Credit:
                HandleMessage(session, message.Credit);
                return Task.CompletedTask;
            case WorkerMessage.KindOneofCase.KeepAlive:
                return ProcessRequestAsync(message, bytes => HandleKeepAliveAsync(session, message.KeepAlive, bytes));
            case WorkerMessage.KindOneofCase.Started:
                HandleMessage(session, message.Started);
                return Task.CompletedTask;
            case WorkerMessage.KindOneofCase.Ack:
                return ProcessRequestAsync(message, bytes => HandleAckAsync(session, message.Ack, bytes));
            case WorkerMessage.KindOneofCase.Release:
                return ProcessRequestAsync(message, _ => HandleReleaseAsync(session, message.Release));
            case WorkerMessage.KindOneofCase.Progress:
                HandleMessage(session, message.Progress);
                return Task.CompletedTask;
            case WorkerMessage.KindOneofCase.Goodbye:
                return _goodbyeTask = ProcessRequestAsync(message, _ => session.CloseSessionAsync());
            default:
                throw ApiErrors.InvalidField("kind", "unknown message kind, or a second hello.").ToException();
        }
    }

    private static void HandleMessage(SessionConnection session, Credit credit)
    {
        if (WorkerMapper.Validate(credit) is { } error)
        {
            throw error.ToException();
        }

        session.SetCredit(credit.Slots, credit.Prefetch, WorkerMapper.GetCreditBytes(credit));
    }

    private static void HandleMessage(SessionConnection session, Started started)
    {
        if (WorkerMapper.Validate(started) is { } error)
        {
            throw error.ToException();
        }

        session.ReportStarted(started.Tokens);
    }

    private static void HandleMessage(SessionConnection session, Progress progress)
    {
        if (WorkerMapper.Validate(progress) is { } error)
        {
            throw error.ToException();
        }

        session.ReportProgress(new FencingToken(progress.FencingToken), progress.Percent, progress.Note);
    }

    // Processes a worker's request. Any error closes the stream, after which the worker reconnects and resends its
    // unacknowledged requests.
    private async Task ProcessRequestAsync(WorkerMessage request, Func<long, Task> work)
    {
        var items = 1 + (request.Ack?.Items.Count ?? 0) + (request.Release?.Items.Count ?? 0);
        var bytes = request.CalculateSize() + ((long)RequestOverheadBytes * items);
        _pendingAckCount += items;
        if (!TryAdjustMemoryCharge(waiting: bytes))
        {
            TryAdjustMemoryCharge(waiting: -bytes);
            AbortStream("This client's workers have too many pending requests.");
            return;
        }

        try
        {
            await work(bytes);
        }
        catch (NotLeaderException)
        {
            _streamEndSignal.TrySetException(route.CreateNotLeaderError().ToException());
        }
        catch (Exception e)
        {
            _streamEndSignal.TrySetException(e);
        }
        finally
        {
            TryAdjustMemoryCharge(waiting: -bytes);
            _pendingAckCount -= items;
            _ackCapacitySignal.TrySetResult();
        }
    }

    // Adjusts the memory charged to the client for uncommitted requests and unread responses. Returns false if the
    // client exceeds its quota. Uncommitted requests stay charged after the stream closes, so reconnecting does not
    // evade the quota.
    private bool TryAdjustMemoryCharge(long waiting = 0, long unread = 0)
    {
        (_pendingRequestBytes, _unreadResponseBytes) = (_pendingRequestBytes + waiting, _unreadResponseBytes + unread);
        var all = _pendingRequestBytes + _unreadResponseBytes;
        return tryReserveBytes(_isClosed || all > QuotaExemptBytes ? all : 0);
    }

    private async Task HandleKeepAliveAsync(SessionConnection session, KeepAlive keepAlive, long bytes)
    {
        var ack = new KeepAliveAck { Sequence = keepAlive.Sequence, StreamTimeMs = StreamTimeMs };
        await session.KeepAliveAsync();
        EnqueueMessage(new ServerMessage { KeepAlive = ack }, bytes);
    }

    private static async Task HandleReleaseAsync(SessionConnection session, Release release)
    {
        ApiErrors.ThrowIf(WorkerMapper.Validate(release));
        long[] started = [.. release.Items.Where(static item => item.Started).Select(static item => item.FencingToken)];
        await session.ReleaseLeasesAsync(WorkerMapper.ToRunRefs(release), started, release.Prefetched);
    }

    private async Task HandleAckAsync(SessionConnection session, AckBlock ack, long bytes)
    {
        ApiErrors.ThrowIf(WorkerMapper.Validate(ack));
        var items = WorkerMapper.ToAckItems(
            ack, node.Runtime.Workers.FindSessionNumber,
            _sendsLargeResults && node.Runtime.FeatureLevel >= FeatureLevels.Version1Rc3);
        var outcome = await session.AckAsync(
            new FencingToken((long)ack.FirstToken), ack.Count, ack.Succeeded.Memory, items, ack.MeanRunUs);
        var rejected = outcome.RejectedTokens.Select(static each => each.Token).ToHashSet();
        node.ReleasedJobs.RecordAcks([.. items.Where(item => !rejected.Contains(item.Token))]);
        status.AddLostLeases(outcome.RejectedTokens.Count(static rejection => rejection.Code == ResultCode.LeaseLost));
        EnqueueMessage(WorkerMapper.MapMessage(outcome, ack.Sequence), bytes);
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "The stream of worker session {Session} was closed. {Why}")]
        public static partial void Dropped(ILogger logger, string session, string why);
    }
}
