using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// Runs all leader-only work: proposals, time, sessions and grants. It runs on one <see cref="SerialScheduler"/>, which
/// callers must also use.
/// </summary>
public sealed partial class LeaderRuntime : IAsyncDisposable
{
    private const int RewindHeadroomDays = 366;

    // A follower needs at least this many new entries to take a checkpoint.
    private const int EntriesPerCheckpoint = 8;

    // The delay before the leader reinitializes after an internal error, so that a recurring error cannot flood the
    // Raft log or fill the disk with log messages.
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan ReceivedTimeAgeMax = TimeSpan.FromSeconds(10);

    private readonly IReplicatedLog _log;
    private readonly EngineHost _host;
    private readonly SerialScheduler _scheduler;
    private readonly TimeProvider _time;
    private readonly Func<ulong> _random;
    private readonly LeaderOptions _options;
    private readonly ILogger _logger;
    private readonly BackgroundTasks _tasks;
    private readonly LeaderClock _clock;
    private readonly ProposalLanes _lanes;
    private readonly TimeAdvancer _timeAdvancer;
    private readonly Dispatcher _dispatcher;
    private readonly SessionTracker _sessions;
    private readonly PayloadPrefetcher _prefetcher;
    private readonly ScheduleDriver _schedules;

    // The leader's components. Each may depend on those before it, so they start in this order and stop in reverse.
    private readonly ILeaderPart[] _parts;
    private readonly SharedBarrier _barrier;
    private readonly Mailbox<AppliedEntry> _applied;
    private TaskCompletionSource _serving = new();
    private ClusterTime? _receivedTime;
    private long _receivedTimeAt;
    private bool _isStepping;
    private long _endedTerm = -1;
    private long _startIndex;

    public LeaderRuntime(
        IReplicatedLog log,
        EngineHost host,
        SerialScheduler scheduler,
        TimeProvider time,
        IPayloadReader payloads,
        Func<ulong> random,
        LeaderOptions options,
        ILogger logger)
    {
        (_log, _host, _scheduler, _time) = (log, host, scheduler, time);
        (_random, _options, _logger) = (random, options, logger);
        _tasks = new BackgroundTasks(scheduler, time, Restart);
        _clock = new LeaderClock(time, options.Clocks);
        _lanes = new ProposalLanes(log, _tasks, _clock, options, logger);
        _timeAdvancer = new TimeAdvancer(_clock, _lanes, _tasks, options.Disk);
        _dispatcher = new Dispatcher(host, _lanes, options);
        _prefetcher = new PayloadPrefetcher(host, _dispatcher, payloads, _clock, _tasks, logger);
        _sessions = new SessionTracker(
            host, _lanes, _dispatcher, new PayloadSource(host, payloads, _clock, time, options, logger), _clock, _tasks,
            options, logger);
        var planner = new BlockPlanner(payloads, _clock, options.Planning ?? scheduler, logger);
        _schedules = new ScheduleDriver(host, _lanes, _dispatcher, planner, _tasks, time, options, logger);
        _parts =
        [
            _dispatcher,
            _sessions,
            _timeAdvancer,
            _prefetcher,
            new FollowUps(host, _lanes, payloads, time, options, logger),
            _schedules,
            new BulkOperationRunner(host, _lanes, () => FailedRequests(), _tasks, time, options, logger),
        ];
        _barrier = new SharedBarrier(log);
        _applied = new Mailbox<AppliedEntry>(scheduler, OnApplied);
        _lanes.Attach(_dispatcher, _timeAdvancer);
        _lanes.TermLost += End;
        _sessions.ProgressReported = token => ProgressReported?.Invoke(token);
    }

    /// <summary>True if this node is the leader and has applied the first command of its term.</summary>
    public bool IsLeading { get; private set; }

    /// <summary>The term in which this node is, or is becoming, leader; otherwise -1.</summary>
    public long Term { get; private set; } = -1;

    /// <summary>On the leader, the cluster's feature level, including any increase that is not committed yet.</summary>
    public int Level => _lanes.Level;

    /// <summary>The <see cref="RequestFingerprint"/> hashes of requests that the cluster failed to apply.</summary>
    public Func<IReadOnlyCollection<ulong>> FailedRequests { get; set; } = static () => [];

    /// <summary>
    /// True if the whole cluster has halted at an entry it cannot apply. Reads still work and return the state before
    /// that entry.
    /// </summary>
    public bool IsHalted { get; set; }

    /// <summary>
    /// Raised on an unexpected failure. The boolean argument is true if the node can no longer lead and must stop, and
    /// false if the runtime recovers by reinitializing its leader state.
    /// </summary>
    public event Action<Exception, bool>? Failed;

    /// <summary>Raised when this node has stopped leading.</summary>
    public event Action? TermEnded;

