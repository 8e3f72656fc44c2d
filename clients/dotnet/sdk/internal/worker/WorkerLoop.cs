using Microsoft.Extensions.Logging;

namespace Sched.Sdk.Internal;

/// <summary>
/// Connects the worker to the leader and keeps its session alive. If the stream breaks, it resumes the session on a new
/// stream. If the session expires, it opens a new session.
/// </summary>
internal sealed partial class WorkerLoop : IDisposable
{
    // The maximum number of consecutive leader redirects to follow without backoff. The limit is needed because two
    // nodes may briefly redirect to each other.
    private const int MaxHintsInARow = 3;
    private static readonly TimeSpan WelcomeTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan GoodbyeTimeout = TimeSpan.FromSeconds(2);

    private readonly JobWorkerOptions _options;
    private readonly HandlerTable _handlers;
    private readonly TimeProvider _time;
    private readonly SerialExecutor _executor;
    private readonly Connections _connections;
    private readonly Func<ulong> _random;
    private readonly Backoff _backoff;
    private readonly DeadlineTimer _deadlineTimer;
    private readonly LeaseTracker _leases;
    private readonly CancellationTokenSource _ended = new();
    private WorkerSession? _session;
    private WorkerStream? _stream;
    private long _helloAt;
    private StreamClock? _streamClock;
    private int _hintsInARow;

    // The leader's address that the worker is trying, until it has connected there.
    private string? _hintedLeader;
    private string? _unreachableLeader;

    // True from when a disconnect is logged until the worker reconnects, so that each outage is logged only once.
    private bool _isSearching;
    private bool _hasServed;
    private bool _isStopping;
    private volatile bool _isStoppingInTime;
    private bool _isGivingUp;

    public WorkerLoop(JobWorkerOptions options, SerialExecutor executor, HandlerTable handlers)
    {
        _options = options;
        _handlers = handlers;
        _time = options.TimeProvider;
        _executor = executor;
        _connections = new Connections(options.Endpoints, options.Connect, new TokenSource(
            options.Token, options.TokenFile, options.TimeProvider), options.CaFile, executor, _time);
        _random = options.Random ?? new RandomBits().Next;
        _backoff = new Backoff(_random);
        _deadlineTimer = new DeadlineTimer(_time, executor, LookAtTimes);
        _leases = new LeaseTracker(
            new HandlerRunner(handlers, options, new Mailbox<FinishedRun>(executor, Finish)),
            options,
            _deadlineTimer,
            new PendingProgress(executor, _time, () => _stream?.Wake()),
            new OutputSender(executor, _time, SendOutputAsync, _ended.Token));
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var registration = cancellationToken.Register(() => _executor.Post(BeginStop));
        try
        {
            while (!_ended.IsCancellationRequested)
            {
                var endpoint = _connections.Current;
                var failure = await ServeAsync();
                if (!_ended.IsCancellationRequested)
                {
                    await MoveOnAsync(endpoint, failure);
                }
            }
        }
        finally
        {
            End();
        }
    }

    public void Dispose()
    {
        _stream?.Dispose();
        _session?.Dispose();
        _connections.Dispose();
        _deadlineTimer.Dispose();
        _ended.Dispose();
    }

    /// <summary>Runs one stream until it closes. Returns the error that closed it, if any.</summary>
    private async Task<SchedException?> ServeAsync()
    {
        using var stream = new WorkerStream(
            _connections.Current, _connections.CurrentInvoker, _executor, NextMessage, _unreachableLeader);
        _stream = stream;
        _isHelloDue = true;
        stream.Wake();
        _ = WatchWelcomeAsync();
        try
        {
            await stream.ReadAllAsync(Receive);
            return null;
        }
        catch (SchedException error)
        {
            return error;
        }
        finally
        {
            _hintedLeader = stream.IsOpen ? null : _hintedLeader;
            _stream = null;
            _session?.ForgetUnacknowledged();
            _leases.Disconnected();
            EndIfStopped();
        }
    }

