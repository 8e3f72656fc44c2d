namespace Sched.Engine;

/// <summary>
/// A queue's operator-defined settings. A struct, so that snapshots can cheaply copy the settings of many queues.
/// </summary>
internal struct QueueSettings
{
    public long PurgeAtMs;
    public RunPolicy Defaults;
    public QueueLimits Limits;
    public RetentionPolicy History;
    public long AgingMs;
    public KeyOrdering Ordering;
    public bool IsPaused;
    public string Note;

    /// <summary>The limits that an application has declared in code. An operator has set the others.</summary>
    public LimitKinds Declared;

    /// <summary>The ID of the application that has declared them. It has no meaning if there are none.</summary>
    public long DeclaredBy;

    public static QueueSettings None => new() { Defaults = RunPolicy.Unset, Note = "" };

    // Do not reorder the initializers: their order defines the serialized format.
    public readonly QueueSettings Serialize(ref SnapshotFields fields) => new()
    {
        PurgeAtMs = fields.Serialize(PurgeAtMs),
        Defaults = Defaults.Serialize(ref fields),
        Limits = Limits.Serialize(ref fields),
        History = fields.Serialize(History),
        AgingMs = fields.Serialize(AgingMs),
        Ordering = fields.Serialize(Ordering),
        IsPaused = fields.Serialize(IsPaused),
        Note = fields.Serialize(Note),
        Declared = fields.Serialize(Declared),
        DeclaredBy = fields.Serialize(DeclaredBy),
    };
}
