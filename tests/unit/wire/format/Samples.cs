using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Tests.Format;

/// <summary>One example of each command. <see cref="GoldenTests"/> checks their bytes.</summary>
internal static class Samples
{
    public static Genesis Genesis => new(
        1_767_225_600_000, new HashKey(0x1111, 0x2222), new Guid("00112233-4455-6677-8899-aabbccddeeff"), 1)
    {
        NeedsTokens = true,
    };

    public static PutNamespace PutNamespace => new("shop", CreateQueues: true)
    {
        ScheduleIntervalMs = 250,
        Limits = new NamespaceLimits(2, 3, 300, 400, 5),
    };

    public static PutQueue PutQueue =>
        new("shop", "mail", new RunPolicy(5, 1_000, 3_600_000) { RunTimeoutMs = 900_000 })
        {
            Limits = new QueueLimits(new RunLimit(100, default), new RunLimit(2, new Rate(10, 1_000, 3))),
            History = new RetentionPolicy(1, 24),
            AgingMs = 600_000,
            Ordering = KeyOrdering.Continue,
            Application = 9,
        };

    public static PauseQueue PauseQueue => new("shop", "mail", IsPaused: true) { Note = "why" };

    public static SetKeyOverride SetKeyOverride =>
        new("shop", "mail", "eu", new KeyOverride(new RunLimit(2, new Rate(10, 1_000, 3)), 5)) { Version = 300 };

    public static SetPause SetPause =>
        new("shop", "mail", "eu", PauseSource.Application, 0x0102030405) { Note = "why", Version = 300 };

    public static RequeueJobs RequeueJobs => new("shop", [new JobRef("order-1"u8.ToArray())], AllowDuplicateRun: true);

    public static RescheduleJobs RescheduleJobs =>
        new("shop", [new JobRef("order-1"u8.ToArray())], 5_000, DueIsDelay: true, AllowDuplicateRun: false);

    public static MoveJobs MoveJobs => new("shop", [new JobRef("order-1"u8.ToArray())], "bills");

    public static DeleteJobs DeleteJobs => new("shop", [new JobRef("order-1"u8.ToArray())]);

    public static StartBulkOperation StartBulkOperation => new(
        "shop", "night", new BulkAction(BulkKind.Move, "bills", SpreadMs: 300, IsForced: true),
        new BulkScope("mail", 0x0102, IsFailedOnly: true, BatchNumber: 3), "filter"u8.ToArray())
    {
        Total = 300,
    };

    public static BulkStep BulkStep => new(3, 4, [5, 300], "place"u8.ToArray());

    public static OpenBatch OpenBatch => new("shop", new NewJob
    {
        Id = "news"u8.ToArray(),
        ContentHash = 3,
        Spec = new JobSpec { OnSuccess = "a"u8.ToArray(), OnDead = "b"u8.ToArray() },
    });

    public static AcceptBatch AcceptBatch => new("shop", "news");

    public static CloseBatch CloseBatch => new("shop", "news") { Cancel = StartBulkOperation };

    public static StopBulkOperation StopBulkOperation => new("shop", "night");

    public static SubmitJobs SubmitJobs => new("shop", ["mail", "bills"],
    [
        new NewJob
        {
            Id = "order-1"u8.ToArray(),
            ContentHash = 0xABCD,
            QueueIndex = 1,
            DueMs = 300,
            Spec = new JobSpec
            {
                Priority = 3,
                Body = "hello"u8.ToArray(),
            },
        },
        new NewJob
        {
            ContentHash = 1,
            DueMs = 5_000,
            DueIsDelay = true,
            SourceFollowUp = new FollowUp(7, 8, FollowUpKind.OnDead),
            Spec = new JobSpec
            {
                Priority = 7,
                Policy = new RunPolicy(2, 10, 20),
                Key = "eu"u8.ToArray(),
                StartDeadlineMs = 60_000,
                Unique = new UniqueRule("bill-1"u8.ToArray(), UniqueScope.WhilePending, UniqueConflict.Replace),
                OnSuccess = "a"u8.ToArray(),
                OnDead = "b"u8.ToArray(),
            },
        },
    ]);

    public static SubmitBlock SubmitBlock => new("shop", "mail", new JobBlock
    {
        UuidHighBits = 0x0197f1b23c4d75b1,
        FirstUuidLowBits = 0x8a6b7c8d9e0f1800,
        DueMs = 300,
        DueIsDelay = true,
        SharedSpec = new JobSpec { Priority = 3, Body = "hello"u8.ToArray() },
        ContentHashes = "hash-onehash-two"u8.ToArray(),
        DueOffsets = new byte[] { 0, 0, 0, 0, 5, 0, 0, 0 },
        Lengths = new byte[] { 1, 0, 2, 0 },
        BodySuffixes = "abc"u8.ToArray(),
    });

