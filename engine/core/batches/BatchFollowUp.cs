namespace Sched.Engine;

/// <summary>The <c>on_finish</c> or <c>on_success</c> job of a batch, until it is submitted or dropped.</summary>
internal struct BatchFollowUp : IRow
{
    public FollowUpStage Stage;

    /// <summary>
    /// The number of bytes reserved for this follow-up in the namespace's payload quota. If 0, the follow-up does not
    /// count toward the job quota either.
    /// </summary>
    public int ReservedBytes;

    public static BatchFollowUp Create(bool exists, int reservedBytes = 0) =>
        exists ? new BatchFollowUp { Stage = FollowUpStage.Waiting, ReservedBytes = reservedBytes } : default;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref Stage);
        fields.Serialize(ref ReservedBytes);
    }
}

internal enum FollowUpStage : byte
{
    /// <summary>
    /// No follow-up is pending: the batch has none of this kind, or it was already submitted or dropped.
    /// </summary>
    None = 0,

    /// <summary>The follow-up's trigger condition is not met yet.</summary>
    Waiting = 1,

    /// <summary>The follow-up is due and the leader must submit it.</summary>
    Pending = 2,
}
