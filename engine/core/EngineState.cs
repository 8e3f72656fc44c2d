using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// The engine's whole state. It creates, serializes and disposes all tables. A table receives the tables that it uses
/// in its constructor, and never hands them out.
/// </summary>
internal sealed class EngineState : IDisposable
{
    public EngineState(IJobStore store)
    {
        Records = new EntryRecordCache(store);
        Runs = new RunTable(Context, ChunkPool);
        Queues = new QueueTable(Context, Records, ChunkPool, Runs);
        KeyVersions = new VersionTable(Context, Queues);
        Answers = new AnswerTable(Context);
        KeySettings = new KeySettingsTable(Context, Queues);
        Undo = new UndoTable(Context, Queues);
        Pins = new PinTable(Context, Queues, Undo);
        Waits = new WaitTable(Context, Queues, Pins);
        SavedStates = new SavedStateTable(Context, Records, Queues, Waits, Pins, Answers);
        Claims = new ClaimTable(Context, Queues, Waits);
        Precedence = new PrecedenceTable(Context);
        StateReserve = new ReservePool(Context, FamilyLimit.SavedStates, SavedStates.CountUsage);
        ReferenceReserve = new ReservePool(Context, FamilyLimit.WaitReferences, Waits.CountUsage);
        Families = new FamilyTable(Context, Runs, Pins, Waits, SavedStates, Claims, Precedence);
        Marks = new BulkMarks(Context);
        ReadyRuns = new ReadyRuns(Context, ChunkPool, Runs, Queues, KeySettings, Waits, SavedStates);
        Leases = new LeaseTable(Context, Records, ChunkPool, Runs, Queues, ReadyRuns);
        Batches = new BatchTable(Context, Queues, Waits);
        BulkOperations = new BulkTable(Context, Queues, Marks);
        History = new RunHistory(
            Context, Records, ChunkPool, Runs, Queues, Batches, BulkOperations, Waits, Pins, Families, Undo);
        TimeZones = new TimeZoneTable(Context);
        AppBuilds = new AppBuildTable(Context, Queues);
        ScheduleChanges = new ScheduleChangeLog(Context, Records, Runs, Queues, History);
        Schedules = new ScheduleTable(Context, Records, ChunkPool, Runs, Queues, History, ScheduleChanges);
        ScheduleRuns = new ScheduleRuns(Context, Runs, Batches, Schedules, SavedStates);
        ClockRewinder = new ClockRewinder(Context, ChunkPool, Runs, Queues, ReadyRuns, Schedules);
        AuditLog = new AuditLog(
            Context, Runs, new AuditSettings(Context, Queues, TimeZones, BulkOperations, KeySettings));
    }

    public ApplyContext Context { get; } = new();
    public ChunkPool ChunkPool { get; } = new();
    public EntryRecordCache Records { get; }
    public RunTable Runs { get; }
    public QueueTable Queues { get; }
    public VersionTable KeyVersions { get; }
    public AnswerTable Answers { get; }
    public KeySettingsTable KeySettings { get; }
    public UndoTable Undo { get; }
    public PinTable Pins { get; }
    public WaitTable Waits { get; }
    public SavedStateTable SavedStates { get; }
    public ClaimTable Claims { get; }
    public PrecedenceTable Precedence { get; }
    public ReservePool StateReserve { get; }
    public ReservePool ReferenceReserve { get; }
    public FamilyTable Families { get; }
    public BulkMarks Marks { get; }
    public ReadyRuns ReadyRuns { get; }
    public LeaseTable Leases { get; }
    public BatchTable Batches { get; }
    public BulkTable BulkOperations { get; }
    public RunHistory History { get; }
    public TimeZoneTable TimeZones { get; }
    public AppBuildTable AppBuilds { get; }
    public ScheduleChangeLog ScheduleChanges { get; }
    public ScheduleTable Schedules { get; }
    public ScheduleRuns ScheduleRuns { get; }
    public ClockRewinder ClockRewinder { get; }
    public AuditLog AuditLog { get; }
    public AlertTable Alerts { get; } = new();
    public NotificationTable Notifications { get; } = new();
    public TokenTable Tokens { get; } = new();
    public ClusterSettings Settings { get; } = new();

    /// <summary>Writes or reads one section of a snapshot. Sections must be read in order, into a new state.</summary>
    public void SerializeSection(EngineSection section, ref SnapshotFields fields)
    {
        foreach (var part in ListParts(section, fields.Version))
        {
            part.SerializeFields(ref fields);
        }

        if (section == EngineSection.Schedules && fields is { IsReading: true, IsVerifyOnly: false })
        {
            ScheduleRuns.RebuildFromSnapshot();
        }
    }

    public void Dispose()
    {
        Runs.Dispose();
        Queues.Dispose();
        KeyVersions.Dispose();
        Answers.Dispose();
        Marks.Dispose();
        ReadyRuns.Dispose();
        Leases.Dispose();
        Undo.Dispose();
        Pins.Dispose();
        History.Dispose();
        Batches.Dispose();
        Schedules.Dispose();
        ClockRewinder.Dispose();
        ScheduleChanges.Dispose();
        ChunkPool.Dispose();
    }

    // The layout of a snapshot: every section and its parts, in order.
    private ISnapshotPart[] ListParts(EngineSection section, ushort version) => (section, version) switch
    {
        (EngineSection.Cluster, _) => [Context],
        (EngineSection.Runs, _) => [Runs],
        (EngineSection.Queues, 1) => [Queues],
        (EngineSection.Queues, _) => [Queues, KeySettings],
        (EngineSection.Ready, _) => [ReadyRuns],
        (EngineSection.Leases, _) => [Leases],
        (EngineSection.History, _) => [History],
        (EngineSection.Batches, 1) => [Batches],
        (EngineSection.Batches, 2) => [Batches, Waits, Pins, SavedStates],

        // The waits follow the batches, so that restoring a batch reports no change to them.
        (EngineSection.Batches, _) =>
            [Batches, Waits, Pins, SavedStates, Claims, Precedence, StateReserve, ReferenceReserve, Families],
        (EngineSection.Zones, _) => [TimeZones],
        (EngineSection.Builds, _) => [AppBuilds],
        (EngineSection.Schedules, _) => [Schedules],
        (EngineSection.Changes, _) => [ScheduleChanges],
        (EngineSection.Rewinds, _) => [ClockRewinder],
        (EngineSection.BulkOperations, 1) => [BulkOperations],
        (EngineSection.BulkOperations, 2) => [BulkOperations, Undo],
        (EngineSection.BulkOperations, _) => [BulkOperations, Undo, Marks],
        (EngineSection.Audit, _) => [AuditLog],
        (EngineSection.Alerts, _) => [Alerts],
        (EngineSection.Notices, _) => [Notifications],
        (EngineSection.Tokens, _) => [Tokens],
        (EngineSection.Settings, _) => [Settings],
        (EngineSection.Versions, 1) => [KeyVersions],
        (EngineSection.Versions, _) => [KeyVersions, Answers],
        _ => throw new ArgumentOutOfRangeException(nameof(section), section, "Unknown snapshot section."),
    };
}
