namespace Sched.Engine;

/// <summary>
/// The replicated state machine: jobs, leases, queues and schedules. It is single-threaded and performs no I/O itself.
/// The same log entries produce the same state, results and effects on every node.
/// </summary>
/// <remarks>
/// <see cref="EngineState"/> owns the tables, and the engine connects them to the command handlers, which keep no
/// replicated state. Each <see cref="Command"/> calls its handler. Queries are grouped by topic in read-only views,
/// such as <see cref="Queues"/> and <see cref="Schedules"/>. Call them between log entries, while holding the host's
/// lock. Each query does a bounded amount of work.
/// </remarks>
public sealed partial class JobEngine : IDisposable
{
    /// <summary>The namespace that every cluster starts with.</summary>
    public const string DefaultNamespace = "default";

    private const long MsPerDay = 24 * 3_600_000L;

    // The end of the year 9999, the maximum supported date.
    private const long MaxEpochUnixMs = 253_402_300_799_999;

    private readonly ApplyContext _applyContext;
    private readonly RecordPrefetcher _prefetcher;
    private readonly WaitHandler _waitHandler;
    private readonly AdmissionHandler _admission;
    private readonly Rc1Migration _rc1Migration;

    public JobEngine(IJobStore store)
    {
        var state = State = new EngineState(store);
        var entry = _applyContext = state.Context;
        var (reads, runs, queues) = (state.Records, state.Runs, state.Queues);
        var (ready, leases, history, batches) = (state.ReadyRuns, state.Leases, state.History, state.Batches);
        var (keyVersions, keySettings, bulk) = (state.KeyVersions, state.KeySettings, state.BulkOperations);
        var (waits, pins, savedStates) = (state.Waits, state.Pins, state.SavedStates);
        var (families, claims, precedence) = (state.Families, state.Claims, state.Precedence);
        var (schedules, scheduleRuns, changeLog) = (state.Schedules, state.ScheduleRuns, state.ScheduleChanges);

        var (transitions, lookup, skipped) = (CreateTransitions(state), CreateLookup(state), CreateSkippedRuns(state));
        _prefetcher = new RecordPrefetcher(entry, reads, runs, queues, leases, history);
        var uniqueKeys = new UniqueKeys(entry, reads, runs, savedStates, lookup);
        var firing = new ScheduleFiring(entry, reads, runs, queues, ready, history, schedules, batches, transitions);
        _waitHandler = new WaitHandler(entry, runs, waits, pins, transitions);
        _rc1Migration = new Rc1Migration(entry, history, waits, savedStates, transitions);
        _admission = new AdmissionHandler(
            entry, runs, queues, waits, savedStates, claims, precedence, state.StateReserve, state.ReferenceReserve,
            transitions);
        QueueCommands = CreateQueueCommands(state);
        JobMutationHandler = new JobMutationHandler(
            entry, runs, queues, ready, history, batches, keyVersions, waits, savedStates, families, transitions,
            lookup, uniqueKeys, scheduleRuns, state.Undo);
        ScheduleHandler = new ScheduleHandler(
            entry, reads, runs, queues, history, schedules, scheduleRuns, batches, changeLog, keyVersions, savedStates,
            firing);
        BulkOperationHandler = CreateBulkOperationHandler(lookup, uniqueKeys, transitions);
        BatchHandler = new BatchHandler(entry, reads, runs, queues, batches, BulkOperationHandler, scheduleRuns);
        var runFactory = new RunFactory(
            entry, reads, runs, queues, ready, waits, families, transitions, uniqueKeys, JobMutationHandler);
        SubmitHandler = new SubmitHandler(
            entry, runs, queues, ready, history, scheduleRuns, batches, keyVersions, waits, savedStates, families,
            claims, state.Answers, _admission, lookup, uniqueKeys, runFactory);
        OccurrencePlanHandler = new OccurrencePlanHandler(entry, queues, schedules, firing, state.TimeZones);
        CalendarHandler = new CalendarHandler(entry, queues, schedules);
        GrantHandler = new GrantHandler(entry, runs, queues, ready, skipped, leases, transitions);
        AckHandler = new AckHandler(entry, reads, runs, queues, leases, history, transitions, lookup);
        LeaseExpiryHandler = new LeaseExpiryHandler(entry, runs, queues, leases, savedStates, transitions, lookup);
        SaveHandler = new SaveHandler(
            entry, runs, queues, ready, batches, waits, savedStates, families, claims, precedence, _admission,
            transitions, lookup);
        SignalHandler = new(runs, queues, history, waits, savedStates, families, transitions);
        AttemptAnnotator = new AttemptAnnotator(reads, runs, history);
        ChildrenHandler = new(runs, queues, savedStates, families, claims, _admission, transitions, lookup);
        ChildStepHandler = new ChildStepHandler(entry, families, JobMutationHandler);
        KeySettingsHandler = new KeySettingsHandler(entry, runs, queues, ready.LimitUpdater, keyVersions, keySettings);
        TimeAdvanceHandler = CreateTimeAdvanceHandler(firing, transitions);

        Clock = new ClockQueries(entry, runs);
        DueRunQueries = new DueQueries(runs, queues, schedules, TimeAdvanceHandler);
        Namespaces = new NamespaceQueries(entry, queues, keyVersions, state.Answers);
        Queues = new QueueQueries(entry, queues);
        (Ready, Backlogs) = (new ReadyQueries(runs, queues, ready), new BacklogQueries(entry, runs, queues, ready));
        Keys = new KeyQueries(runs, queues, ready, keySettings);
        Runs = new RunQueries(store, runs, lookup);
        History = new HistoryQueries(entry, history);
        SavedStates = new SavedStateQueries(savedStates, SignalHandler);
        Families = new FamilyQueries(entry, runs, savedStates, families, lookup);
        Capacity = new CapacityQueries(claims, precedence, _admission);
        Sessions = new SessionQueries(entry, queues, skipped, leases);
        Schedules = new ScheduleQueries(state, ScheduleHandler);
        SchedulePlanning = new PlanningQueries(schedules, state.TimeZones);
        Calendars = new CalendarQueries(schedules.Calendars, CalendarHandler);
        Batches = new BatchQueries(batches);
        Waits = new WaitQueries(runs, queues, ready, waits, pins, savedStates, families);
        BulkOperations = new BulkOperationQueries(entry, queues, bulk, state.Marks, state.Undo);
        Cluster = new ClusterQueries(state.Tokens, state.Settings, state.Alerts, state.Notifications, state.AuditLog);
        Memory = new MemoryQueries(state.ChunkPool, queues, schedules);
    }