    public static CancelJobs CancelJobs => new("shop", [new JobRef("order-1"u8.ToArray())], Force: true);

    public static AdvanceTime AdvanceTime => new(0x0102030405);

    public static OpenSession OpenSession => new(new SessionId(0xA, 0xB), "shop", ["mail"], 15_000, "w1")
    {
        WorkerVersion = "2.1",
        IsInOrder = true,
    };

    public static ExpireSession ExpireSession =>
        new(9, [new FencingToken(1_000), new FencingToken(1_001), new FencingToken(1_200)]) { IsStartUnknown = true };

    public static GrantLeases GrantLeases => new(9, 16, 256, 1 << 20);

    public static SaveState SaveState => new(Lease, 3, "row"u8.ToArray(), "load")
    {
        Suspension = new Suspension(Targets, 5_000),
        WithoutProgress = true,
        ResumeLimits = new ResumeLimits(300, 5_000),
    };

    public static RunChildren RunChildren => new(Lease, "ocr", 300, new byte[] { 7, 8 }, ChildrenAction.Resume)
    {
        QuotaBytes = 1_000,
        ResumeLimits = new ResumeLimits(300, 5_000),
    };

    public static AckRuns AckRuns => new(9, new FencingToken(1_000), 10, new byte[] { 0xFF, 0x01 },
    [
        new AckItem(77, new FencingToken(1_009), AckType.Retry, "boom"u8.ToArray()),
        new AckItem(78, new FencingToken(1_010), AckType.Snooze, default)
        {
            DelayMs = 5_000,
            Session = 3,
            RunMs = 840_000,
        },
    ])
    {
        MeanRunUs = 5_000,
    };

    public static ReleaseRuns ReleaseRuns => new(9, [new RunRef(77, new FencingToken(1_009))])
    {
        Started = [new FencingToken(1_009)],
        IsPrefetched = true,
    };

    public static PutSchedules PutSchedules => new("shop", ["mail"],
    [
        new ScheduleSpec
        {
            Name = "nightly"u8.ToArray(), Revision = 77,
                Job = new NewJob { ContentHash = 0xABCD, Spec = new JobSpec { Priority = 3 } },
            Rules = new SchedulePolicy
            {
                Overlap = ScheduleOverlap.BufferOne, MaxConcurrent = 2, Misfire = ScheduleMisfire.All,
                MisfireThresholdMs = 1_000, CatchUpWindowMs = 5_000, MaxMissed = 10, CatchUpIntervalMs = 250,
                LateAfterMs = 9_000,
                JitterMs = 300, MaxRuns = 7, PauseAfterFailures = 3, CatchesUpOnResume = true, FixedDelayMs = 8_000,
                CalendarName = "de", MovesOccurrences = true, FireTimesHash = 0x1234,
            },
            Definition = "daily"u8.ToArray(), IsPaused = true, BackfillAfterMs = 5_000,
        },
    ])
    {
        Call = 7,
    };

    public static ChangeSchedules ChangeSchedules =>
        new("shop", ["nightly"u8.ToArray()], ScheduleChange.ResumeAndCatchUp) { Call = 7, Note = "why" };

    public static PlanOccurrences PlanOccurrences => new(
    [
        new ScheduleStep(
            77, 78, 1_000, new SkippedOccurrences(2_000, 4_000, 3, IsAtLeast: true),
            [new PlannedOccurrence(5_000, 5_300, OccurrenceKind.Late) { LocalEpochDay = 20_000 }], IsLast: true)
        {
            Job = new NewJob
            {
                Id = "nightly"u8.ToArray(),
                Spec = new JobSpec { Priority = 3, Body = "hello"u8.ToArray() },
            },
            ReplacedFireTimeMs = 5_100,
            SkippedDays = [19_998, 19_999],
            Calendar = new CalendarPlan(6)
            {
                SkippedOutcome = ScheduleOutcome.SkippedPaused,
                MergedOccurrences = [new SkippedOccurrences(4_500, 4_600, 2, IsAtLeast: true)],
            },
        },
    ])
    {
        Zones = 2,
    };

    public static InstallTimeZoneData InstallTimeZoneData =>
        new("2026a", "zones"u8.ToArray()) { Part = new ZonePart(300, 77, 9) };

    public static CreateToken CreateToken => new("ci", new byte[32], new byte[] { 1, 2 }) { OpenedBy = 8 };

    public static ChangeAlerts ChangeAlerts => new(
        [new Alert(AlertKey, 1_000, 300) { Cause = "refused", RetriesEndAtMs = 2_000 }], [AlertKey])
    {
        Notifications = [new NewNotification("ops", new byte[] { 5 })],
    };

