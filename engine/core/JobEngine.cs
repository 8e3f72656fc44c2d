using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// The replicated state machine: jobs, leases, queues and schedules. It is single-threaded and performs no I/O itself.
/// The same log entries produce the same state, results and effects on every node.
/// </summary>
/// <remarks>
/// State lives in a few tables: <see cref="RunTable"/>, <see cref="QueueTable"/>, <see cref="ReadyRuns"/>,
/// <see cref="LeaseTable"/>, <see cref="RunHistory"/> and <see cref="ScheduleTable"/>. The other components are
/// stateless command handlers. Each <see cref="Command"/> calls its handler. Queries are grouped by topic in
/// read-only views, such as <see cref="Queues"/> and <see cref="Schedules"/>. Call them between log entries, while
/// holding the host's lock. Each query does a bounded amount of work.
/// </remarks>
public sealed partial class JobEngine : IDisposable
{
    /// <summary>The namespace that every cluster starts with.</summary>
    public const string DefaultNamespace = "default";

    private const long MsPerDay = 24 * 3_600_000L;

    // The end of the year 9999, the maximum supported date.
    private const long MaxEpochUnixMs = 253_402_300_799_999;

    private readonly ApplyContext _applyContext = new();
    private readonly ChunkPool _chunkPool = new();
    private readonly RunTable _runs;
    private readonly QueueTable _queues;
    private readonly ReadyRuns _readyRuns;
    private readonly LeaseTable _leases;
    private readonly RunHistory _history;
    private readonly ScheduleChangeLog _scheduleChangeLog;
    private readonly ScheduleTable _schedules;
    private readonly ScheduleRuns _scheduleRuns;
    private readonly BulkTable _bulkOperations;
    private readonly BatchTable _batches;
    private readonly AuditLog _auditLog;
    private readonly RunLookup _runLookup;
    private readonly ClockRewinder _clockRewinder;
    private readonly WaitHandler _waitHandler;

