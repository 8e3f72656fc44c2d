using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// Tracks worker sessions: handles keep-alives, expires unresponsive sessions and resumes sessions on new connections.
/// Keep-alives live only in the leader's memory; the log records only when a session opens and closes.
/// </summary>
internal sealed partial class SessionTracker : ILeaderPart, IDisposable
{
    // Prevents a client that keeps opening and abandoning sessions from using up the cluster's session limit.
    private const int SessionsPerClientMax = Limits.SessionsMax / 4;

    private static readonly TimeSpan WaitMin = TimeSpan.FromMilliseconds(100);

    private readonly EngineHost _host;
    private readonly ProposalLanes _lanes;
    private readonly Dispatcher _dispatcher;
    private readonly PayloadSource _payloads;
    private readonly LeaderClock _clock;
    private readonly BackgroundTasks _tasks;
    private readonly TimeProvider _time;
    private readonly LeaderOptions _options;
    private readonly ILogger _logger;
    private readonly ITimer _expiryTimer;
    private readonly ITimer _quorumTimer;
    private readonly ITimer _tickTimer;
    private readonly SortedDictionary<uint, LiveSession> _sessions = [];
    private readonly List<(LiveSession Session, TaskCompletionSource Response)> _pendingKeepAlives = [];

    // The sessions that are being opened, by ID. A worker that chooses its own session ID may send the request twice,
    // and the second request must wait for the first.
    private readonly Dictionary<SessionId, TaskCompletionSource> _opening = [];
    private TimeSpan? _expiryWait;
    private long _expiryArmedAt;

    // Timestamp of the last one-second tick, used to detect process pauses.
    private long _lastTickAt;

    public SessionTracker(
        EngineHost host,
        ProposalLanes lanes,
        Dispatcher dispatcher,
        PayloadSource payloads,
        LeaderClock clock,
        BackgroundTasks tasks,
        LeaderOptions options,
        ILogger logger)
    {
        (_host, _lanes, _dispatcher, _payloads, _clock) = (host, lanes, dispatcher, payloads, clock);
        (_tasks, _time, _options, _logger) = (tasks, options.SessionClock ?? tasks.Time, options, logger);
        _expiryTimer = tasks.NewTimer(ExpireUnresponsive, _time);
        _quorumTimer = tasks.NewTimer(AcknowledgeKeepAlives, _time);
        _tickTimer = tasks.NewTimer(OnTick, _time);
    }

    /// <summary>The current cluster time, in ms since the cluster epoch.</summary>
    public long NowMs => _clock.NowMs();

    /// <summary>Called after a lease's progress has changed.</summary>
    public Action<FencingToken>? ProgressReported { get; set; }

    /// <summary>The latest progress reported for a lease.</summary>
    public RunProgress? ProgressOf(uint session, FencingToken token) =>
        _sessions.TryGetValue(session, out var live) && live.Progress.TryGetValue(token.Value, out var progress)
            ? progress
            : null;

    /// <summary>
    /// If the cluster is paused after a restore, loading the sessions is deferred until it is resumed.
    /// </summary>
    public void Begin(in TermStart start)
    {
        if (!start.IsPaused)
        {
            Begin();
        }
    }

    /// <summary>Loads the sessions from the engine. Each gets a full TTL to reach the new leader.</summary>
    public void Begin()
    {
        var now = _time.GetTimestamp();
        foreach (var view in _host.Read(static engine => ViewsOf(engine)))
        {
            _sessions.Add(view.Number, new LiveSession(view, now) { IsExpiring = view.IsExpiring });
        }

        _inherited = _sessions.Values.ToLookup(static session => session.WorkerName, StringComparer.Ordinal);
        _lastTickAt = now;
        _tickTimer.Change(TickInterval, TickInterval);
        foreach (var expiring in _sessions.Values.Where(static session => session.IsExpiring).ToArray())
        {
            _tasks.Watch(ExpireAsync(expiring));
        }

        ArmExpiry();
    }

    /// <summary>Redirects workers to the next leader and clears all state when the term ends.</summary>
    public void End()
    {
        foreach (var session in _sessions.Values.ToArray())
        {
            var sendQueue = session.Connection?.SendQueue;
            session.Connection = null;
            sendQueue?.End(DisconnectReason.NotLeader);
        }

        _tickTimer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _sessions.Clear();
        _inherited = null;
        foreach (var held in _pendingKeepAlives)
        {
            held.Response.TrySetException(new NotLeaderException());
        }

        _pendingKeepAlives.Clear();
    }