    public ClockQueries Clock { get; }
    public DueQueries DueRunQueries { get; }
    public NamespaceQueries Namespaces { get; }
    public QueueQueries Queues { get; }
    public ReadyQueries Ready { get; }
    public BacklogQueries Backlogs { get; }
    public KeyQueries Keys { get; }
    public RunQueries Runs { get; }
    public HistoryQueries History { get; }
    public SavedStateQueries SavedStates { get; }
    public FamilyQueries Families { get; }
    public CapacityQueries Capacity { get; }
    public SessionQueries Sessions { get; }
    public ScheduleQueries Schedules { get; }
    public PlanningQueries SchedulePlanning { get; }
    public CalendarQueries Calendars { get; }
    public BatchQueries Batches { get; }
    public WaitQueries Waits { get; }
    public BulkOperationQueries BulkOperations { get; }
    public ClusterQueries Cluster { get; }
    public MemoryQueries Memory { get; }

    /// <summary>Whether the first entry, <see cref="Genesis"/>, was applied.</summary>
    public bool IsBootstrapped => _applyContext.IsBootstrapped;

    public long EpochUnixMs => _applyContext.EpochUnixMs;
    public Guid ClusterId => _applyContext.ClusterId;
    public HashKey HashKey => _applyContext.HashKey;

    /// <summary>The feature level in effect: see <see cref="FeatureLevels"/>.</summary>
    public int FeatureLevel => _applyContext.FeatureLevel;

    /// <summary>The rules in effect.</summary>
    public Rules Rules => _applyContext.Rules;

