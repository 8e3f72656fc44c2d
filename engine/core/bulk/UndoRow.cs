namespace Sched.Engine;

/// <summary>A cancelled job that an undo can restore. Its outcome has its queue, and its record the rest.</summary>
internal struct UndoRow : IRow
{
    public long Seq;

    /// <summary>The job's due time when it was cancelled.</summary>
    public long DueMs;

    /// <summary>See <see cref="RunRow.FirstDueMs"/>. It is earlier if the job has waited for a unique key.</summary>
    public long FirstDueMs;

    /// <summary>See <see cref="LateRuns"/>.</summary>
    public long LatenessMs;

    /// <summary>See <see cref="RunRow.DueClockEra"/>.</summary>
    public int DueClockEra;

    public uint NamespaceNumber;

    /// <summary>The row's children in its <see cref="UndoHeaps">heap</see>.</summary>
    public int LeftSlot;

    public int RightSlot;

    /// <summary>The number of rows on the path from this row that always goes right.</summary>
    public byte Rank;

    public byte SizeBytesLog2;

    /// <summary>Set once the job must stay cancelled. The row then only waits to be counted.</summary>
    public UndoSkipReason SkipReason;

    public readonly (long DueMs, long Seq) Order => (DueMs, Seq);

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref Seq);
        fields.Serialize(ref DueMs);
        fields.Serialize(ref FirstDueMs);
        fields.Serialize(ref LatenessMs);
        fields.Serialize(ref DueClockEra);
        fields.Serialize(ref NamespaceNumber);
        fields.Serialize(ref LeftSlot);
        fields.Serialize(ref RightSlot);
        fields.Serialize(ref Rank);
        fields.Serialize(ref SizeBytesLog2);
        fields.Serialize(ref SkipReason);
    }
}