    public JobEngine(IJobStore store)
    {
        var (entry, pool, reads) = (_applyContext, _chunkPool, new EntryRecordCache(store));
        var runs = _runs = new RunTable(entry, pool);
        var queues = _queues = new QueueTable(entry, reads, pool, runs);
        var ready = _readyRuns = new ReadyRuns(entry, pool, runs, queues);
        var leases = _leases = new LeaseTable(entry, reads, pool, runs, queues, ready);
        var batches = _batches = new BatchTable(entry, queues);
        _bulkOperations = new BulkTable(entry);
        var history = _history = new RunHistory(entry, reads, pool, runs, queues, batches, _bulkOperations);
        var zones = ZoneTable = new TimeZoneTable(entry);
        AppBuildTable = new AppBuildTable(entry, queues);
        var changes = _scheduleChangeLog = new ScheduleChangeLog(entry, reads, runs, queues, history);
        var schedules = _schedules = new ScheduleTable(entry, reads, pool, runs, queues, history, changes);
        var scheduleRuns = _scheduleRuns = new ScheduleRuns(entry, runs, batches, schedules);
        _auditLog = new AuditLog(entry, runs, new AuditSettings(entry, queues, zones, _bulkOperations));
        var transitions = new RunTransitions(entry, reads, runs, queues, ready, leases, history, scheduleRuns);
        var clockRewinder = _clockRewinder = new ClockRewinder(entry, pool, runs, queues, ready, schedules);
        var lookup = _runLookup = new RunLookup(entry, reads, runs, queues, leases, history, clockRewinder);
        var uniqueKeys = new UniqueKeys(entry, reads, runs, lookup);
        var firing = new ScheduleFiring(entry, reads, runs, queues, ready, history, schedules, transitions);
        var waits = _waitHandler = new WaitHandler(entry, runs, queues, transitions);

        QueueCommands = new QueueCommands(
            entry, queues, ready, _bulkOperations, AppBuildTable, batches, TokenTable, ClusterSettings);
        JobMutationHandler = new JobMutationHandler(
            entry, runs, queues, history, transitions, lookup, uniqueKeys, scheduleRuns);
        BulkOperationHandler = new BulkOperationHandler(
            entry, runs, queues, leases, history, lookup, JobMutationHandler, _bulkOperations);
        BatchHandler = new BatchHandler(entry, reads, runs, queues, batches, BulkOperationHandler, scheduleRuns);
        var runFactory = new RunFactory(
            entry, reads, runs, queues, ready, transitions, uniqueKeys, JobMutationHandler);
        SubmitHandler = new SubmitHandler(entry, runs, queues, history, scheduleRuns, lookup, uniqueKeys, runFactory);
        ScheduleHandler = new ScheduleHandler(entry, reads, runs, queues, history, schedules, scheduleRuns, firing);
        OccurrencePlanHandler = new OccurrencePlanHandler(entry, queues, schedules, firing, zones);
        CalendarHandler = new CalendarHandler(entry, queues, schedules);
        GrantHandler = new GrantHandler(entry, queues, ready, leases);
        AckHandler = new AckHandler(entry, reads, runs, queues, leases, history, transitions, lookup);
        LeaseExpiryHandler = new LeaseExpiryHandler(entry, runs, queues, leases, transitions, lookup);
        SaveHandler = new SaveHandler(entry, runs, queues, ready, batches, transitions, lookup);
        KeySettingsHandler = new KeySettingsHandler(entry, runs, queues, ready);
        var (dueHandler, limitScan) =
            (new DueTicketHandler(runs, queues, ready, schedules), new ReadyRuns.QueueLimitScan(ready));
        TimeAdvanceHandler = new TimeAdvanceHandler(
            entry, runs, history, clockRewinder, queues.KeySettings, dueHandler,
            [ready, firing, transitions, LeaseExpiryHandler, KeySettingsHandler, limitScan, CalendarHandler, waits],
            [
                zones.DiscardExpiredUpload, changes.RemoveExpired, _bulkOperations.RemoveExpired,
                queues.PurgeDeletedQueues, new WheelSweeper(runs, schedules).SweepIfTooManyStaleTickets,
            ]);

        Clock = new ClockQueries(_applyContext, _runs);
        DueRunQueries = new DueQueries(_runs, _queues, _schedules, TimeAdvanceHandler);
        Namespaces = new NamespaceQueries(_applyContext, _queues);
        Queues = new QueueQueries(_queues, _readyRuns);
        Keys = new KeyQueries(_runs, _queues, _readyRuns);
        Runs = new RunQueries(store, _runs, _runLookup);
        History = new HistoryQueries(_applyContext, _history);
        SavedStates = new SavedStateQueries(_applyContext, _queues.SavedStates);
        Sessions = new SessionQueries(_applyContext, _queues, _readyRuns, _leases);
        Schedules = new ScheduleQueries(
            _applyContext, _queues, _schedules, _scheduleRuns, AppBuildTable, ScheduleHandler);
        SchedulePlanning = new PlanningQueries(_schedules, ZoneTable);
        Calendars = new CalendarQueries(_schedules.Calendars, CalendarHandler);
        Batches = new BatchQueries(_batches);
        Waits = new WaitQueries(_queues);
        BulkOperations = new BulkOperationQueries(_bulkOperations);
        Cluster = new ClusterQueries(TokenTable, ClusterSettings, AlertTable, NotificationTable, _auditLog);
        Memory = new MemoryQueries(_chunkPool, _queues, _schedules);
    }

    public ClockQueries Clock { get; }
    public DueQueries DueRunQueries { get; }
    public NamespaceQueries Namespaces { get; }
    public QueueQueries Queues { get; }
    public KeyQueries Keys { get; }
    public RunQueries Runs { get; }
    public HistoryQueries History { get; }
    public SavedStateQueries SavedStates { get; }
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
    public bool IsBootstrapped { get; private set; }

    public long EpochUnixMs { get; private set; }
    public Guid ClusterId { get; private set; }
    public HashKey HashKey => _applyContext.HashKey;

    /// <summary>The feature level in effect: see <see cref="FeatureLevels"/>.</summary>
    public int FeatureLevel => _applyContext.FeatureLevel;

    /// <summary>Whether callers must present an API token.</summary>
    public bool RequiresApiTokens { get; private set; }

    public long LastAppliedIndex { get; private set; }
    public long LastAppliedTerm { get; private set; }

