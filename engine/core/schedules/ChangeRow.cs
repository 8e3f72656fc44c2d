namespace Sched.Engine;

/// <summary>A schedule change that can still be undone. Its details are in a store record.</summary>
internal struct ChangeRow : IRow
{
    /// <summary>The change's sequence number, which is also its record's key. 0 marks a free slot.</summary>
    public long Seq;

    /// <summary>The revision that this change replaced or deleted; 0 for none.</summary>
    public long ReplacedRevision;

    /// <summary>A hash of the namespace and name, as in <see cref="ScheduleRow.Name"/>.</summary>
    public long Name;

    /// <summary>
    /// For a delete, the sequence number of the schedule's newest run outcome.
    /// See <see cref="OutcomeRef.PreviousDistance"/>.
    /// </summary>
    public long NewestOutcome;

    /// <summary>When the schedule was changed, on <see cref="ApplyContext.SteadyMs"/>.</summary>
    public long AtMs;

    public uint Namespace;

    /// <summary>The <see cref="ScheduleSpec.Bytes"/> of the revision <see cref="ReplacedRevision"/>.</summary>
    public int ReplacedBytes;

    /// <summary>
    /// Whether the change created a new revision of the schedule. If so, the store record is kept alive by the
    /// schedule, not by the change log.
    /// </summary>
    public bool IsRevision;

    // Links (as slots) in two lists: all changes, and changes with the same schedule name. -1 for none.
    public int Previous;
    public int Next;
    public int PreviousOfName;
    public int NextOfName;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref Seq);
        fields.Serialize(ref ReplacedRevision);
        fields.Serialize(ref Name);
        fields.Serialize(ref NewestOutcome);
        fields.Serialize(ref AtMs);
        fields.Serialize(ref Namespace);
        fields.Serialize(ref ReplacedBytes);
        fields.Serialize(ref IsRevision);
        fields.Serialize(ref Previous);
        fields.Serialize(ref Next);
        fields.Serialize(ref PreviousOfName);
        fields.Serialize(ref NextOfName);
    }
}
