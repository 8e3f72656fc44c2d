using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// Tracks worker sessions: handles keep-alives, expires unresponsive sessions and resumes sessions on new connections.
/// Keep-alives live only in the leader's memory; the log records only when a session opens and closes.
/// </summary>
internal sealed partial class SessionTracker : ILeaderComponent, IDisposable
{
    // Prevents a client that keeps opening and abandoning sessions from using up the cluster's session limit.
    private const int MaxSessionsPerClient = Limits.MaxSessions / 4;

    // The owner of the late commands of all closed sessions. No namespace can have this name.
    private const string ClosedSessionsOwner = "(closed sessions)";

    private static readonly TimeSpan MinTimerDelay = TimeSpan.FromMilliseconds(100);

    private readonly EngineHost _engineHost;
    private readonly ProposalLanes _proposalLanes;
    private readonly Dispatcher _dispatcher;
    private readonly PayloadSource _payloadSource;
    private readonly LeaderClock _clock;
    private readonly BackgroundTasks _backgroundTasks;
    private readonly TimeProvider _timeProvider;
    private readonly LeaderOptions _options;
    private readonly ILogger _logger;
    private readonly ITimer _expiryTimer;
    private readonly ITimer _keepAliveRetryTimer;
    private readonly ITimer _tickTimer;
    private readonly SortedDictionary<uint, LiveSession> _sessions = [];
    private readonly List<(LiveSession Session, TaskCompletionSource Response)> _pendingKeepAlives = [];

    // The sessions that are being opened, by ID. A worker that chooses its own session ID may send the request twice,
    // and the second request must wait for the first.
    private readonly Dictionary<SessionId, (string Caller, Task Done)> _pendingOpensById = [];

    // Worker-chosen IDs whose last open had an unknown outcome, and so may still be applied.
    private readonly HashSet<SessionId> _uncertainOpenIds = [];
    private TimeSpan? _expiryTimerDelay;
    private long _expiryTimerSetAt;

    // Timestamp of the last one-second tick, used to detect process pauses.
    private long _lastTickTimestamp;