    public void OnApplied(AppliedEntry applied)
    {
        AddOpenedSessions(applied);
        foreach (var block in applied.Effects.Granted)
        {
            SendQueueOf(block.Session, applied.Index)?.Add(block);
        }

        foreach (var group in applied.Effects.Notices.GroupBy(static notice => notice.Session))
        {
            SendQueueOf(group.Key, applied.Index)?.Add([.. group]);
        }

        foreach (var queue in applied.Effects.Recalled)
        {
            Recall(queue);
        }

        foreach (var number in applied.Effects.Closed)
        {
            Close(number);
        }

        AcknowledgeKeepAlives();
    }

    public Task<AppliedCommand> ProposeAsync(Command command) => _lanes.ProposeAsync(command);

    /// <summary>Resumes the requested session, or opens one with a new ID.</summary>
    public async Task<SessionConnection> OpenAsync(string caller, WorkerHello hello, SessionId newId, IWorkerSink sink)
    {
        if (SessionIds.TryParse(hello.ResumeSession, out var id)
            && _sessions.GetValueOrDefault(NumberOf(id)) is { IsExpiring: false } known)
        {
            return Resume(known, caller, hello, sink);
        }

        if (_opening.TryGetValue(newId, out var other))
        {
            await other.Task;
            return await OpenAsync(caller, hello, newId, sink);
        }

        var opened = new TaskCompletionSource();
        _opening.Add(newId, opened);
        try
        {
            return await OpenNewAsync(caller, hello, newId, sink);
        }
        finally
        {
            _opening.Remove(newId);
            opened.SetResult();
        }
    }

    private async Task<SessionConnection> OpenNewAsync(
        string caller, WorkerHello hello, SessionId newId, IWorkerSink sink)
    {
        if (_sessions.Count >= SessionsPerClientMax
            && _sessions.Values.Count(session => session.Client == caller) >= SessionsPerClientMax)
        {
            throw new SessionRejectedException(
                $"Client {caller} has reached the limit of {SessionsPerClientMax} sessions. After a disconnect, "
                + "resume the session or wait a few seconds for it to expire instead of opening another one.");
        }

        var open = new OpenSession(newId, hello.Namespace, hello.Queues, hello.TtlMs, hello.Worker)
        {
            WorkerVersion = hello.Version,
            IsInOrder = hello.IsInOrder,
        };
        var applied = await _lanes.ProposeAsync(caller, open);
        if (applied.Result.Code != ResultCode.Done)
        {
            throw new SessionRejectedException(applied.Result.Code);
        }

        if (!_sessions.TryGetValue((uint)applied.Result.Number, out var session) || session.Id != open.Id)
        {
            throw new NotLeaderException();
        }

        MarkAbandoned(session);
        (session.Address, session.Types) = (hello.Address ?? caller, hello.Types);
        (session.IsPolling, session.IsSinglePoll) = (hello.IsPolling, hello.IsSinglePoll);
        session.DeclaredSlots = hello.DeclaredSlots;
        session.Connection = new SessionConnection(this, session, NewSendQueue(session, sink), applied.Index)
        {
            LostTokens = hello.HeldTokens,
        };
        return session.Connection;
    }

    public void SetCredit(LiveSession session, int slots, int prefetch, long bytes)
    {
        session.AreStartsKnown = true;
        session.Slots = Math.Clamp(slots, 0, Limits.LeasesPerSession);
        session.Prefetch = Math.Clamp(prefetch, 0, Limits.LeasesPerSession - session.Slots);
        session.WindowBytes = Math.Max(bytes, 0);
        if (session.Slots + session.Prefetch > 0 && session is { IsExpiring: false, IsDrained: false })
        {
            _dispatcher.Join(session);
        }
        else
        {
            _dispatcher.Leave(session);
        }
    }

    /// <summary>Drains a worker. Does nothing if the session is not open.</summary>
    public void Drain(uint number)
    {
        if (_sessions.TryGetValue(number, out var session))
        {
            session.IsDrained = true;
            _dispatcher.Leave(session);
            session.Connection?.SendQueue.Drain();
        }
    }

    public void MarkStarted(LiveSession session, IReadOnlyList<long> tokens)
    {
        session.Started.UnionWith(tokens);
        if (session.Started.Count > session.PruneThreshold)
        {
            session.PruneStarted(LeasesOf(session).Leases);
        }
    }