    private async Task MoveOnAsync(string endpoint, SchedException? failure)
    {
        if (failure is { Reason: ErrorReasons.SessionExpired })
        {
            LoseSession();
        }
        else if (failure is not null && IsFinal(failure) && !(_hasServed && IsOfToken(failure)))
        {
            throw failure;
        }

        // An error with a reason comes from a node, so that node is reachable.
        if (_hintedLeader is not null && failure is null or { Reason.Length: 0 })
        {
            _unreachableLeader = _hintedLeader;
        }

        _hintedLeader = null;
        if (failure is not null
            && failure.Metadata.TryGetValue("leader", out var leader)
            && leader.Length > 0
            && _connections.Follow(leader)
            && ++_hintsInARow <= MaxHintsInARow)
        {
            _hintedLeader = _connections.IsFollowingHint ? leader : null;
            return;
        }

        _hintsInARow = 0;
        _connections.MoveOn(endpoint);
        if (!_isSearching)
        {
            _isSearching = true;
            Log.Disconnected(_options.Logger, endpoint, failure?.Message ?? "the stream ended");
        }

        await _time.TryWaitAsync(_backoff.Next(_connections.CountAfter(failure)), _ended.Token);
    }

    // Whether the error concerns the API token. A worker that has connected before retries after such errors, because
    // its token may be in the middle of a rotation.
    private static bool IsOfToken(SchedException error) =>
        error.Code is ErrorCode.PermissionDenied or ErrorCode.Unauthenticated;

    // Whether the error is permanent, so that retrying on any node would not help.
    private static bool IsFinal(SchedException error) => error.Code is ErrorCode.InvalidArgument or ErrorCode.NotFound
        or ErrorCode.PermissionDenied or ErrorCode.Unauthenticated or ErrorCode.Unimplemented or ErrorCode.OutOfRange;

    private async Task WatchWelcomeAsync()
    {
        var stream = _stream!;
        if (await _time.TryWaitAsync(WelcomeTimeout, stream.Closed) && !stream.IsOpen && _stream == stream)
        {
            stream.Abort();
        }
    }

    private void Receive(V1.ServerMessage message)
    {
        switch (message.KindCase)
        {
            case V1.ServerMessage.KindOneofCase.Welcome:
                Open(message.Welcome);
                break;
            case V1.ServerMessage.KindOneofCase.Leases:
                _leases.Take(message.Leases, _streamClock?.GetMaxAge(message.Leases.StreamTimeMs) ?? TimeSpan.Zero);
                break;
            case V1.ServerMessage.KindOneofCase.KeepAlive:
                if (_session?.Acknowledge(message.KeepAlive.Sequence) is { } sentAt)
                {
                    _streamClock?.Observe(sentAt, message.KeepAlive.StreamTimeMs);
                }

                break;
            case V1.ServerMessage.KindOneofCase.Acked:
                OnAckResult(message.Acked);
                break;
            case V1.ServerMessage.KindOneofCase.Notices:
                Handle(message.Notices);
                break;
            case V1.ServerMessage.KindOneofCase.Recall:
                _leases.Recall(message.Recall);
                break;
            case V1.ServerMessage.KindOneofCase.Drain:
                Log.Drained(_options.Logger, _leases.Count);
                StopTaking();
                break;
            case V1.ServerMessage.KindOneofCase.Ended:
                Log.SessionEnded(_options.Logger, message.Ended.Reason);
                LoseSession();
                break;
            default:
                // A newer server may send messages unknown to this version.
                break;
        }

        _stream?.Wake();
    }

    private void Open(V1.Welcome welcome)
    {
        if (_session is { } current && !(welcome.Resumed && welcome.Session == current.Id))
        {
            EndSession();
        }

        if (_session is null)
        {
            _session = new WorkerSession(
                welcome.Session, TimeSpan.FromMilliseconds(welcome.TtlMs), _helloAt, _time);
            _leases.Holder = new LeaseHolder(welcome.Session, this);
            _ = WatchExpiryAsync(_session);
        }

        _streamClock = new StreamClock(_time, _helloAt);
        _leases.Lose(welcome.LostTokens);
        _backoff.Reset();
        _hintsInARow = 0;
        _stream!.IsOpen = _hasServed = true;
        _stream.IsKeepAliveDue = true;
        _ = KeepAliveAsync(_session, _stream);
        _isSearching = false;
        Log.Connected(
            _options.Logger, _connections.Current, welcome.Resumed ? "the earlier" : "a new", welcome.Session);
    }

