namespace Sched.Engine;

/// <summary>
/// A queue's operator-defined settings. A struct, so that snapshots can cheaply copy the settings of many queues.
/// </summary>
internal struct QueueSettings
{
    public long PurgeAtMs;
    public RunPolicy DefaultPolicy;
    public QueueLimits Limits;
    public RetentionPolicy Retention;
    public long PriorityAgingMs;
    public KeyOrdering Ordering;
    public bool IsPaused;
    public string PauseNote;

    /// <summary>The limits that an application has declared in code. An operator has set the others.</summary>
    public LimitKinds DeclaredLimitKinds;

    /// <summary>The ID of the application that has declared them. It has no meaning if there are none.</summary>
    public long DeclaringAppId;

    /// <summary>The limits of a deleted queue, which no longer apply, in case the queue is created again.</summary>
    public QueueLimits LimitsAtDeletion;

    public static QueueSettings Empty => new() { DefaultPolicy = RunPolicy.Unset, PauseNote = "" };

    // Do not reorder the initializers: their order defines the serialized format.
    public readonly QueueSettings Serialize(ref SnapshotFields fields) => new()
    {
        PurgeAtMs = fields.Serialize(PurgeAtMs),
        DefaultPolicy = DefaultPolicy.Serialize(ref fields),
        Limits = Limits.Serialize(ref fields),
        Retention = fields.Serialize(Retention),
        PriorityAgingMs = fields.Serialize(PriorityAgingMs),
        Ordering = fields.Serialize(Ordering),
        IsPaused = fields.Serialize(IsPaused),
        PauseNote = fields.Serialize(PauseNote),
        DeclaredLimitKinds = fields.Serialize(DeclaredLimitKinds),
        DeclaringAppId = fields.Serialize(DeclaringAppId),
        LimitsAtDeletion = fields.Version >= 3 ? LimitsAtDeletion.Serialize(ref fields) : default,
    };
}
