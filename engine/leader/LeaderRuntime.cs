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
    private const int EpochBackdateDays = 366;

    // A follower needs at least this many new entries to take a checkpoint.
    private const int MinEntriesForCheckpoint = 8;

    // The delay before the leader reinitializes after an internal error, so that a recurring error cannot flood the
    // Raft log or fill the disk with log messages.
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MaxReceivedTimeAge = TimeSpan.FromSeconds(10);

    private readonly IReplicatedLog _replicatedLog;
    private readonly EngineHost _engineHost;
    private readonly SerialScheduler _scheduler;
    private readonly TimeProvider _timeProvider;
    private readonly Func<ulong> _random;
    private readonly LeaderOptions _options;
    private readonly ILogger _logger;
    private readonly BackgroundTasks _backgroundTasks;
    private readonly LeaderClock _clock;
    private readonly ProposalLanes _proposalLanes;
    private readonly TimeAdvancer _timeAdvancer;
    private readonly Dispatcher _dispatcher;
    private readonly SessionTracker _sessionTracker;
    private readonly PayloadPrefetcher _prefetcher;
    private readonly ScheduleDriver _scheduleDriver;

    // The leader's components. Each may depend on those before it, so they start in this order and stop in reverse.
    private readonly ILeaderComponent[] _components;
    private readonly SharedBarrier _readBarrier;
    private readonly Mailbox<AppliedEntry> _appliedEntryMailbox;
    private TaskCompletionSource _servingSignal = new();
    private ClusterTime? _lastReceivedTime;
    private long _timeReceivedAtTicks;
    private bool _isCorrectingTime;
    private long _lastEndedTerm = -1;
    private long _appliedIndexAtServingStart;
    private long _lastProcessedIndex;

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
        (_replicatedLog, _engineHost, _scheduler, _timeProvider) = (log, host, scheduler, time);
        (_random, _options, _logger) = (random, options, logger);
        _backgroundTasks = new BackgroundTasks(scheduler, time, RestartAfterError);
        _clock = new LeaderClock(time, options.MemberClocks);
        _proposalLanes = new ProposalLanes(log, _backgroundTasks, _clock, options, logger)
        {
            RecentWrites = new RecentWrites(time),
        };
        _timeAdvancer = new TimeAdvancer(_clock, _proposalLanes, _backgroundTasks, options.DiskStatus);
        _dispatcher = new Dispatcher(host, _proposalLanes, options);
        _prefetcher = new PayloadPrefetcher(host, _dispatcher, payloads, _clock, _backgroundTasks, logger);
        _sessionTracker = new SessionTracker(
            host, _proposalLanes, _dispatcher, new PayloadSource(host, payloads, _clock, time, options, logger), _clock,
            _backgroundTasks, options, logger);
        var planner = new BlockPlanner(payloads, _clock, options.PlanningScheduler ?? scheduler);
        _scheduleDriver =
            new ScheduleDriver(host, _proposalLanes, _dispatcher, planner, _backgroundTasks, time, options, logger);
        _components =
        [
            _dispatcher,
            _sessionTracker,
            _timeAdvancer,
            _prefetcher,
            new FollowUpSubmitter(host, _proposalLanes, payloads, time, options, logger),
            _scheduleDriver,
            new BulkOperationRunner(
                host, _proposalLanes, () => FailedRequestHashes(), _backgroundTasks, time, options, logger),
            new ChildStepRunner(
                host, _proposalLanes, payloads, () => FailedRequestHashes(), _backgroundTasks, time, options, logger),
        ];
        _readBarrier = new SharedBarrier(log);
        Workers = new WorkerSessions(_sessionTracker, host, random, WhenServingAsync, ConfirmLeadershipAsync);
        _appliedEntryMailbox = new Mailbox<AppliedEntry>(scheduler, OnApplied);
        _proposalLanes.SetCommandSources(_dispatcher, _timeAdvancer);
        _proposalLanes.TermLost += EndTerm;
        _sessionTracker.ProgressReported = token => ProgressReported?.Invoke(token);
    }

    /// <summary>The calls of workers, and the leader's view of them.</summary>
    public WorkerSessions Workers { get; }

    /// <summary>True if this node is the leader and has applied the first command of its term.</summary>
    public bool IsLeading { get; private set; }

    /// <summary>The term in which this node is, or is becoming, leader; otherwise -1.</summary>
    public long Term { get; private set; } = -1;

    /// <summary>On the leader, the cluster's feature level, including any increase that is not committed yet.</summary>
    public int FeatureLevel => _proposalLanes.FeatureLevel;

    /// <summary>The <see cref="RequestFingerprint"/> hashes of requests that the cluster failed to apply.</summary>
    public Func<IReadOnlyCollection<ulong>> FailedRequestHashes { get; set; } = static () => [];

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

    private int InitialFeatureLevel => _options.Bootstrap?.FeatureLevel ?? FeatureLevels.MaxSupported;

    /// <summary>Subscribes to the replicated log's events.</summary>
    public void Start()
    {
        _timeReceivedAtTicks = _timeProvider.BootTicks();
        _engineHost.EntryApplied += PostIfOwnEntry;
        _replicatedLog.LeadershipAcquired += OnLeadershipAcquired;
        _replicatedLog.LeadershipLost += OnLeadershipLost;
    }

    /// <summary>Proposes a command and waits for its result.</summary>
    /// <param name="caller">The name for the audit log.</param>
    /// <param name="command">The command.</param>
    /// <param name="owner">The namespace whose turn the command takes; empty for the leader's own turn.</param>
    /// <exception cref="NotLeaderException">The command was definitely not committed.</exception>
    /// <exception cref="CommitUnknownException">It is unknown whether the command was committed.</exception>
    /// <exception cref="OverloadedException">Too many commands are queued.</exception>
    /// <exception cref="FeatureNotEnabledException">The cluster's feature level is too low.</exception>
    /// <exception cref="CommandTooLargeException">The command does not fit into a log entry.</exception>
    /// <exception cref="RequestSkippedException">The cluster previously failed to apply this request.</exception>
    public Task<AppliedCommand> ProposeAsync(string caller, Command command, string owner = "")
    {
        // Reject requests that previously failed to apply. Submits are exempt, because the API layer checks each job
        // individually.
        if (command is not SubmitJobs && FailedRequestHashes() is { Count: > 0 } failed
            && failed.Contains(RequestFingerprint.Compute(command)))
        {
            throw new RequestSkippedException();
        }

        return _proposalLanes.ProposeAsync(caller, command, owner);
    }

    /// <summary>Raises the cluster's feature level, starting with this command's entry.</summary>
    public Task<AppliedCommand> ProposeFeatureLevelAsync(string caller, int level)
    {
        _proposalLanes.RaiseFeatureLevel(level);
        return _proposalLanes.ProposeAsync(caller, new RecordAuditEvent(AuditAction.FinalizeUpgrade, $"{level}"));
    }

    /// <summary>
    /// A read barrier. Returns a log index that this node has applied and that includes every write acknowledged before
    /// the call.
    /// </summary>
    /// <exception cref="NotLeaderException">This node is no longer the leader.</exception>
    public async Task<long> ReadBarrierAsync(CancellationToken token)
    {
        if (IsHalted || StaleRead.IsAllowed)
        {
            return _engineHost.AppliedIndex;
        }

        await WhenServingAsync();
        return await _readBarrier.WaitAsync(Term, token);
    }

    /// <summary>
    /// Appends enough log entries to let another node take a checkpoint, then performs a read barrier and returns its
    /// index. See <see cref="ReadBarrierAsync"/>.
    /// </summary>
    public async Task<long> PadLogForCheckpointAsync(CancellationToken token)
    {
        await WhenServingAsync();
        for (var i = 0; i < MinEntriesForCheckpoint; i++)
        {
            await _proposalLanes.ProposeAsync(new AdvanceTime(_clock.NowMs()));
        }

        return await ReadBarrierAsync(token);
    }

    /// <summary>
    /// Waits until the next block of schedules has been planned. A schedule change that was rejected with
    /// <see cref="ResultCode.NotSettled"/> can then be retried.
    /// </summary>
    public Task WhenNextBlockPlannedAsync() => _scheduleDriver.WhenNextBlockPlannedAsync();

    /// <inheritdoc cref="ScheduleDriver.PlanForPause"/>
    public void PlanForPause(long scheduleId) => _scheduleDriver.PlanForPause(scheduleId);

    /// <inheritdoc cref="ScheduleDriver.ListFailures"/>
    public PlanningFailure[] ListPlanningFailures() => _scheduleDriver.ListFailures();

    /// <summary>Why a schedule's current definition cannot be planned; null if it can.</summary>
    public PlanningFailure? FindPlanningFailure(long scheduleId) => _scheduleDriver.FindFailure(scheduleId);

    /// <inheritdoc cref="ScheduleDriver.AbandonDefinitionAsync"/>
    public Task AbandonDefinitionAsync(PlanningFailure failure) => _scheduleDriver.AbandonDefinitionAsync(failure);

    /// <inheritdoc cref="RecentWrites"/>
    public long CountRecentBytes(string ns) => _proposalLanes.RecentWrites.Get(ns);

    public async ValueTask DisposeAsync()
    {
        _replicatedLog.LeadershipAcquired -= OnLeadershipAcquired;
        _replicatedLog.LeadershipLost -= OnLeadershipLost;
        _engineHost.EntryApplied -= PostIfOwnEntry;
        await _scheduler.Factory.StartNew(() => EndTerm(Term));
        _sessionTracker.Dispose();
        _prefetcher.Dispose();
        _timeAdvancer.Dispose();
        _proposalLanes.Dispose();
    }

    private void OnLeadershipAcquired(long term) => _backgroundTasks.Post(() => BeginTermIfLeader(term));

    private void OnLeadershipLost(long term) => _backgroundTasks.Post(() =>
    {
        _lastEndedTerm = Math.Max(_lastEndedTerm, term);
        EndTerm(term);
    });

    // Starts leading in a term. Leadership events may arrive late or out of order, so the call is ignored unless the
    // term is newer than any seen so far and this node is still its leader.
    private void BeginTermIfLeader(long term)
    {
        if (term <= _lastEndedTerm || term <= Term || _replicatedLog.LeaderTerm != term)
        {
            return;
        }

        EndTerm(Term);
        OpenTerm(term, TimeSpan.Zero);
    }

    private void OpenTerm(long term, TimeSpan delay)
    {
        Invariant.Holds(Term < 0);
        Invariant.Holds(!IsLeading);
        Invariant.Holds(term >= _lastEndedTerm);
        Term = term;
        _servingSignal = new TaskCompletionSource();
        _proposalLanes.OpenTerm(term);
        Log.Elected(_logger, term);
        _backgroundTasks.ObserveFailure(InitializeTermAsync(term, delay));
    }

    // Rebuilds the leader's in-memory state from the engine after an unexpected error, as a new leader would. Exiting
    // would be worse: a client that retries the offending request would crash each leader in turn.
    private void RestartAfterError(Exception error)
    {
        // Do not restart for these errors: the first three are expected when a term ends or the node is overloaded, and
        // CorruptStateException already stops the node.
        if (error is NotLeaderException or CommitUnknownException or OverloadedException or CorruptStateException)
        {
            return;
        }

        Log.Failed(_logger, error);
        var (term, isLeading) = (Term, IsLeading);
        EndTerm(term);
        if (isLeading && _replicatedLog.LeaderTerm == term)
        {
            OpenTerm(term, RestartDelay);
        }

        Failed?.Invoke(error, term >= 0 && !isLeading);
    }

    private void EndTerm(long term)
    {
        if (term < 0 || term != Term)
        {
            return;
        }

        Log.Ended(_logger, term);
        _lastEndedTerm = Math.Max(_lastEndedTerm, term);
        if (IsLeading)
        {
            ReceiveClusterTime(CurrentClusterTime!);
        }

        IsLeading = false;
        Term = -1;
        _engineHost.JobCache.DisableAndClear();
        _proposalLanes.CloseTerm();
        foreach (var part in _components.Reverse())
        {
            part.OnTermEnded();
        }

        _servingSignal.TrySetException(new NotLeaderException());
        _ = _servingSignal.Task.Exception;
        TermEnded?.Invoke();
    }

    private async Task InitializeTermAsync(long term, TimeSpan delay)
    {
        await Task.Delay(delay, _timeProvider);
        if (await DetermineInitialTimeAsync(term) is not { } clusterTime)
        {
            return;
        }

        _clock.StartTerm(clusterTime, _options.MemberClocks?.AgreedTime);
        while (Term == term && !IsLeading)
        {
            var (isBootstrapped, epochUnixMs, level, clockMs, rewinds) = _engineHost.Read(static engine =>
                (engine.IsBootstrapped, engine.EpochUnixMs, engine.FeatureLevel, engine.Clock.NowMs,
                    engine.Clock.RewindCount));
            Command first = isBootstrapped ? new NewTerm() : CreateGenesisCommand();
            _clock.SetEpochAndSync(first is Genesis genesis ? genesis.EpochUnixMs : epochUnixMs, clockMs, rewinds);
            var outcome = await _proposalLanes.ProposeInOwnEntryAsync(
                _clock.NowMs(), isBootstrapped ? level : InitialFeatureLevel,
                !isBootstrapped && _options.Bootstrap?.CreateFirstToken() is { } token ? [first, token] : [first]);
            if (outcome == ProposalOutcome.Applied && isBootstrapped)
            {
                // Startup continues in ProcessAppliedEntry, which starts serving when the applied NewTerm entry
                // arrives.
                return;
            }

            if (outcome != ProposalOutcome.Applied)
            {
                await Task.Delay(_options.RetryDelay, _timeProvider);
            }

            if (Term == term && _replicatedLog.LeaderTerm != term)
            {
                EndTerm(term);
            }
        }
    }

    private Genesis CreateGenesisCommand()
    {
        var now = DateTimeOffset.UnixEpoch.AddTicks(_clock.OffsetFromBootClockTicks + _timeProvider.BootTicks());

        // Set the epoch a year in the past. The nodes' clocks may be wrongly ahead right now, and cluster time can
        // never be rewound to before its epoch.
        var midnight = new DateTimeOffset(now.UtcDateTime.Date, TimeSpan.Zero).AddDays(-EpochBackdateDays);
        Span<byte> id = stackalloc byte[16];
        BitConverter.TryWriteBytes(id, _random());
        BitConverter.TryWriteBytes(id[8..], _random());
        var clusterId = _options.Bootstrap?.ClusterId ?? new Guid(id);
        return new Genesis(
            midnight.ToUnixTimeMilliseconds(), new HashKey(_random(), _random()), clusterId, InitialFeatureLevel)
        {
            NeedsTokens = _options.RequiresApiTokens,
        };
    }

    // Runs on the apply thread, and saves a follower a thread switch for each entry. Term is set before the term's
    // first entry is proposed, so reading it here misses none.
    private void PostIfOwnEntry(AppliedEntry applied)
    {
        if (applied.ProposerContext is not null || applied.Term == Term)
        {
            _appliedEntryMailbox.Post(applied);
        }
    }

    private void OnApplied(AppliedEntry applied)
    {
        try
        {
            ProcessAppliedEntry(applied);
        }
        catch (Exception error)
        {
            (applied.ProposerContext as PendingEntry)?.FailProposals(ProposalOutcome.Unknown);
            RestartAfterError(error);
        }
    }

    private void ProcessAppliedEntry(AppliedEntry applied)
    {
        if (applied.ProposerContext is PendingEntry entry)
        {
            _proposalLanes.CompleteEntry(entry, applied);
        }

        if (applied.Term != Term)
        {
            return;
        }

        Invariant.Holds(applied.Index > _lastProcessedIndex);
        _lastProcessedIndex = applied.Index;
        if (!IsLeading)
        {
            if (applied.Entry.Commands is not [NewTerm])
            {
                return;
            }

            StartServing();
        }

        if (_clock.IsPaused && !_engineHost.Read(static engine => engine.IsPaused))
        {
            // The cluster was just resumed after a restore. All worker sessions predate the restore, so they expire
            // now. It is unknown which of their leased runs had started, so all are treated as started.
            _clock.Resume();
            _sessionTracker.LoadInheritedSessions();
        }

        _clock.SyncToLog(applied.ClockMs, applied.ClockRewindCount);

        // Skip entries that were already applied when Serve read the engine's state.
        if (applied.Index > _appliedIndexAtServingStart)
        {
            foreach (var part in _components)
            {
                part.OnApplied(applied);
            }

            _proposalLanes.ScheduleFlush();
        }
    }

    // Starts serving as leader. All components are initialized from the engine's state, because nothing is kept from
    // earlier terms.
    private void StartServing()
    {
        var start = _engineHost.Read(engine => new TermStart(
            _engineHost.AppliedIndex, engine.FeatureLevel, engine.EpochUnixMs, engine.Clock.NowMs,
            engine.Clock.RewindCount, engine.DueRunQueries.NextDueMs, engine.IsPaused));
        _appliedIndexAtServingStart = start.AppliedIndex;
        IsLeading = true;
        _clock.SetEpochAndSync(start.EpochUnixMs, start.ClockMs, start.RewindCount);
        if (start.IsClusterPaused)
        {
            _clock.Pause(start.ClockMs);
        }

        _engineHost.JobCache.Enable();
        foreach (var part in _components)
        {
            part.OnTermStarted(in start);
        }

        _proposalLanes.StartProposing(start.FeatureLevel, _engineHost.Read(static engine => engine.Rules));
        _servingSignal.TrySetResult();
        Log.Serving(_logger, Term);
    }

    private async Task ConfirmLeadershipAsync() => await _readBarrier.WaitAsync(Term, CancellationToken.None);

    private Task WhenServingAsync() => Term < 0 ? throw new NotLeaderException() : _servingSignal.Task;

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
