namespace Sched.Engine;

/// <summary>Runs with consecutive sequence numbers that belong to one batch.</summary>
internal struct BatchJobRange : IRow
{
    public long First;
    public long Batch;
    public int Count;

    /// <summary>Whether these runs are follow-ups of other jobs in the batch.</summary>
    public bool IsFollowUp;

    public readonly bool Has(long seq) => seq >= First && seq < First + Count;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref First);
        fields.Serialize(ref Batch);
        fields.Serialize(ref Count);
        fields.Serialize(ref IsFollowUp);
    }
}