    /// <summary>Whether callers must present an API token.</summary>
    public bool RequiresApiTokens => _applyContext.RequiresApiTokens;

    /// <summary>The pause that stops all grants; null if there is none. A restore keeps it.</summary>
    public MaintenancePause? MaintenancePause => _applyContext.MaintenancePause;

    public long LastAppliedIndex => _applyContext.LastAppliedIndex;
    public long LastAppliedTerm => _applyContext.LastAppliedTerm;

    /// <summary>Hash of all results and of the state. Equal on nodes that have applied the same entries.</summary>
    public ulong Digest => HashMixer.Combine(_applyContext.ResultsHash, _applyContext.StateHash);

    /// <summary>
    /// The index of the job that the last <see cref="SubmitJobs"/> command was processing. If the command threw an
    /// exception, this identifies the job that caused it.
    /// </summary>
    public int CurrentSubmitItemIndex => SubmitHandler.CurrentJobIndex;

    // The tables and handlers that commands call.
    internal EngineState State { get; }
    internal QueueCommands QueueCommands { get; }
    internal KeySettingsHandler KeySettingsHandler { get; }
    internal SubmitHandler SubmitHandler { get; }
    internal JobMutationHandler JobMutationHandler { get; }
    internal BulkOperationHandler BulkOperationHandler { get; }
    internal BatchHandler BatchHandler { get; }
    internal ScheduleHandler ScheduleHandler { get; }
    internal OccurrencePlanHandler OccurrencePlanHandler { get; }
    internal TimeAdvanceHandler TimeAdvanceHandler { get; }
    internal CalendarHandler CalendarHandler { get; }
    internal GrantHandler GrantHandler { get; }
    internal AckHandler AckHandler { get; }
    internal SaveHandler SaveHandler { get; }
    internal SignalHandler SignalHandler { get; }
    internal AttemptAnnotator AttemptAnnotator { get; }

    internal ChildrenHandler ChildrenHandler { get; }
    internal ChildStepHandler ChildStepHandler { get; }
    internal LeaseExpiryHandler LeaseExpiryHandler { get; }

    /// <summary>Applies one log entry.</summary>
    /// <param name="header">The entry's index, term and time.</param>
    /// <param name="commands">The entry's commands.</param>
    /// <param name="results">Receives the result of each command.</param>
    /// <param name="effects">Cleared, then filled with the entry's effects on workers and the leader.</param>
    public void Apply(in EntryHeader header, ReadOnlySpan<Command> commands, Span<Result> results, Effects effects)
    {
        Invariant.Holds(header.Index > LastAppliedIndex);
        Invariant.Holds(header.Term >= LastAppliedTerm);
        Invariant.Holds(results.Length == commands.Length);

        var earlierRules = Rules;
        _applyContext.BeginEntry(in header, effects);
        if (earlierRules != Rules)
        {
            MigrateFrom(earlierRules);
        }

        State.ChunkPool.Trim();
        State.Batches.RemoveExpired();
        State.KeyVersions.RemoveExpired();
        foreach (var command in commands)
        {
            command.ExpandLeaseBlocks(State.Leases);
        }

        _prefetcher.Prefetch(commands);
        for (var i = 0; i < commands.Length; i++)
        {
            (_applyContext.CallerName, _applyContext.CommandRestrictions) =
                (header.Callers?[i] ?? "", commands[i].Restrictions);

            // Expand the command's lease blocks into rows again, because an earlier command in this log entry may have
            // leased more runs.
            commands[i].ExpandLeaseBlocks(State.Leases);
            results[i] = _prefetcher.TryFindUnreadItem(i, out var item)
                ? ApplyFirstItems(commands[i], item)
                : ApplyAndAudit(commands[i]);
            AddToDigest(results[i]);
        }

        _waitHandler.Settle();
        ChildrenHandler.Settle();
        _admission.Settle();
        State.Runs.FlushStateHash();
        AddToDigest(effects.GrantedLeases);
    }