    /// <summary>Raised when the handler of a lease has reported progress.</summary>
    public event Action<FencingToken>? ProgressReported;

    private int InitialFeatureLevel => _options.Bootstrap?.FeatureLevel ?? FeatureLevels.Newest;

    /// <summary>Subscribes to the replicated log's events.</summary>
    public void Start()
    {
        _receivedTimeAt = _time.BootTicks();
        _host.Applied += _applied.Post;
        _log.Leading += OnLeading;
        _log.Stopped += OnStopped;
    }

    /// <summary>Proposes a command and waits for its result.</summary>
    /// <exception cref="NotLeaderException">The command was definitely not committed.</exception>
    /// <exception cref="CommitUnknownException">It is unknown whether the command was committed.</exception>
    /// <exception cref="OverloadedException">Too many commands are queued.</exception>
    /// <exception cref="RequestSkippedException">The cluster previously failed to apply this request.</exception>
    public Task<AppliedCommand> ProposeAsync(string caller, Command command)
    {
        // Reject requests that previously failed to apply. Submits are exempt, because the API layer checks each job
        // individually.
        if (command is not SubmitJobs && FailedRequests() is { Count: > 0 } failed
            && failed.Contains(RequestFingerprint.Of(command)))
        {
            throw new RequestSkippedException();
        }

        return _lanes.ProposeAsync(caller, command);
    }

    /// <summary>Raises the cluster's feature level, starting with this command's entry.</summary>
    public Task<AppliedCommand> ProposeLevelAsync(string caller, int level)
    {
        _lanes.RaiseLevel(level);
        return _lanes.ProposeAsync(caller, new RecordAuditEvent(AuditAction.FinalizeUpgrade, $"{level}"));
    }

    /// <summary>
    /// A read barrier. Returns a log index that this node has applied and that includes every write acknowledged before
    /// the call.
    /// </summary>
    /// <exception cref="NotLeaderException">This node is no longer the leader.</exception>
    public async Task<long> BarrierAsync(CancellationToken token)
    {
        if (IsHalted || StaleRead.IsAllowed)
        {
            return _host.AppliedIndex;
        }

        await WhenServingAsync();
        return await _barrier.WaitAsync(Term, token);
    }

    /// <summary>
    /// Appends enough log entries to let another node take a checkpoint, then performs a read barrier and returns its
    /// index. See <see cref="BarrierAsync"/>.
    /// </summary>
    public async Task<long> AdvanceForCheckpointAsync(CancellationToken token)
    {
        await WhenServingAsync();
        for (var i = 0; i < EntriesPerCheckpoint; i++)
        {
            await _lanes.ProposeAsync(new AdvanceTime(_clock.NowMs()));
        }

        return await BarrierAsync(token);
    }

    /// <summary>
    /// Waits until the next block of schedules has been planned. A schedule change that was rejected with
    /// <see cref="ResultCode.NotSettled"/> can then be retried.
    /// </summary>
    public Task WhenPlannedAsync() => _schedules.NextBlockAsync();

    /// <summary>Opens a worker session on a new connection, or resumes the requested session.</summary>
    public async Task<SessionConnection> OpenWorkerAsync(string caller, WorkerHello hello, IWorkerSink sink)
    {
        await WhenServingAsync();
        if (hello.ResumeSession.Length > 0)
        {
            // Confirm leadership before resuming the session, because a newer leader may have accepted acks that this
            // node has not seen. Resending an already acked lease would run the job twice with the same fencing token.
            await _barrier.WaitAsync(Term, CancellationToken.None);
        }

        return await _sessions.OpenAsync(caller, hello, hello.NewId ?? new SessionId(_random(), _random()), sink);
    }

    /// <summary>Looks up the numeric ID of a session that is open or was closed within the last day.</summary>
    public uint? NumberOf(string session) => SessionIds.TryParse(session, out var id)
        ? _host.Read(engine => engine.Sessions.TryFind(id, out var number) ? number : (uint?)null)
        : null;

    /// <summary>The latest progress reported for a lease, or null.</summary>
    public RunProgress? ProgressOf(uint session, FencingToken token) => _sessions.ProgressOf(session, token);

    /// <summary>Acks a lease on behalf of a polling worker.</summary>
    public async Task<ResultCode> AckAsync(SessionId session, AckItem item)
    {
        await WhenServingAsync();
        return await _sessions.AckAsync(session, item);
    }

    /// <summary>Releases a lease on behalf of a polling worker that has interrupted the handler.</summary>
    public async Task<ResultCode> ReleaseAsync(SessionId session, RunRef run)
    {
        await WhenServingAsync();
        return await _sessions.ReleaseAsync(session, run);
    }