    // When this leader loaded the sessions of earlier terms.
    private long _loadedTimestamp;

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
        (_engineHost, _proposalLanes, _dispatcher, _payloadSource, _clock) = (host, lanes, dispatcher, payloads, clock);
        (_backgroundTasks, _timeProvider, _options, _logger) =
            (tasks, options.SessionClock ?? tasks.TimeProvider, options, logger);
        _expiryTimer = tasks.CreateTimer(ExpireUnresponsiveSessions, _timeProvider);
        _keepAliveRetryTimer = tasks.CreateTimer(AcknowledgeKeepAlives, _timeProvider);
        _tickTimer = tasks.CreateTimer(OnTick, _timeProvider);
    }

    /// <summary>The current cluster time, in ms since the cluster epoch.</summary>
    public long NowMs => _clock.NowMs();

    /// <inheritdoc cref="ProposalLanes.FeatureLevel"/>
    public int FeatureLevel => _proposalLanes.FeatureLevel;

    /// <summary>Called after a lease's progress has changed.</summary>
    public Action<FencingToken>? ProgressReported { get; set; }

    /// <summary>The latest progress reported for a lease.</summary>
    public RunProgress? GetLeaseProgress(uint session, FencingToken token) =>
        _sessions.TryGetValue(session, out var live) && live.ProgressByToken.TryGetValue(token.Value, out var progress)
            ? progress
            : null;

    /// <summary>
    /// If the cluster is paused after a restore, loading the sessions is deferred until it is resumed.
    /// </summary>
    public void OnTermStarted(in TermStart start)
    {
        if (!start.IsClusterPaused)
        {
            LoadInheritedSessions();
        }
    }

    /// <summary>Loads the sessions from the engine. Each gets a full TTL to reach the new leader.</summary>
    public void LoadInheritedSessions()
    {
        var now = _timeProvider.GetTimestamp();
        foreach (var view in _engineHost.Read(static engine => ListOpenSessions(engine)))
        {
            _sessions.Add(view.Number, new LiveSession(view, now) { IsExpiring = view.IsExpiring });
        }

        _inheritedSessionsByWorker =
            _sessions.Values.ToLookup(static session => session.WorkerName, StringComparer.Ordinal);
        _lastTickTimestamp = _loadedTimestamp = now;
        _tickTimer.Change(TickInterval, TickInterval);
        foreach (var expiring in _sessions.Values.Where(static session => session.IsExpiring).ToArray())
        {
            _backgroundTasks.ObserveFailure(ExpireSessionAsync(expiring));
        }

        ScheduleExpiryCheck();
    }

    /// <summary>Redirects workers to the next leader and clears all state when the term ends.</summary>
    public void OnTermEnded()
    {
        foreach (var session in _sessions.Values.ToArray())
        {
            var sendQueue = session.Connection?.SendQueue;
            session.Connection = null;
            sendQueue?.CloseWithReason(DisconnectReason.NotLeader);
        }

        _tickTimer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _sessions.Clear();
        _uncertainOpenIds.Clear();
        _resendsByNamespace.Clear();
        _inheritedSessionsByWorker = null;
        foreach (var pending in _pendingKeepAlives)
        {
            pending.Response.TrySetException(new NotLeaderException());
        }

        _pendingKeepAlives.Clear();
    }

    public void OnApplied(AppliedEntry applied)
    {
        AddOpenedSessions(applied);
        foreach (var block in applied.Effects.GrantedLeases)
        {
            FindSendQueue(block.Session, applied.Index)?.Enqueue(block);
        }

        foreach (var group in applied.Effects.LeaseNotices.GroupBy(static notice => notice.SessionNumber))
        {
            FindSendQueue(group.Key, applied.Index)?.Enqueue([.. group]);
        }

        RecallAfterPauses(applied.Effects);
        foreach (var number in applied.Effects.ClosedSessions)
        {
            RemoveClosedSession(number);
        }

        AcknowledgeKeepAlives();
    }

    /// <summary>Proposes a session's command in its namespace's turn, which keeps its commands in order.</summary>
    /// <param name="session">Null for a closed session.</param>
    /// <param name="command">The command.</param>
    public Task<AppliedCommand> ProposeAsync(LiveSession? session, Command command) =>
        _proposalLanes.ProposeAsync(EntryHeader.LeaderCallerName, command, GetCommandOwner(session));

    /// <summary>
    /// Proposes a command that returns leases to their queues, and repeats it after an unknown outcome until it is
    /// applied, the session closes or the term ends. Until then the leases are not redelivered, because the command
    /// could return a running job.
    /// </summary>
    public async Task<Result> ReturnLeasesAsync(LiveSession session, long[] tokens, Command command)
    {
        session.BeginReturn(tokens);
        try
        {
            return await ProposeUntilKnownAsync(session, command);
        }
        finally
        {
            session.EndReturn(tokens);
        }
    }

    /// <summary>Proposes a worker's acks, after adding the keys that they pause.</summary>
    public Task<AppliedCommand> ProposeAcksAsync(LiveSession? session, AckRuns ack) =>
        Array.Exists(ack.Items, static item => item.AckType == AckType.KeyRateLimited)
            ? ProposeWithKeysAsync(session, ack)
            : ProposeAsync(session, ack);

    /// <summary>
    /// Proposes the acks of a worker that does not wait for the response. Successes are urgent only if the worker's
    /// queues have ready jobs, which may wait for the slot, a concurrency limit or an ordered key.
    /// </summary>
    public Task<AppliedCommand> ProposeStreamedAcksAsync(LiveSession session, AckRuns ack) =>
        Array.TrueForAll(ack.Items, static item => item.AckType == AckType.Success)
            ? _proposalLanes.ProposeDelayableAsync(
                ack, GetCommandOwner(session),
                () => _engineHost.Read(engine => session.QueueIds.Any(engine.Queues.HasReadyRuns)))
            : ProposeAcksAsync(session, ack);

    /// <summary>
    /// Resumes the requested session, or opens one with a new ID. Two open sessions must not share an ID, because acks
    /// and heartbeats would reach only the newer one.
    /// </summary>
    /// <returns>Null after a wait for another change to that ID. Check the leadership again, then retry.</returns>
    public async Task<SessionConnection?> TryOpenOrResumeAsync(
        string caller, WorkerHello hello, SessionId newId, IWorkerSink sink)
    {
        if (FindSessionToResume(hello) is { } known)
        {
            return ResumeSession(known, ReadLeases(known), caller, hello, sink);
        }

        if ((_pendingOpensById.GetValueOrDefault(newId).Done
            ?? _sessions.GetValueOrDefault(FindSessionNumber(newId))?.Expiry) is { IsCompleted: false } change)
        {
            await change;
            return null;
        }

        var opened = new TaskCompletionSource();
        _pendingOpensById.Add(newId, (caller, opened.Task));
        try
        {
            if (!_uncertainOpenIds.Contains(newId))
            {
                return await OpenNewSessionAsync(caller, hello, newId, sink);
            }

            // Once a later entry is applied, the earlier open has been applied or never will be.
            await _proposalLanes.ProposeAsync(new AdvanceTime(NowMs));
            _uncertainOpenIds.Remove(newId);
            return null;
        }
        catch (CommitUnknownException) when (hello.NewSessionId is not null)
        {
            _uncertainOpenIds.Add(newId);
            throw;
        }
        finally
        {
            _pendingOpensById.Remove(newId);
            opened.SetResult();
        }
    }

    private async Task<SessionConnection> OpenNewSessionAsync(
        string caller, WorkerHello hello, SessionId newId, IWorkerSink sink)
    {
        if (_sessions.Count + _pendingOpensById.Count > MaxSessionsPerClient
            && CountOpenAndOpeningSessions(caller) > MaxSessionsPerClient)
        {
            throw new SessionRejectedException(
                $"Client {caller} has reached the limit of {MaxSessionsPerClient} sessions. After a disconnect, "
                + "resume the session or wait a few seconds for it to expire instead of opening another one.");
        }

        var open = new OpenSession(newId, hello.Namespace, hello.Queues, hello.TtlMs, hello.WorkerName)
        {
            WorkerVersion = hello.WorkerVersion,
            IsInOrder = hello.HasStrictQueueOrder,
        };
        var applied = await _proposalLanes.ProposeAsync(caller, open, hello.Namespace);
        if (applied.Result.Code != ResultCode.Done)
        {
            throw new SessionRejectedException(applied.Result.Code);
        }

        if (!_sessions.TryGetValue((uint)applied.Result.ReturnValue, out var session) || session.Id != open.Id)
        {
            throw new NotLeaderException();
        }

        MarkPredecessorAbandoned(session);
        (session.Address, session.JobTypes) = (hello.Address ?? caller, hello.JobTypes);
        (session.IsPolling, session.IsSinglePoll) = (hello.IsPolling, hello.IsSinglePoll);
        session.DeclaredSlotCount = hello.DeclaredSlotCount;
        session.Capabilities = hello.Capabilities;
        session.Connection = new SessionConnection(this, session, CreateSendQueue(session, sink), applied.LogIndex)
        {
            LostLeaseTokens = hello.HeldTokens,
        };
        return session.Connection;
    }

    private int CountOpenAndOpeningSessions(string caller) =>
        _pendingOpensById.Values.Count(open => open.Caller == caller)
        + _sessions.Values.Count(session => session.ClientName == caller && !_pendingOpensById.ContainsKey(session.Id));

    public void SetCredit(LiveSession session, int slots, int prefetch, long bytes)
    {
        session.AreStartedTokensComplete = true;
        session.SlotCount = Math.Clamp(slots, 0, Limits.MaxLeasesPerSession);
        session.PrefetchCount = Math.Clamp(prefetch, 0, Limits.MaxLeasesPerSession - session.SlotCount);
        session.MaxLeasedBytes = Math.Max(bytes, 0);
        if (session.SlotCount + session.PrefetchCount > 0 && session is { IsExpiring: false, IsDrained: false })
        {
            _dispatcher.AddSession(session);
        }
        else
        {
            _dispatcher.RemoveSession(session);
        }
    }

    /// <summary>Drains a worker. Does nothing if the session is not open.</summary>
    public void DrainWorker(uint number)
    {
        if (_sessions.TryGetValue(number, out var session))
        {
            session.IsDrained = true;
            _dispatcher.RemoveSession(session);
            session.Connection?.SendQueue.SendDrain();
        }
    }

    public void MarkLeasesStarted(LiveSession session, IReadOnlyList<long> tokens)
    {
        session.StartedLeaseTokens.UnionWith(tokens);
        if (session.StartedLeaseTokens.Count > session.TokenPruneThreshold)
        {
            session.PruneStartedTokens(ReadLeases(session).Leases);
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
            session.LastSeenTimestamp = _timeProvider.GetTimestamp();
            if (HasRecentQuorumContact())
            {
                return Task.CompletedTask;
            }
        }

        var response = new TaskCompletionSource();
        _pendingKeepAlives.Add((session, response));
        _keepAliveRetryTimer.Change(_options.RetryDelay, Timeout.InfiniteTimeSpan);
        return response.Task;
    }

    /// <summary>Closes the session at the worker's request.</summary>
    public Task CloseSessionAsync(LiveSession session, string reason)
    {
        session.CloseReason = reason;
        return ExpireSessionAsync(session, session.Connection?.FirstOwnToken ?? long.MaxValue);
    }

    /// <summary>Detaches a lost connection from its session.</summary>
    public void DetachConnection(LiveSession session)
    {
        session.Connection = null;
        session.SlotCount = 0;
        session.PrefetchCount = 0;
        _dispatcher.RemoveSession(session);
        _resendsByNamespace.GetValueOrDefault(session.NamespaceId)?.Remove(session);
    }

    public void Dispose()
    {
        _expiryTimer.Dispose();
        _keepAliveRetryTimer.Dispose();
        _tickTimer.Dispose();
    }

    private static List<SessionView> ListOpenSessions(JobEngine engine)
    {
        var views = new List<SessionView>();
        foreach (var number in engine.Sessions.OpenSessionNumbers)
        {
            if (engine.Sessions.Find(number) is { } view)
            {
                views.Add(view);
            }
        }

        return views;
    }

    private async Task<Result> ProposeUntilKnownAsync(LiveSession session, Command command)
    {
        for (var isRepeat = false; ; isRepeat = true)
        {
            try
            {
                return (await ProposeAsync(session, command)).Result;
            }
            catch (Exception error) when (
                error is CommitUnknownException || (isRepeat && error is NotLeaderException or OverloadedException))
            {
                await Task.Delay(_options.RetryDelay, _timeProvider);
                if (_sessions.GetValueOrDefault(session.Number) != session)
                {
                    throw new CommitUnknownException();
                }
            }
        }
    }

    private string GetCommandOwner(LiveSession? session) => session is null
        ? ClosedSessionsOwner
        : session.NamespaceName ??= GetNamespaceName(session.NamespaceId);

    private string GetNamespaceName(uint number) => _engineHost.Read(engine => engine.Namespaces.GetName(number));

    private async Task<AppliedCommand> ProposeWithKeysAsync(LiveSession? session, AckRuns ack) =>
        await ProposeAsync(session, ack with { Items = await _payloadSource.AddKeysAsync(ack.Session, ack.Items) });

    private void AddOpenedSessions(AppliedEntry applied)
    {
        for (var i = 0; i < applied.Results.Length; i++)
        {
            if (applied.Entry.Commands[i] is OpenSession && applied.Results[i].Code == ResultCode.Done)
            {
                var number = (uint)applied.Results[i].ReturnValue;
                if (_engineHost.Read(engine => engine.Sessions.Find(number)) is { } view)
                {
                    var session = new LiveSession(view, _timeProvider.GetTimestamp())
                    {
                        AreStartedTokensComplete = true,
                    };
                    _sessions.TryAdd(number, session);
                    ScheduleExpiryCheck(
                        session.ExpiryTimeout < IdleSessionTimeout ? session.ExpiryTimeout : IdleSessionTimeout);
                }
            }
        }
    }

    private WorkerSendQueue? FindSendQueue(uint number, long index) =>
        _sessions.GetValueOrDefault(number)?.Connection is { } connection && index > connection.OpenedAtLogIndex
            ? connection.SendQueue
            : null;

    private void RemoveClosedSession(uint number)
    {
        if (!_sessions.Remove(number, out var session))
        {
            return;
        }

        session.IsExpiring = true;
        var sendQueue = session.Connection?.SendQueue;
        DetachConnection(session);
        sendQueue?.CloseWithReason(session.CloseReason);
    }

    private bool HasRecentQuorumContact() =>
        _proposalLanes.LastQuorumTimestamp != long.MinValue
        && _timeProvider.GetElapsedTime(_proposalLanes.LastQuorumTimestamp) <= _options.MaxQuorumContactAge;

    private void AcknowledgeKeepAlives()
    {
        if (_pendingKeepAlives.Count == 0)
        {
            return;
        }

        var isFresh = HasRecentQuorumContact();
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
            _keepAliveRetryTimer.Change(_options.RetryDelay, Timeout.InfiniteTimeSpan);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information,
            "Worker session {Session} expired after {SilentMs} ms without a keep-alive. Its jobs will be reassigned.")]
        public static partial void Silent(ILogger logger, string session, long silentMs);
    }
}