    /// <summary>
    /// Records a keep-alive and completes when it may be acknowledged. That requires recent contact with a quorum,
    /// because otherwise a new leader may exist and expire the session. The task never succeeds once the session's
    /// expiry has been proposed.
    /// </summary>
    public Task KeepAliveAsync(LiveSession session)
    {
        if (!session.IsExpiring)
        {
            session.LastSeenAt = _time.GetTimestamp();
            if (IsQuorumFresh())
            {
                return Task.CompletedTask;
            }
        }

        var response = new TaskCompletionSource();
        _pendingKeepAlives.Add((session, response));
        _quorumTimer.Change(_options.RetryDelay, Timeout.InfiniteTimeSpan);
        return response.Task;
    }

    /// <summary>Closes the session at the worker's request.</summary>
    public Task EndAsync(LiveSession session, string reason)
    {
        session.End = reason;
        return ExpireAsync(session);
    }

    /// <summary>Detaches a lost connection from its session.</summary>
    public void Detach(LiveSession session)
    {
        session.Connection = null;
        session.Slots = 0;
        session.Prefetch = 0;
        _dispatcher.Leave(session);
    }

    public void Dispose()
    {
        _expiryTimer.Dispose();
        _quorumTimer.Dispose();
        _tickTimer.Dispose();
    }

    private static List<SessionView> ViewsOf(JobEngine engine)
    {
        var views = new List<SessionView>();
        foreach (var number in engine.Sessions.Open)
        {
            if (engine.Sessions.Find(number) is { } view)
            {
                views.Add(view);
            }
        }

        return views;
    }

    private void AddOpenedSessions(AppliedEntry applied)
    {
        for (var i = 0; i < applied.Results.Length; i++)
        {
            if (applied.Entry.Commands[i] is OpenSession && applied.Results[i].Code == ResultCode.Done)
            {
                var number = (uint)applied.Results[i].Number;
                if (_host.Read(engine => engine.Sessions.Find(number)) is { } view)
                {
                    var session = new LiveSession(view, _time.GetTimestamp()) { AreStartsKnown = true };
                    _sessions.TryAdd(number, session);
                    ArmExpiry(session.Timeout < IdleMax ? session.Timeout : IdleMax);
                }
            }
        }
    }

    private WorkerSendQueue? SendQueueOf(uint number, long index) =>
        _sessions.GetValueOrDefault(number)?.Connection is { } connection && index > connection.SinceIndex
            ? connection.SendQueue
            : null;

    private void Recall(uint queue)
    {
        string[] names = [_host.Read(engine => engine.Queues.Get(queue).Name)];
        foreach (var session in _sessions.Values.Where(session => session.Queues.Contains(queue)))
        {
            session.Connection?.SendQueue.Recall(names);
        }
    }

    private void Close(uint number)
    {
        if (!_sessions.Remove(number, out var session))
        {
            return;
        }

        session.IsExpiring = true;
        _dispatcher.Leave(session);
        var sendQueue = session.Connection?.SendQueue;
        session.Connection = null;
        sendQueue?.End(session.End);
    }

    private bool IsQuorumFresh() =>
        _lanes.QuorumContactAt != long.MinValue
        && _time.GetElapsedTime(_lanes.QuorumContactAt) <= _options.QuorumAgeMax;

    private void AcknowledgeKeepAlives()
    {
        if (_pendingKeepAlives.Count == 0)
        {
            return;
        }

        var isFresh = IsQuorumFresh();
        for (var i = _pendingKeepAlives.Count - 1; i >= 0; i--)
        {
            var (session, response) = _pendingKeepAlives[i];
            if (!_sessions.ContainsKey(session.Number))
            {
                response.TrySetException(new NotLeaderException("The session has expired."));
                _pendingKeepAlives.RemoveAt(i);
            }
            else if (isFresh && !session.IsExpiring)
            {
                response.TrySetResult();
                _pendingKeepAlives.RemoveAt(i);
            }
        }

        if (_pendingKeepAlives.Count > 0)
        {
            _quorumTimer.Change(_options.RetryDelay, Timeout.InfiniteTimeSpan);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information,
            "Worker session {Session} expired after {SilentMs} ms without a keep-alive. Its jobs will be reassigned.")]
        public static partial void Silent(ILogger logger, string session, long silentMs);
    }
}