    private void OnAckResult(V1.AckResult answer)
    {
        if (!_leases.OnAckResult(answer))
        {
            // It is unknown whether the acks were committed. Resume the session on a new stream, which resends them.
            _stream?.Abort();
        }

        EndIfStopped();
    }

    private void Handle(V1.LeaseNotices notices)
    {
        foreach (var notice in notices.Notices)
        {
            _leases.Handle(notice);
        }

        EndIfStopped();
    }

    private void Finish(Queue<FinishedRun> finished)
    {
        var now = _deadlineTimer.Now;
        foreach (var run in finished)
        {
            _leases.Finish(run.Job, ReleaseIfShuttingDown(run), now);
        }

        _stream?.Wake();
        EndIfStopped();
    }

    private void LookAtTimes()
    {
        _leases.LookAtTimes();
        _stream?.Wake();
        EndIfStopped();
    }

    private async Task KeepAliveAsync(WorkerSession session, WorkerStream stream)
    {
        while (await _time.TryWaitAsync(session.Ttl / 3, stream.Closed) && _stream == stream)
        {
            if (session.HasUnacknowledged)
            {
                // The last keep-alive got no response, so the node is hung or has lost quorum. Abort the stream, so
                // that the session can be resumed on another node before it expires.
                stream.Abort();
                return;
            }

            stream.IsKeepAliveDue = true;
            _leases.RepeatTooEarly();
            stream.Wake();
        }
    }

    private async Task WatchExpiryAsync(WorkerSession session)
    {
        while (session.Remaining > TimeSpan.Zero)
        {
            if (!await _time.TryWaitAsync(session.Remaining, session.Ended))
            {
                return;
            }
        }

        if (_session == session)
        {
            Log.SessionExpired(_options.Logger, session.Id, _leases.Count);
            LoseSession();
        }
    }

    /// <summary>Ends the session and its stream.</summary>
    private void LoseSession()
    {
        EndSession();
        _stream?.Abort();
        EndIfStopped();
    }

    private void End()
    {
        _ended.Cancel();
        LoseSession();
    }

    private void EndSession()
    {
        if (_session is { } session)
        {
            _session = null;
            session.Dispose();
            _leases.LoseSession(session.Id);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information, "Connected to {Endpoint} with {Which} session, {Session}.")]
        public static partial void Connected(ILogger logger, string endpoint, string which, string session);

        [LoggerMessage(2, LogLevel.Warning,
            "No connection to {Endpoint} ({Why}). Trying all nodes until one responds.")]
        public static partial void Disconnected(ILogger logger, string endpoint, string why);

        [LoggerMessage(3, LogLevel.Warning,
            "Session {Session} expired without contact. Other workers may get its {Jobs} jobs.")]
        public static partial void SessionExpired(ILogger logger, string session, int jobs);

        [LoggerMessage(4, LogLevel.Warning, "The cluster ended the session ({Reason}). Opening a new session.")]
        public static partial void SessionEnded(ILogger logger, string reason);

        [LoggerMessage(7, LogLevel.Information,
            "An operator has drained the worker. It will finish its {Jobs} jobs and stop.")]
        public static partial void Drained(ILogger logger, int jobs);

        [LoggerMessage(5, LogLevel.Warning,
            "The worker is stopping with {Jobs} handlers still running: they did not finish in time.")]
        public static partial void GaveUp(ILogger logger, int jobs);

        [LoggerMessage(6, LogLevel.Warning,
            "The worker is stopping, but no node has confirmed the results of {Jobs} jobs. They may run again.")]
        public static partial void Unanswered(ILogger logger, int jobs);
    }
}
