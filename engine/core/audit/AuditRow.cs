namespace Sched.Engine;

/// <summary>A change made by a user or operator.</summary>
/// <param name="Action">The kind of change.</param>
/// <param name="Namespace">Empty if the change concerns the whole cluster.</param>
/// <param name="ObjectNames">The names of the changed objects. For jobs, the first few IDs.</param>
public sealed record AuditRow(AuditAction Action, string Namespace, string[] ObjectNames)
{
    /// <summary>Follows the name of a namespace that no longer exists. No namespace can have such a name.</summary>
    public const string DeletedSuffix = " (deleted)";

    /// <summary>The event's sequence number, from 1.</summary>
    public long EventNumber { get; init; }

    public string Caller { get; init; } = "";

    /// <summary>The cluster time, for display.</summary>
    public long OccurredAtMs { get; init; }

    /// <summary>The event's time on the <see cref="ApplyContext.SteadyMs"/> clock.</summary>
    public long SteadyMs { get; init; }

    /// <summary>
    /// The sequence number of the newest run when the event occurred. Used to order events relative to schedule
    /// changes, which take their numbers from the same sequence.
    /// </summary>
    public long LastRunSeq { get; init; }

    /// <summary>The number of jobs changed, for actions that specify job IDs.</summary>
    public long ChangedJobCount { get; init; }

    /// <summary>Settings that were changed or removed, with their previous values.</summary>
    public AuditSetting[] OldSettings { get; init; } = [];

    /// <summary>Settings that were changed or added, with their new values.</summary>
    public AuditSetting[] NewSettings { get; init; } = [];
}

/// <summary>A setting as a string, named after the schedctl option that changes it.</summary>
public readonly record struct AuditSetting(string Name, string Value);

/// <summary>Kinds of audited changes. The numeric values are persisted and sent over the wire.</summary>
public enum AuditAction : byte
{
    CreateNamespace = 1,
    ChangeNamespace = 2,
    CreateQueue = 3,
    ChangeQueue = 4,
    PauseQueue = 5,
    ResumeQueue = 6,
    CancelJobs = 7,
    RequeueJobs = 8,
    RescheduleJobs = 9,
    MoveJobs = 10,
    DeleteJobs = 11,
    StartBulkOperation = 12,
    StopBulkOperation = 13,
    InstallTimeZoneData = 14,
    CorrectTime = 15,
    ResumeCluster = 16,
    AddMember = 17,
    RemoveMember = 18,
    TransferLeadership = 19,
    SkipEntry = 20,

    // Schedule actions are recorded in the ChangeLog.
    CreateSchedule = 21,
    ChangeSchedule = 22,
    PauseSchedule = 23,
    ResumeSchedule = 24,
    DeleteSchedule = 25,

    CreateToken = 26,
    RevokeTokens = 27,
    DeleteQueue = 28,
    DeleteNamespace = 29,
    SilenceAlert = 30,
    LogIn = 31,
    ChangeSetting = 32,
    CreateBackup = 33,
    AuthFailed = 34,
    FinalizeUpgrade = 35,
    AcceptBatch = 36,
    PutCalendar = 37,
    DeleteCalendar = 38,
    TriggerSchedule = 39,
    PutKeyOverride = 40,
    DeleteKeyOverride = 41,
    PauseKey = 42,
    ResumeKey = 43,
    StartMaintenancePause = 44,
    EndMaintenancePause = 45,
}

/// <summary>Records an audit event for a change outside the engine, such as a membership change.</summary>
public sealed record RecordAuditEvent(AuditAction Action, string Name) : Command
{
    internal override Result Apply(JobEngine engine) =>
        Result.FromCode(CommandBounds.IsValid(this) ? ResultCode.Done : ResultCode.OutOfBounds);

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) => new(Action, "", [Name]);
}