    public static ClaimScheduleSet ClaimScheduleSet => new("shop", "orders", "b1")
    {
        Owner = 9,
        Process = 5,
        IsStopping = true,
        State = [7],
    };

    public static RecordAuditEvent RecordAuditEvent => new(AuditAction.AddMember, "node4");

    private static LeaseRef Lease => new(9, 77, new FencingToken(1_009));

    private static WaitTarget[] Targets => [new(150, IsBatch: false), new(3, IsBatch: true)];

    private static AlertKey AlertKey => new("shop", "QUEUE_FAILING", "mail");

    public static JobBody JobBody => new(
        "send-mail", "text/plain", [new("traceparent", "00-1")], [new("team", "a"), new("tier", "b")],
        "hello"u8.ToArray());

    public static ProposedEntry Entry => new(7, 1_000, 1,
    [
        new Proposal(0x0807060504030201, "anna", new NewTerm()),
        new Proposal(2, "bert", AdvanceTime),
        new Proposal(3, "anna", GrantLeases),
    ]);

    public static Command[] Commands =>
    [
        Genesis, new NewTerm(), PutNamespace, PutQueue, SubmitJobs, SubmitBlock, CancelJobs,
        new CancelByKey("shop", "k"u8.ToArray()) { Version = 300 }, AdvanceTime, OpenSession,
        ExpireSession, GrantLeases, AckRuns, ReleaseRuns, PauseQueue, RequeueJobs, RescheduleJobs, MoveJobs,
        PutSchedules,
        ChangeSchedules, PlanOccurrences, InstallTimeZoneData, ClaimScheduleSet, CreateToken, new RevokeTokens("ci", 3),
        new PutSetting("mail", "x"u8.ToArray()),
        new PutCalendar("shop", "de", "x"u8.ToArray()) { LastDay = 20_000, Revision = 7 },
        new DeleteCalendar("shop", "de"),
        new StepTime(0x0102030405), new RewindTime(0x0102030405, 300), new ResumeCluster(0x0102030405),
        DeleteJobs, StartBulkOperation, BulkStep, StopBulkOperation, OpenBatch, CloseBatch, AcceptBatch,
        RecordAuditEvent,
        new DeleteQueue("shop", "mail"),
        new DeleteNamespace("shop")
        {
            Tokens = [3, 300],
            Setting = new PutSetting("page", new byte[] { 7 }),
            EndsBatches = true,
        },
        ChangeAlerts, new SilenceAlert(AlertKey, IsSilenced: true),
        new AckNotifications([3, 300]),
        SetKeyOverride, SetPause, SaveState, new GrantResumableLeases(9, 16, 256, 1 << 20),
        RunChildren, new ChildStep(3, GroupStage.Cancelling, 4, [5, 0, 300]),
        new SetMaintenancePause(true) { Note = "why" },
        new DrainSession(7), new RecordCaughtInterruption(new LeaseRef(7, 5, new FencingToken(9)), "e"u8.ToArray()),
        new GrantCapableLeases(9, 16, 256, 1 << 20, WorkerCapabilities.SavedState | WorkerCapabilities.Steps),
        new SaveStep(Lease, 3, "load", StepStatus.Finished, "7"u8.ToArray()) { Suspension = new([], 1_000) },
        new DeferRun(Lease),
        new SendSignal("ns", 5, "go", "7"u8.ToArray()),
    ];

    /// <summary>Commands of feature level 1 with the fields and values that level 2 adds.</summary>
    public static Command[] ExtendedCommands =>
    [
        PutNamespace with { Limits = PutNamespace.Limits with { KeyOverrides = 300 } },
        MoveJobs with { IsForced = true },
        PutQueue with { MaxHandlerPauseMs = 5_000 },
        new AckRuns(9, default, 0, default,
        [
            new AckItem(77, new FencingToken(1_009), AckType.KeyRateLimited, "429"u8.ToArray())
            {
                DelayMs = 5_000,
                Key = "eu"u8.ToArray(),
            },
            new AckItem(78, new FencingToken(1_010), AckType.QueueRateLimited, default),
        ]),
        new SubmitJobs("shop", ["mail"],
        [
            new NewJob
            {
                Id = "c"u8.ToArray(),
                Spec = new JobSpec { After = "ab"u8.ToArray() },
                Dependencies = new Dependencies(Targets, WaitKind.CancelOnFailure),
                Child = new ChildRef(Lease, "ocr", 300) { HasCommand = true },
            },
        ]),
        RequeueJobs with { StartsOver = true },
        StartBulkOperation with { Change = new BulkAction(BulkKind.StartOver, "") },
    ];
}