    /// <summary>
    /// Handles a polling worker's heartbeat. Returns whether the handler should stop, or null if the lease is lost.
    /// </summary>
    public async Task<bool?> RenewAsync(SessionId session, FencingToken token, (int Percent, string Note)? progress)
    {
        await WhenServingAsync();
        return await _sessions.RenewAsync(session, token, progress);
    }

    /// <summary>Handles a polling worker's keep-alive. Returns false if the session is not open.</summary>
    public async Task<bool> RenewSessionAsync(SessionId session, string address, int? slots)
    {
        await WhenServingAsync();
        return await _sessions.RenewSessionAsync(session, address, slots);
    }

    /// <summary>The leader's view of a session's worker, or null if the session is not open.</summary>
    public WorkerView? FindWorker(uint session) => _sessions.FindWorker(session);

    /// <summary>Drains a worker: it receives no new jobs, finishes its current jobs and exits.</summary>
    public void DrainWorker(uint session) => _sessions.Drain(session);

    /// <summary>The workers subscribed to a queue, oldest first.</summary>
    public IReadOnlyList<WorkerView> WorkersOf(uint queue, int countMax) => _sessions.WorkersOf(queue, countMax);

    /// <inheritdoc cref="SessionTracker.CountAbandoned"/>
    public Dictionary<uint, int> CountAbandoned() => _sessions.CountAbandoned();

    public async ValueTask DisposeAsync()
    {
        _log.Leading -= OnLeading;
        _log.Stopped -= OnStopped;
        _host.Applied -= _applied.Post;
        await _scheduler.Factory.StartNew(() => End(Term));
        _sessions.Dispose();
        _prefetcher.Dispose();
        _timeAdvancer.Dispose();
        _lanes.Dispose();
    }

    private void OnLeading(long term) => _tasks.Post(() => Begin(term));

    private void OnStopped(long term) => _tasks.Post(() =>
    {
        _endedTerm = Math.Max(_endedTerm, term);
        End(term);
    });

    // Starts leading in a term. Leadership events may arrive late or out of order, so the call is ignored unless the
    // term is newer than any seen so far and this node is still its leader.
    private void Begin(long term)
    {
        if (term <= _endedTerm || term <= Term || _log.LeaderTerm != term)
        {
            return;
        }

        End(Term);
        Open(term, TimeSpan.Zero);
    }

    private void Open(long term, TimeSpan delay)
    {
        Invariant.Holds(Term < 0);
        Term = term;
        _serving = new TaskCompletionSource();
        _lanes.Open(term);
        Log.Elected(_logger, term);
        _tasks.Watch(InitializeTermAsync(term, delay));
    }

    // Rebuilds the leader's in-memory state from the engine after an unexpected error, as a new leader would. Exiting
    // would be worse: a client that retries the offending request would crash each leader in turn.
    private void Restart(Exception error)
    {
        // Do not restart for these errors: the first three are expected when a term ends or the node is overloaded, and
        // CorruptStateException already stops the node.
        if (error is NotLeaderException or CommitUnknownException or OverloadedException or CorruptStateException)
        {
            return;
        }

        Log.Failed(_logger, error);
        var (term, isLeading) = (Term, IsLeading);
        End(term);
        if (isLeading && _log.LeaderTerm == term)
        {
            Open(term, RestartDelay);
        }

        Failed?.Invoke(error, term >= 0 && !isLeading);
    }

    private void End(long term)
    {
        if (term < 0 || term != Term)
        {
            return;
        }

        Log.Ended(_logger, term);
        _endedTerm = Math.Max(_endedTerm, term);
        if (IsLeading)
        {
            ReceiveTime(Time!);
        }

        IsLeading = false;
        Term = -1;
        _host.Jobs.Stop();
        _lanes.Close();
        foreach (var part in _parts.Reverse())
        {
            part.End();
        }

        _serving.TrySetException(new NotLeaderException());
        _ = _serving.Task.Exception;
        TermEnded?.Invoke();
    }

    private async Task InitializeTermAsync(long term, TimeSpan delay)
    {
        await Task.Delay(delay, _time);
        if (await FindTimeAsync(term) is not { } clusterTime)
        {
            return;
        }

        _clock.Begin(clusterTime, _options.Clocks?.AgreedTime);
        while (Term == term && !IsLeading)
        {
            var (isBootstrapped, epochUnixMs, level, clockMs, rewinds) = _host.Read(static engine =>
                (engine.IsBootstrapped, engine.EpochUnixMs, engine.Level, engine.Clock.NowMs, engine.Clock.Rewinds));
            Command first = isBootstrapped ? new NewTerm() : NewGenesis();
            _clock.Bind(first is Genesis genesis ? genesis.EpochUnixMs : epochUnixMs, clockMs, rewinds);
            var outcome = await _lanes.ProposeAloneAsync(
                _clock.NowMs(), isBootstrapped ? level : InitialFeatureLevel,
                !isBootstrapped && _options.Bootstrap?.CreateFirstToken() is { } token ? [first, token] : [first]);
            if (outcome == ProposalOutcome.Applied && isBootstrapped)
            {
                // Startup continues in ProcessApplied, which starts serving when the applied NewTerm entry arrives.
                return;
            }

            if (outcome != ProposalOutcome.Applied)
            {
                await Task.Delay(_options.RetryDelay, _time);
            }

            if (Term == term && _log.LeaderTerm != term)
            {
                End(term);
            }
        }
    }

