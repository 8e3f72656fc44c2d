namespace Sched.Engine;

/// <summary>A schedule change that can still be undone. Its details are in a store record.</summary>
internal struct ChangeRow : IRow
{
    /// <summary>The change's sequence number, which is also its record's key. 0 marks a free slot.</summary>
    public long Seq;

    /// <summary>The revision that this change replaced or deleted; 0 for none.</summary>
    public long Ended;

    /// <summary>A hash of the namespace and name, as in <see cref="ScheduleRow.Name"/>.</summary>
    public long Name;

    /// <summary>
    /// For a delete, the sequence number of the schedule's newest run outcome. See <see cref="OutcomeRef.Back"/>.
    /// </summary>
    public long NewestEnd;

    /// <summary>When the schedule was changed, on <see cref="ApplyContext.SteadyMs"/>.</summary>
    public long AtMs;

    public uint Namespace;

    /// <summary>The <see cref="ScheduleSpec.Bytes"/> of the revision <see cref="Ended"/>.</summary>
    public int EndedBytes;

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
        fields.Pass(ref Seq);
        fields.Pass(ref Ended);
        fields.Pass(ref Name);
        fields.Pass(ref NewestEnd);
        fields.Pass(ref AtMs);
        fields.Pass(ref Namespace);
        fields.Pass(ref EndedBytes);
        fields.Pass(ref IsRevision);
        fields.Pass(ref Previous);
        fields.Pass(ref Next);
        fields.Pass(ref PreviousOfName);
        fields.Pass(ref NextOfName);
    }
}