    /// <summary>Hash of all results and of the state. Equal on nodes that have applied the same entries.</summary>
    public ulong Digest => HashMixer.Combine(_applyContext.ResultsHash, _applyContext.StateHash);

    /// <summary>
    /// The index of the job that the last <see cref="SubmitJobs"/> command was processing. If the command threw an
    /// exception, this identifies the job that caused it.
    /// </summary>
    public int CurrentSubmitItemIndex => SubmitHandler.CurrentJobIndex;

    // The tables and handlers that commands call.
    internal LeaseTable LeaseTable => _leases;
    internal TimeZoneTable ZoneTable { get; }
    internal AppBuildTable AppBuildTable { get; }
    internal TokenTable TokenTable { get; } = new();
    internal ClusterSettings ClusterSettings { get; } = new();
    internal AlertTable AlertTable { get; } = new();
    internal NotificationTable NotificationTable { get; } = new();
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

        LastAppliedIndex = header.Index;
        LastAppliedTerm = header.Term;
        _applyContext.BeginEntry(in header, effects);
        _chunkPool.Trim();
        _batches.RemoveExpired();
        _queues.KeyVersions.RemoveExpired();
        foreach (var command in commands)
        {
            command.ExpandLeaseBlocks(_leases);
        }

        _runLookup.PrefetchRecords(commands);
        for (var i = 0; i < commands.Length; i++)
        {
            (_applyContext.CallerName, _applyContext.CommandRestrictions) =
                (header.Callers?[i] ?? "", commands[i].Restrictions);

            // Expand the command's lease blocks into rows again, because an earlier command in this log entry may have
            // leased more runs.
            commands[i].ExpandLeaseBlocks(_leases);
            var settings = _auditLog.CaptureSettings(commands[i]);
            results[i] = Apply(commands[i]);
            _auditLog.RecordCommand(commands[i], results[i], settings);
            AddToDigest(results[i]);
        }

        _waitHandler.Settle();
        _runs.FlushStateHash();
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
            _runLookup.PrefetchRecords([command]);
            return false;
        }
        catch (CorruptRecordException)
        {
            return true;
        }
    });

    public void Dispose()
    {
        _runs.Dispose();
        _queues.Dispose();
        _readyRuns.Dispose();
        _leases.Dispose();
        _history.Dispose();
        _batches.Dispose();
        _schedules.Dispose();
        _clockRewinder.Dispose();
        _scheduleChangeLog.Dispose();
        _chunkPool.Dispose();
    }

    private Result Apply(Command command)
    {
        if (command is Genesis == IsBootstrapped)
        {
            return Result.FromCode(ResultCode.BootstrapOutOfOrder);
        }

        // The leader proposes no such command. A snapshot at this level could not hold its effects.
        if (FeatureLevel < FeatureLevels.Version1 && command.MinFeatureLevel >= FeatureLevels.Version1)
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        if (IsPaused && command.IsRejectedWhilePaused)
        {
            return Result.FromCode(ResultCode.ClusterPaused);
        }

        if (command.Restrictions.ApiTokenId != 0 && !TokenTable.Contains(command.Restrictions.ApiTokenId))
        {
            return Result.FromCode(ResultCode.TokenRevoked);
        }

        return command.Apply(this);
    }

    internal Result Bootstrap(Genesis genesis)
    {
        Invariant.Holds(_queues.NamespaceCount == 0);
        if (genesis.EpochUnixMs % MsPerDay != 0 || genesis.EpochUnixMs is < 0 or > MaxEpochUnixMs
            || genesis.Level < FeatureLevels.Initial || genesis.Level > FeatureLevels.MaxSupported)
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        IsBootstrapped = true;
        EpochUnixMs = genesis.EpochUnixMs;
        _applyContext.HashKey = genesis.HashKey;
        ClusterId = genesis.ClusterId;
        _applyContext.FeatureLevel = genesis.Level;
        RequiresApiTokens = genesis.NeedsTokens;
        _queues.AddNamespace(DefaultNamespace);
        return Result.FromCode(ResultCode.Done);
    }

    internal Result ApplyChangeAlerts(ChangeAlerts change)
    {
        var result = AlertTable.ApplyChanges(change);
        if (result.Code == ResultCode.Done)
        {
            NotificationTable.Add(change.Notifications, _applyContext.ClockMs);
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