    /// <summary>
    /// Returns the index of the first command that needs an unreadable record, or -1. Call this after a
    /// <see cref="CorruptRecordException"/>, which does not identify the command because the records for all commands
    /// in a log entry are read together.
    /// </summary>
    public int FindUnreadableCommandIndex(Command[] commands) => Array.FindIndex(commands, command =>
    {
        try
        {
            _prefetcher.Prefetch([command]);
            return false;
        }
        catch (CorruptRecordException)
        {
            return true;
        }
    });

    /// <summary>
    /// Reads the records that the commands of later log entries will probably need, and discards them. The reads run
    /// concurrently, and leave the records in the page cache. The state does not change.
    /// </summary>
    public void ReadAhead(ReadOnlySpan<Command> commands)
    {
        try
        {
            _prefetcher.Prefetch(commands);
        }
        finally
        {
            State.Records.Clear();
        }
    }

    public void Dispose() => State.Dispose();

    private static RunTransitions CreateTransitions(EngineState state) => new(
        state.Context, state.Records, state.Runs, state.Queues, state.ReadyRuns, state.Leases, state.History,
        state.ScheduleRuns, state.Batches, state.KeySettings, state.Waits, state.SavedStates, state.Claims);

    private static SkippedRuns CreateSkippedRuns(EngineState state) => new(
        state.Context, state.ChunkPool, state.Runs, state.Queues, state.SavedStates, state.Families, state.Marks,
        state.ReadyRuns);

    private static QueueCommands CreateQueueCommands(EngineState state) => new(
        state.Context, state.Queues, state.ReadyRuns.LimitUpdater, state.BulkOperations, state.AppBuilds, state.Batches,
        state.Tokens, state.Settings, state.KeySettings, state.Waits, state.Families, state.Undo);

    private static RunLookup CreateLookup(EngineState state) => new(
        state.Context, state.Records, state.Runs, state.Leases, state.History, state.ClockRewinder, state.Batches,
        state.Waits, state.SavedStates, state.Claims);

    private BulkOperationHandler CreateBulkOperationHandler(
        RunLookup lookup, UniqueKeys uniqueKeys, RunTransitions transitions)
    {
        var undoHandler = new UndoHandler(
            _applyContext, State.Runs, State.Batches, State.Waits, State.Pins, State.SavedStates, State.Families,
            lookup, uniqueKeys, JobMutationHandler, transitions, State.Undo);
        var erasure = new ErasureHandler(
            _applyContext, State.Runs, State.Queues, State.History, State.Batches, State.Marks, lookup,
            JobMutationHandler, ScheduleHandler);
        return new BulkOperationHandler(
            _applyContext, State.Runs, State.Queues, State.Leases, State.History, State.Batches, lookup,
            JobMutationHandler, State.BulkOperations, State.Marks, State.Undo, undoHandler, erasure,
            new BulkSelection(_applyContext, State.Queues, lookup, State.Undo));
    }

    // The order of the timed parts and of the cleanups affects the results.
    private TimeAdvanceHandler CreateTimeAdvanceHandler(ScheduleFiring firing, RunTransitions transitions)
    {
        var (runs, queues, ready, schedules) = (State.Runs, State.Queues, State.ReadyRuns, State.Schedules);
        ITimedPart[] parts =
        [
            ready.Throttles, firing, transitions, LeaseExpiryHandler, KeySettingsHandler, ready.LimitUpdater,
            CalendarHandler, _waitHandler, ChildrenHandler, _admission,
        ];
        Action[] cleanups =
        [
            State.TimeZones.DiscardExpiredUpload, State.ScheduleChanges.RemoveExpired,
            State.BulkOperations.RemoveExpired, State.Undo.RemoveExpired, queues.PurgeDeletedQueues,
            new WheelSweeper(runs, schedules).SweepIfTooManyStaleTickets, State.Answers.RemoveExpired,
        ];
        return new TimeAdvanceHandler(
            _applyContext, runs, State.History, State.ClockRewinder, State.KeySettings, State.Undo,
            new DueTicketHandler(runs, queues, ready, schedules), parts, cleanups);
    }

