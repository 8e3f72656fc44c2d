namespace Sched.Engine;

/// <summary>Runs with consecutive sequence numbers that belong to one batch.</summary>
internal struct BatchJobRange : IRow
{
    public long FirstRunSeq;
    public long BatchNumber;
    public int RunCount;

    /// <summary>Whether these runs are follow-ups of other jobs in the batch.</summary>
    public bool IsFollowUp;

    public readonly bool Contains(long seq) => seq >= FirstRunSeq && seq < FirstRunSeq + RunCount;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref FirstRunSeq);
        fields.Serialize(ref BatchNumber);
        fields.Serialize(ref RunCount);
        fields.Serialize(ref IsFollowUp);
    }
}