    private Genesis NewGenesis()
    {
        var now = DateTimeOffset.UnixEpoch.AddTicks(_clock.OffsetTicks + _time.BootTicks());

        // Set the epoch a year in the past. The nodes' clocks may be wrongly ahead right now, and cluster time can
        // never be rewound to before its epoch.
        var midnight = new DateTimeOffset(now.UtcDateTime.Date, TimeSpan.Zero).AddDays(-RewindHeadroomDays);
        Span<byte> id = stackalloc byte[16];
        BitConverter.TryWriteBytes(id, _random());
        BitConverter.TryWriteBytes(id[8..], _random());
        var clusterId = _options.Bootstrap?.ClusterId ?? new Guid(id);
        return new Genesis(
            midnight.ToUnixTimeMilliseconds(), new HashKey(_random(), _random()), clusterId, InitialFeatureLevel)
        {
            NeedsTokens = _options.NeedsTokens,
        };
    }

    private void OnApplied(AppliedEntry applied)
    {
        try
        {
            ProcessApplied(applied);
        }
        catch (Exception error)
        {
            (applied.Context as PendingEntry)?.Fail(ProposalOutcome.Unknown);
            Restart(error);
        }
    }

    private void ProcessApplied(AppliedEntry applied)
    {
        if (applied.Context is PendingEntry entry)
        {
            _lanes.Complete(entry, applied);
        }

        if (applied.Term != Term)
        {
            return;
        }

        if (!IsLeading)
        {
            if (applied.Entry.Commands is not [NewTerm])
            {
                return;
            }

            Serve();
        }

        if (_clock.IsPaused && !_host.Read(static engine => engine.IsPaused))
        {
            // The cluster was just resumed after a restore. All worker sessions predate the restore, so they expire
            // now. It is unknown which of their leased runs had started, so all are treated as started.
            _clock.Resume();
            _sessions.Begin();
        }

        _clock.SyncToLog(applied.ClockMs, applied.Rewinds);

        // Skip entries that were already applied when Serve read the engine's state.
        if (applied.Index > _startIndex)
        {
            foreach (var part in _parts)
            {
                part.OnApplied(applied);
            }

            _lanes.Wake();
        }
    }

    // Starts serving as leader. All components are initialized from the engine's state, because nothing is kept from
    // earlier terms.
    private void Serve()
    {
        var start = _host.Read(engine => new TermStart(
            _host.AppliedIndex, engine.Level, engine.EpochUnixMs, engine.Clock.NowMs, engine.Clock.Rewinds,
            engine.Due.NextMs, engine.IsPaused));
        _startIndex = start.Index;
        IsLeading = true;
        _clock.Bind(start.EpochUnixMs, start.ClockMs, start.Rewinds);
        if (start.IsPaused)
        {
            _clock.Pause(start.ClockMs);
        }

        _host.Jobs.Start();
        foreach (var part in _parts)
        {
            part.Begin(in start);
        }

        _lanes.Serve(start.Level);
        _serving.TrySetResult();
        Log.Serving(_logger, Term);
    }

    private Task WhenServingAsync() => Term < 0 ? throw new NotLeaderException() : _serving.Task;

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Debug, "Elected in term {Term}; proposing the term's first command.")]
        public static partial void Elected(ILogger logger, long term);

        [LoggerMessage(2, LogLevel.Information, "This node is the leader for term {Term}.")]
        public static partial void Serving(ILogger logger, long term);

        [LoggerMessage(3, LogLevel.Information, "This node is no longer the leader: term {Term} has ended.")]
        public static partial void Ended(ILogger logger, long term);

        [LoggerMessage(5, LogLevel.Warning,
            "Cluster time was {Error} behind the members' clocks and has been corrected.")]
        public static partial void Stepped(ILogger logger, TimeSpan error);

        [LoggerMessage(6, LogLevel.Warning,
            "Cluster time was {Error} ahead of the members' clocks and has been set back.")]
        public static partial void Rewind(ILogger logger, TimeSpan error);

        [LoggerMessage(4, LogLevel.Error,
            "Internal error on the leader. Please report this. The leader will reinitialize and workers will "
            + "reconnect.")]
        public static partial void Failed(ILogger logger, Exception error);
    }
}
