namespace Sched.Engine;

/// <summary>A schedule change that can still be undone. Its details are in a store record.</summary>
internal struct ChangeRow : IRow
{
    /// <summary>The change's sequence number, which is also its record's key. 0 marks a free slot.</summary>
    public long Seq;

    /// <summary>The revision that this change replaced or deleted; 0 for none.</summary>
    public long ReplacedRevision;

    /// <summary>A hash of the namespace and name, as in <see cref="ScheduleRow.NameHash"/>.</summary>
    public long ScheduleNameHash;

    /// <summary>
    /// For a delete, the sequence number of the schedule's newest run outcome.
    /// See <see cref="OutcomeRef.PreviousOutcomeDistance"/>.
    /// </summary>
    public long NewestOutcomeSeq;

    /// <summary>When the schedule was changed, on <see cref="ApplyContext.SteadyMs"/>.</summary>
    public long ChangedAtMs;

    public uint NamespaceId;

    /// <summary>The <see cref="ScheduleSpec.QuotaBytes"/> of the revision <see cref="ReplacedRevision"/>.</summary>
    public int ReplacedRevisionBytes;

    /// <summary>
    /// Whether the change created a new revision of the schedule. If so, the store record is kept alive by the
    /// schedule, not by the change log.
    /// </summary>
    public bool HasCreatedRevision;

    // Links (as slots) in two lists: all changes, and changes with the same schedule name. -1 for none.
    public int PreviousSlot;
    public int NextSlot;
    public int PreviousSlotOfSchedule;
    public int NextSlotOfSchedule;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref Seq);
        fields.Serialize(ref ReplacedRevision);
        fields.Serialize(ref ScheduleNameHash);
        fields.Serialize(ref NewestOutcomeSeq);
        fields.Serialize(ref ChangedAtMs);
        fields.Serialize(ref NamespaceId);
        fields.Serialize(ref ReplacedRevisionBytes);
        fields.Serialize(ref HasCreatedRevision);
        fields.Serialize(ref PreviousSlot);
        fields.Serialize(ref NextSlot);
        fields.Serialize(ref PreviousSlotOfSchedule);
        fields.Serialize(ref NextSlotOfSchedule);
    }
}