    private Result ApplyFirstItems(Command command, int count)
    {
        if (count == 0)
        {
            return Result.FromCode(ResultCode.Done) with { IsCutShort = true };
        }

        // A bulk operation or group keeps the rest of its step itself, so that it survives a change of leader.
        var result = ApplyAndAudit(command.TakeItems(count));
        return result with { IsCutShort = result.Code == ResultCode.Done && command is not (BulkStep or ChildStep) };
    }

    // Converts the state before the commands of the first entry that has new rules.
    private void MigrateFrom(Rules earlier)
    {
        if (Rules.HasNamespaceHistories && !earlier.HasNamespaceHistories)
        {
            State.History.DivideAmongNamespaces();
        }

        if (Rules.StoresValues && !earlier.StoresValues)
        {
            State.StateReserve.WriteOffAll();
        }

        if (earlier == Rules.Rc1)
        {
            _rc1Migration.Run();
        }

        if (Rules.RetiresDeletedNamespaces && !earlier.RetiresDeletedNamespaces)
        {
            State.AuditLog.RetireDeletedNamespaces();
        }
    }

    private Result ApplyAndAudit(Command command)
    {
        var settings = State.AuditLog.CaptureSettings(command);
        var result = Apply(command);
        State.AuditLog.RecordCommand(command, result, settings);
        return result;
    }

    private Result Apply(Command command)
    {
        if (command is Genesis == IsBootstrapped)
        {
            return Result.FromCode(ResultCode.BootstrapOutOfOrder);
        }

        // The leader proposes no such command. A snapshot at this level could not hold its effects.
        if (command.MinFeatureLevel > Math.Max(FeatureLevel, FeatureLevels.Initial))
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        if (IsPaused && command.IsRejectedWhilePaused)
        {
            return Result.FromCode(ResultCode.ClusterPaused);
        }

        if (command.Restrictions.ApiTokenId != 0 && !State.Tokens.Contains(command.Restrictions.ApiTokenId))
        {
            return Result.FromCode(ResultCode.TokenRevoked);
        }

        return command.Apply(this);
    }

    internal Result Bootstrap(Genesis genesis)
    {
        Invariant.Holds(State.Queues.NamespaceCount == 0);
        if (genesis.EpochUnixMs % MsPerDay != 0 || genesis.EpochUnixMs is < 0 or > MaxEpochUnixMs
            || genesis.Level < FeatureLevels.Initial || genesis.Level > FeatureLevels.MaxSupported)
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        _applyContext.IsBootstrapped = true;
        _applyContext.EpochUnixMs = genesis.EpochUnixMs;
        _applyContext.HashKey = genesis.HashKey;
        _applyContext.ClusterId = genesis.ClusterId;
        _applyContext.FeatureLevel = genesis.Level;
        _applyContext.RequiresApiTokens = genesis.NeedsTokens;
        State.Queues.AddNamespace(DefaultNamespace);
        return Result.FromCode(ResultCode.Done);
    }

    internal Result ApplyChangeAlerts(ChangeAlerts change)
    {
        var result = State.Alerts.ApplyChanges(change);
        if (result.Code == ResultCode.Done)
        {
            State.Notifications.Add(change.Notifications, _applyContext.ClockMs);
        }

        return result;
    }

    internal Result BeginTerm()
    {
        _applyContext.TermStartMs = _applyContext.SteadyMs;
        return Result.FromCode(ResultCode.Done);
    }

    private void AddToDigest(Result result)
    {
        _applyContext.AddToResultsHash((ulong)result.Code ^ ((ulong)result.ReturnValue << 8));
        foreach (var itemResult in result.Items)
        {
            _applyContext.AddToResultsHash(((ulong)itemResult.RunSeq << 8) | (ulong)itemResult.Code);
        }

        foreach (var itemResult in result.RejectedAcks)
        {
            _applyContext.AddToResultsHash((ulong)itemResult.Token.Value ^ (ulong)itemResult.Code);
        }
    }

    private void AddToDigest(List<LeaseBlock> granted)
    {
        foreach (var block in granted)
        {
            _applyContext.AddToResultsHash((ulong)block.FirstToken.Value ^ ((ulong)block.Session << 32));
            foreach (var run in block.Runs)
            {
                _applyContext.AddToResultsHash((ulong)run.Seq);
            }
        }
    }
}
